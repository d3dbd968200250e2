/** Reads one side of a comparison from a configuration, a stored snapshot or a running instance. */
import { resourceLineSchema } from "../../admin/resource_schema.ts";
import { checkSettingsOf } from "../../admin/check_settings.ts";
import { fileKeysOf } from "../../admin/description/file_keys.ts";
import type { Description } from "../../../base/model/description.ts";
import type { JsonObject } from "../../../base/wire/proto_json.ts";
import { explain } from "../../../base/log/log.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { SnapshotFileError } from "../../../core/store/snapshot_file.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { isSnapshotFile, readSnapshotFile, storedFiles } from "../../../core/store/stored_file.ts";
import { AdminError, type AdminOptions, streamAdminLines } from "../admin/client.ts";
import { objectsOf } from "../config_objects.ts";
import { inputName, isPipe } from "../input/paths.ts";
import { describeFindings, describeOffline, type ReadConfig, readConfig } from "../read_config.ts";
import { fetchBlocked } from "../status/blocked.ts";
import { explainBlock, keyOf } from "../../../base/model/blocks.ts";
import { placeOfBlock } from "../../admin/blocked.ts";
import { escapeControls } from "../../../base/util/display.ts";
import type { Configuration } from "./settings.ts";

/** An Istio object and its source. */
export interface SideObject {
  readonly kind: string;
  readonly resource: Resource;
  /** The remote source of the object. Absent if it comes from local files. */
  readonly source?: string;
  /** Whether it is hand-written. Unknown for a remote source, and for an instance of 0.10.0. */
  readonly isManifest?: boolean;
}

/** One side of a comparison. */
export interface DiffSide {
  /** Display name: a path or an address. */
  readonly label: string;
  /** Snapshot ID. Absent for a configuration. */
  readonly snapshot?: string;
  readonly objects: readonly SideObject[];
  /** The health checks, by service. */
  readonly checks: ReadonlyMap<string, JsonObject>;
  /** The keys that the objects of local services do not show. An instance of 0.10.0 has none. */
  readonly fileKeys?: ReadonlyMap<string, Description>;
  /** Set only for a configuration. */
  readonly configuration?: Configuration;
  /** Whether the side contains only objects from local files. */
  readonly localOnly: boolean;
  /** Lines on what a running instance of this configuration would serve differently. */
  readonly remarks?: string;
}

/** A side cannot be read. The message is shown to the user and may span several lines. */
export class SideError extends Error {
  override readonly name = "SideError";
}

/**
 * Reads one side. `http://host:port` is the admin listener of a running instance. A directory that
 * contains `snapshots/` is a store, and its newest snapshot is used. A file with a snapshot header
 * is a snapshot. Anything else is a configuration.
 *
 * Rejects with a {@link SideError} if the side cannot be read or is a configuration with errors.
 */
export async function readSide(
  location: string,
  options: Omit<AdminOptions, "config" | "admin">,
): Promise<DiffSide> {
  try {
    const running = /^(https?:\/\/[^/]+)\/?$/i.exec(location);
    if (running !== null) {
      const instance = { ...options, admin: running[1]! };
      return { ...await runningSide(instance), remarks: await describeBlocked(instance) };
    }
    if (/^https?:/i.test(location)) {
      throw new SideError(
        `invalid admin address ${location}: expected a URL like http://127.0.0.1:15014`,
      );
    }
    if (isPipe(location)) return configSide(location);
    const [stored] = storedFiles(location);
    if (stored !== undefined) return storedSide(stored);
    return Deno.statSync(location).isFile && isSnapshotFile(location)
      ? storedSide(location)
      : configSide(location);
  } catch (error) {
    if (error instanceof SideError) throw error;
    if (error instanceof AdminError) throw new SideError(error.message, { cause: error });
    if (error instanceof Deno.errors.NotFound) {
      throw new SideError(`${location} does not exist`, { cause: error });
    }
    if (error instanceof SnapshotFileError || error instanceof Deno.errors.PermissionDenied) {
      throw new SideError(`cannot read ${location}: ${explain(error)}`, { cause: error });
    }
    throw error;
  }
}

