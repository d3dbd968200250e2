/** Packs the last good configuration from a snapshot for transfer to the worker. */
import type { ManifestRecord } from "../../../base/model/manifest.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { ServiceRecord } from "../../../base/model/service.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { concatBodies } from "./changes.ts";
import type { PackedRecords, Seed } from "./messages.ts";

/** Resources whose bodies are JSON ServiceRecords and ManifestRecords. */
export interface SeedSources {
  readonly services: Iterable<Resource>;
  readonly manifests?: Iterable<Resource>;
}

/** Creates a seed from a snapshot's records and settings. Copies the bodies. */
export function makeSeed({ services, manifests = [] }: SeedSources, settings: Settings): Seed {
  return { settings, services: pack(services), manifests: pack(manifests) };
}

function pack(resources: Iterable<Resource>): PackedRecords {
  const { bytes, lengths } = concatBodies([...resources]);
  return { records: bytes, lengths };
}

export interface SeedRecords {
  readonly services: readonly ServiceRecord[];
  readonly manifests: readonly ManifestRecord[];
}

/** Unpacks a seed's records. They are not validated, because the store has verified them. */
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
