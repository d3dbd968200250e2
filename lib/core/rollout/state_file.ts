/**
 * File format of the rollout state. Snapshots are referenced by ID.
 *
 *     pinnace-rollout 1 <hash of the JSON>
 *     {"pin":…,"waves":[…]}
 */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { sameContent } from "../snapshot/difference.ts";
import { decodeJsonFile, encodeJsonFile } from "../store/json_file.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { RolloutState } from "./plan.ts";

const NAME = "pinnace-rollout";
const FORMAT = 1;

/** A rollout state prepared for saving. */
export interface StateRecord {
  /** The state as JSON, which also serves as its identity. */
  readonly id: string;
  /** The snapshots that the state references, by ID. */
  readonly snapshots: ReadonlyMap<string, Snapshot>;
}

/** The state of a rollout with no pin and no staging. */
export const NO_STATE: RolloutState<never> = { waves: [] };

/** Returns a copy of the state with `to` applied to each snapshot. */
export function mapState<A, B>({ pin, waves }: RolloutState<A>, to: (a: A) => B): RolloutState<B> {
  return {
    pin: pin && { ...pin, snapshot: to(pin.snapshot) },
    waves: waves.map(({ wave, members, passed, acked, stop }) => ({
      wave,
      members,
      passed: to(passed),
      acked: to(acked),
      stop: stop && { ...stop, input: to(stop.input), candidate: to(stop.candidate) },
    })),
  };
}

/** Serializes a state and collects the snapshots that it references. */
export function recordOf(state: RolloutState): StateRecord {
  const snapshots = new Map<string, Snapshot>();
  const byId = mapState(state, (snapshot) => {
    snapshots.set(snapshot.id, snapshot);
    return snapshot.id;
  });
  return { id: JSON.stringify(byId), snapshots };
}

/** Whether a restart would resume alike from both: at most the instances of registries differ. */
export function resumesAlike(a: RolloutState, b: RolloutState): boolean {
  const [first, second] = [a, b].map((state) => {
    const snapshots: Snapshot[] = [];
    return { outline: JSON.stringify(mapState(state, (one) => snapshots.push(one))), snapshots };
  });
  return first!.outline === second!.outline && first!.snapshots.every((one, index) => {
    const other = second!.snapshots[index]!;
    return one.id === other.id ||
      (sameContent(one, other) && canonicalJson(one.settings) === canonicalJson(other.settings));
  });
}

/** Encodes a record as the chunks of a state file. */
export function encodeState({ id: json }: StateRecord): Uint8Array[] {
  return encodeJsonFile(NAME, FORMAT, json);
}

/** Verifies and decodes a state file. Throws `StoredFileError`. */
export function decodeState(bytes: Uint8Array): RolloutState<string> {
  return decodeJsonFile(NAME, FORMAT, bytes);
}
