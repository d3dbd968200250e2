/**
 * What the main thread and the worker that judges pushes say to each other. Everything here can be
 * posted: plain data and transferred buffers.
 *
 * @module
 */
import type { WorkerFailure } from "../../base/worker_client.ts";
import type { CollectionChange } from "../../model/change.ts";
import type { JudgeOptions, ReceivedResource, ValidationResult } from "../received.ts";

/** To the worker: judge a push. */
export interface JudgeRequest {
  readonly kind: "judge";
  readonly id: number;
  /** The push; transferred. */
  readonly bytes: Uint8Array;
  readonly options: JudgeOptions;
}

/** From the worker. */
export type JudgeReply = JudgeAnswer | WorkerFailure;

/** What the push came to. */
export interface JudgeAnswer {
  readonly kind: "judged";
  readonly id: number;
  readonly judgement: PackedJudgement;
}

type Accepted = Extract<ValidationResult, { readonly kind: "accepted" }>;

/** A judgement with one buffer for all its resources: ten thousand small ones would be copied each. */
export type PackedJudgement =
  | Exclude<ValidationResult, Accepted>
  | (Omit<Accepted, "resources" | "removed"> & {
    /** Its `kind` is empty where the judgement has none. */
    readonly change: CollectionChange;
    /** In the order of the change's names. */
    readonly told: readonly string[];
  });

/** A judgement, ready to be posted. */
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
  return { ...rest, change, told: resources.map(({ told }) => told) };
}

/** Buffers of a packed judgement that can be transferred. */
export function buffersOf(judgement: PackedJudgement): ArrayBuffer[] {
  return judgement.kind === "accepted" ? [judgement.change.bytes.buffer as ArrayBuffer] : [];
}

/** The judgement again; the bytes of its resources are views of one buffer. */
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
