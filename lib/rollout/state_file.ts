/**
 * The state of a rollout as a file, with snapshots named by their ids:
 *
 *     pinnace-rollout 1 <hash of what follows>\n
 *     {"pin":…,"waves":[…]}
 *
 * @module
 */
import { decodeJsonFile, encodeJsonFile } from "../store/json_file.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { RolloutState } from "./plan.ts";

const NAME = "pinnace-rollout";
const FORMAT = 1;

/** A state, ready to be saved. */
export interface StateRecord {
  /** Its JSON: equal for states that are stored alike. */
  readonly id: string;
  /** Every snapshot that it names, by id. */
  readonly snapshots: ReadonlyMap<string, Snapshot>;
}

/** Where every peer gets the newest. */
export const NO_STATE: RolloutState<never> = { waves: [] };

/** The same state with something else in the place of each snapshot. */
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

/** What is saved of a state. */
export function recordOf(state: RolloutState): StateRecord {
  const snapshots = new Map<string, Snapshot>();
  const named = mapState(state, (snapshot) => {
    snapshots.set(snapshot.id, snapshot);
    return snapshot.id;
  });
  return { id: JSON.stringify(named), snapshots };
}

/** The file's bytes, in pieces. */
export function encodeState({ id: json }: StateRecord): Uint8Array[] {
  return encodeJsonFile(NAME, FORMAT, json);
}

/** The state in a file, verified. Throws `StoredFileError`. */
export function decodeState(bytes: Uint8Array): RolloutState<string> {
  return decodeJsonFile(NAME, FORMAT, bytes);
}
