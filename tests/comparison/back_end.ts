/**
 * What the comparison needs of each kind of receiver.
 *
 * @module
 */
import { kindByCollection, kindByName } from "../../lib/base/model/kind.ts";
import { type Case, KINDS } from "./events.ts";
import type { Process } from "./process.ts";
import type { ServedKind, ServedObject } from "./streams.ts";

export interface BackEnd extends AsyncDisposable {
  readonly process: Process;
  /** Grows whenever the receiver changes, or tries to change, what istiod reads. */
  readonly activity: number;
  /** Called with all objects after each write or push of an Istio object. */
  onWrite: (objects: ServedObject[], write: string) => void;
  start(): Promise<void>;
  /** Returns what istiod would read. */
  objects(): Promise<ServedObject[]>;
  /** Removes a disconnected source. Returns false if the cluster has refused that. */
  forget(source: string): Promise<boolean>;
}

/** Milliseconds. It is the least that the setting allows. */
export const WITHDRAW_AFTER = 5000;

/** Returns the keys of `receive` that both receivers have. */
export function receiveSettings(mode: Case["mode"]): object {
  return {
    warmup: "0s",
    collections: KINDS.map((kind) => kindByName(kind)!.collection),
    ...(mode !== "separate" && { merge: "endpoints" }),
    ...(mode === "withdraw" && { withdrawAfter: `${WITHDRAW_AFTER}ms` }),
  };
}

/** Returns the kinds that a receiver with these further keys of `receive` takes. */
export function kindsOf({ collections }: { collections?: string[] }): readonly ServedKind[] {
  return collections?.map((one) => kindByCollection(one)!.kind as ServedKind) ?? KINDS;
}
