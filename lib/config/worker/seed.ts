/**
 * The last good configuration on its way from a snapshot to the worker.
 *
 * @module
 */
import type { ManifestRecord } from "../../model/manifest.ts";
import type { Resource } from "../../model/resource.ts";
import type { ServiceRecord } from "../../model/service.ts";
import type { Settings } from "../../model/settings.ts";
import { concatBodies } from "./changes.ts";
import type { PackedRecords, Seed } from "./messages.ts";

/** What a seed is made of: bodies are the JSON of ServiceRecords and of ManifestRecords. */
export interface SeedSources {
  readonly services: Iterable<Resource>;
  /** Absent: none. */
  readonly manifests?: Iterable<Resource>;
}

/** A seed of a snapshot's records and settings. Copies the bodies. */
export function makeSeed({ services, manifests = [] }: SeedSources, settings: Settings): Seed {
  return { settings, services: pack(services), manifests: pack(manifests) };
}

function pack(resources: Iterable<Resource>): PackedRecords {
  const { bytes, lengths } = concatBodies([...resources]);
  return { records: bytes, lengths };
}

/** Records out of a seed. */
export interface SeedRecords {
  readonly services: readonly ServiceRecord[];
  readonly manifests: readonly ManifestRecord[];
}

/** The records of a seed: our own store's, which checks what it reads. */
export function recordsOf({ services, manifests }: Seed): SeedRecords {
  return {
    services: unpack(services) as ServiceRecord[],
    manifests: unpack(manifests) as ManifestRecord[],
  };
}

function unpack({ records, lengths }: PackedRecords): unknown[] {
  const decoder = new TextDecoder();
  let offset = 0;
  return lengths.map((length) =>
    JSON.parse(decoder.decode(records.subarray(offset, offset += length)))
  );
}
