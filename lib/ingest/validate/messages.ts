/**
 * Messages between the main thread and the validation worker. They contain only plain data and
 * transferable buffers.
 *
 * @module
 */
import type { WorkerFailure } from "../../base/worker_client.ts";
import type { CollectionChange } from "../../model/change.ts";
import type { JudgeOptions, ReceivedResource, ValidationResult } from "../received.ts";

/** Asks the worker to validate a push. */
export interface JudgeRequest {
  readonly kind: "validate";
  readonly id: number;
  /** The encoded push. Its buffer is transferred. */
  readonly bytes: Uint8Array;
  readonly options: JudgeOptions;
}

/** A message from the worker. */
export type JudgeReply = JudgeAnswer | WorkerFailure;

export interface JudgeAnswer {
  readonly kind: "validated";
  readonly id: number;
  readonly judgement: PackedJudgement;
}

type Accepted = Extract<ValidationResult, { readonly kind: "accepted" }>;

/** A result with all resources in one buffer, which avoids copying thousands of small ones. */
export type PackedJudgement =
  | Exclude<ValidationResult, Accepted>
  | (Omit<Accepted, "resources" | "removed"> & {
    /** Its `kind` is empty if the result has no `kindName`. */
    readonly change: CollectionChange;
    /** The source's versions, in the order of `change.names`. */
    readonly told: readonly string[];
  });

/** Packs a result for `postMessage`. */
export function packJudgement(judgement: ValidationResult): PackedJudgement {
  if (judgement.kind !== "accepted") return judgement;
  const { resources, removed, ...rest } = judgement;
  const lengths = resources.map(({ resource }) => resource.bytes.length);
  const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
  let at = 0;
  for (const { resource } of resources) {
    bytes.set(resource.bytes, at);
    at += resource.bytes.length;
  }
  const change: CollectionChange = {
    kind: judgement.kindName ?? "",
    names: resources.map(({ resource }) => resource.name),
    versions: resources.map(({ resource }) => resource.version),
    lengths,
    bytes,
    removed,
  };
  return { ...rest, change, told: resources.map((one) => one.told) };
}

/** Returns the transferable buffers of a packed result. */
export function buffersOf(judgement: PackedJudgement): ArrayBuffer[] {
  return judgement.kind === "accepted" ? [judgement.change.bytes.buffer as ArrayBuffer] : [];
}

/** Unpacks a result. The bytes of its resources are views of one buffer. */
export function unpackJudgement(packed: PackedJudgement): ValidationResult {
  if (packed.kind !== "accepted") return packed;
  const { change, told, ...rest } = packed;
  let at = 0;
  const resources = change.names.map((name, index): ReceivedResource => {
    const bytes = change.bytes.subarray(at, at += change.lengths[index]!);
    return { resource: { name, version: change.versions[index]!, bytes }, told: told[index]! };
  });
  return { ...rest, resources, removed: change.removed };
}
