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

/** Returns `receive` for a single receiver. Replicas always merge the entries of one name. */
export function singleSettings(mode: Case["mode"], further: object): object {
  return {
    ...receiveSettings(mode),
    ...(mode !== "separate" && { mergeSameName: true }),
    ...further,
  };
}

/**
 * A single receiver names the sites of objects only on request, and so not for each write. An object
 * that the write has not changed has its site from `before`, and any other the one from `after`.
 */
export function withOwners(
  written: readonly ServedObject[],
  before: readonly ServedObject[],
  after: readonly ServedObject[],
): ServedObject[] {
  return written.map((object) => {
    if (object.owner !== undefined) return object;
    const [earlier, later] = [before, after]
      .map((all) => all.find(({ kind, name }) => kind === object.kind && name === object.name));
    const known = earlier?.version === object.version && earlier.owner ? earlier : later ?? earlier;
    return { ...object, owner: known?.owner };
  });
}

/** Returns the kinds that a receiver with these further keys of `receive` takes. */
export function kindsOf({ collections }: { collections?: string[] }): readonly ServedKind[] {
  return collections?.map((one) => kindByCollection(one)!.kind as ServedKind) ?? KINDS;
}
