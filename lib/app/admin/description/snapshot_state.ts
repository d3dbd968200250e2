/** Reads a snapshot for the description of its services. */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ServiceState } from "./compare.ts";
import { fileKeysOf } from "./file_keys.ts";

export function stateOfSnapshot(snapshot: Snapshot): Required<ServiceState> {
  const { collections, services, origins } = snapshot;
  return {
    object: ({ kind, name }) => {
      const resource = collections.get(kind)?.get(name);
      return resource && renderResource(resource);
    },
    isManifest: manifestsIn(snapshot),
    fileKeys: (name) => {
      if (sourceOf(origins, SERVICE_ENTRY, name) !== undefined) return undefined;
      const record = services.get(name);
      return record ? fileKeysOf(record) : {};
    },
  };
}

/** A source does not say which of its objects are hand-written. */
export function manifestsIn(
  { collections, manifests, origins }: Snapshot,
): (object: ObjectName) => boolean | undefined {
  return ({ kind, name }) =>
    collections.get(kind)?.get(name) === undefined || sourceOf(origins, kind, name) !== undefined
      ? undefined
      : manifests?.get(keyOf({ kind, name })) !== undefined;
}