function configSide(config: string): DiffSide {
  const read = readValidConfig(config);
  const remarks = describeOffline(read);
  return {
    label: inputName(config),
    objects: objectsOf(read).map((one) => ({ ...one, isManifest: one.service === undefined })),
    ...keysIn(read.services.map(({ record }) => record)),
    configuration: read,
    localOnly: true,
    remarks,
  };
}

function keysIn(records: Iterable<Resource>): Pick<DiffSide, "checks" | "fileKeys"> {
  const fileKeys = new Map<string, Description>();
  const checks = new Map<string, JsonObject>();
  for (const record of records) {
    const check = checkSettingsOf(record);
    if (check !== undefined) checks.set(record.name, check);
    fileKeys.set(record.name, fileKeysOf(record));
  }
  return { checks, fileKeys };
}

/** Reads a configuration. Throws a {@link SideError} if it has errors. */
export function readValidConfig(config: string): ReadConfig {
  const read = readConfig(config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  // With errors, what is served depends on the last good state, so a diff would be misleading.
  if (errors.length > 0) throw new SideError(describeFindings(errors).trimEnd());
  return read;
}

function storedSide(path: string): DiffSide {
  const { snapshot } = readSnapshotFile(path);
  return {
    label: path,
    snapshot: snapshot.id,
    objects: [...objectsIn(snapshot)],
    ...keysIn(snapshot.services),
    localOnly: false,
  };
}

function* objectsIn(
  { collections, origins, manifests }: Snapshot,
): Generator<SideObject, void, void> {
  for (const [kind, collection] of collections) {
    for (const resource of collection) {
      const source = sourceOf(origins, kind, resource.name);
      const isManifest = manifests?.get(`${kind} ${resource.name}`) !== undefined;
      yield { kind, resource, ...(source === undefined ? { isManifest } : { source }) };
    }
  }
}

/**
 * Reads the published snapshot of a running instance, or the snapshot whose ID starts with `id`.
 * `only` selects one kind. Rejects with a {@link SideError} or an AdminError.
 */
export async function runningSide(
  options: AdminOptions,
  id?: string,
  only?: string,
): Promise<DiffSide> {
  const label = options.admin ?? "the running instance";
  const selection = new URLSearchParams({
    ...(id !== undefined && { snapshot: id }),
    ...(only === undefined ? { checks: "true", keys: "true" } : { kind: only }),
  });
  const checks = new Map<string, JsonObject>();
  const objects: SideObject[] = [];
  let fileKeys: Map<string, Description> | undefined;
  let snapshot: string | undefined;
  let isComplete = false;
  for await (const line of streamAdminLines(options, `/api/v1/resources?${selection}`)) {
    const read = resourceLineSchema.safeParse(tryParseJson(line));
    if (!read.success) {
      throw new SideError(`unexpected response from ${label}: not a compatible Pinnace version`);
    }
    const { data } = read;
    if ("end" in data) isComplete = true;
    else if ("snapshot" in data) {
      snapshot = data.snapshot;
      if (data.hasKeys) fileKeys = new Map();
    } else if ("keys" in data) fileKeys?.set(data.service, data.keys);
    else if ("healthCheck" in data) checks.set(data.service, data.healthCheck as JsonObject);
    else {
      const { kind, name, version, source, isManifest = false, bytes } = data;
      const resource = { name, version, bytes: Uint8Array.fromBase64(bytes) };
      objects.push({
        kind,
        resource,
        ...(source === undefined ? fileKeys && { isManifest } : { source }),
      });
    }
  }
  if (!isComplete || snapshot === undefined) {
    throw new SideError(`truncated response from ${label}`);
  }
  return { label, snapshot, objects, checks, ...(fileKeys && { fileKeys }), localOnly: false };
}

/** The blocked objects that a comparison names. */
const MAX_BLOCKED = 20;

/** An instance's resources are what it offers. These lines say which have not arrived. */
async function describeBlocked(options: AdminOptions): Promise<string> {
  const { count, objects } = await fetchBlocked(options);
  const lines = objects.slice(0, MAX_BLOCKED).map((one) =>
    `${keyOf(one)} is blocked (${placeOfBlock(one)}) since ${one.since}: ${explainBlock(one)}`
  );
  if (count > lines.length) lines.push(`${count - lines.length} more objects are blocked`);
  return lines.map((line) => `warning: ${escapeControls(line)}\n`).join("");
}

function tryParseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined; // The caller's schema check reports the invalid line.
  }
}
