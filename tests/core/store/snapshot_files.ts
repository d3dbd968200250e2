/** Snapshot files in the current and older formats. */
import { assertEquals } from "@std/assert";
import { createHash } from "node:crypto";
import type { Settings } from "../../../lib/base/model/settings.ts";
import { encodeSnapshot, FORMAT } from "../../../lib/core/store/snapshot_file.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";

/** Encodes a snapshot in the current format. */
export function fileOf(snapshot: Snapshot, sequence = 7, savedAt = 1234): Uint8Array {
  return new Uint8Array(
    [...encodeSnapshot(snapshot, { sequence, savedAt })].flatMap((piece) => [...piece]),
  );
}

/** Settings as stored in format 2. */
export const SETTINGS_2 = (() => {
  const { envoy: _envoy, ...rest } = SETTINGS;
  return { ...rest, instance: "edge-2" } as unknown as Settings;
})();

/** Settings as stored in format 1. */
export const SETTINGS_1 = (() => {
  const { envoy: _envoy, peers: _peers, pull: _pull, ...rest } = SETTINGS;
  return {
    ...rest,
    listen: [{ address: "127.0.0.1:15010" }, { address: "0.0.0.0:15011" }],
    sinks: [{ name: "s", address: "sink.example:9901", headers: { a: "b" }, heartbeat: 30_000 }],
  } as unknown as Settings;
})();

/** Encodes a snapshot with the given format number. */
export function fileOfFormat(format: number, snapshot: Snapshot): Uint8Array {
  const content = fileOf(snapshot).slice(0, -32);
  const first = `pinnace-snapshot ${FORMAT} `;
  assertEquals(new TextDecoder().decode(content.subarray(0, first.length)), first);
  content.set(new TextEncoder().encode(`pinnace-snapshot ${format} `));
  return withChecksum(content);
}

/** Appends the SHA-256 checksum to a file's content. */
export function withChecksum(content: Uint8Array): Uint8Array {
  return new Uint8Array([...content, ...createHash("sha256").update(content).digest()]);
}
