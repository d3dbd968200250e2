/**
 * What the comparison needs of each kind of receiver.
 *
 * @module
 */
import { kindByName } from "../../../lib/model/kind.ts";
import { type Case, KINDS } from "./events.ts";
import type { Process } from "./process.ts";
import type { ServedObject } from "./streams.ts";

export interface BackEnd extends AsyncDisposable {
  readonly process: Process;
  /** Grows whenever the receiver changes, or tries to change, what istiod reads. */
  readonly activity: number;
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
