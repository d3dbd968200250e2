/** Messages to and from the validation worker: only plain data and transferable buffers. */
import type { WorkerFailure } from "../../../base/util/worker_client.ts";
import type { CollectionChange } from "../../../base/model/change.ts";
import type {
  AcceptedPush,
  ReceivedResource,
  ValidationOptions,
  ValidationResult,
} from "../received.ts";

export interface ValidationRequest {
  readonly kind: "validate";
  readonly id: number;
  /** The encoded push. Its buffer is transferred. */
  readonly bytes: Uint8Array;
  readonly options: ValidationOptions;
}

/** A message from the worker. */
export type ValidationReply = ValidationResponse | WorkerFailure;

export interface ValidationResponse {
  readonly kind: "validated";
  readonly id: number;
  readonly result: PackedResult;
}

/** A result with all resources in one buffer, which avoids copying thousands of small ones. */
export type PackedResult =
  | Exclude<ValidationResult, AcceptedPush>
  | (Omit<AcceptedPush, "resources" | "removed"> & {
    /** Its `kind` is empty if the result has no `kindName`. */
    readonly change: CollectionChange;
    /** The source's versions, in the order of `change.names`. */
    readonly upstreamVersion: readonly string[];
  });

/** Packs a result for `postMessage`. */
export function packResult(result: ValidationResult): PackedResult {
  if (result.kind !== "accepted") return result;
  const { resources, removed, ...rest } = result;
  const lengths = resources.map(({ resource }) => resource.bytes.length);
  const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
  let at = 0;
  for (const { resource } of resources) {
    bytes.set(resource.bytes, at);
    at += resource.bytes.length;
  }
  const change: CollectionChange = {
    kind: result.kindName ?? "",
    names: resources.map(({ resource }) => resource.name),
    versions: resources.map(({ resource }) => resource.version),
    lengths,
    bytes,
    removed,
  };
  return { ...rest, change, upstreamVersion: resources.map((one) => one.upstreamVersion) };
}

/** Returns the transferable buffers of a packed result. */
export function buffersOf(result: PackedResult): ArrayBuffer[] {
  return result.kind === "accepted" ? [result.change.bytes.buffer as ArrayBuffer] : [];
}

/** Unpacks a result. The bytes of its resources are views of one buffer. */
export function unpackResult(packed: PackedResult): ValidationResult {
  if (packed.kind !== "accepted") return packed;
  const { change, upstreamVersion, ...rest } = packed;
  let at = 0;
  const resources = change.names.map((name, index): ReceivedResource => {
    const bytes = change.bytes.subarray(at, at += change.lengths[index]!);
    return {
      resource: { name, version: change.versions[index]!, bytes },
      upstreamVersion: upstreamVersion[index]!,
    };
  });
  return { ...rest, resources, removed: change.removed };
}
