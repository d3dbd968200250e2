/**
 * An invited site may run on two machines. They share its name and grants, and each has its own key
 * in one slot of the site's record. Either slot may be empty.
 */
export const MACHINES = ["first", "second"] as const;

export type Machine = typeof MACHINES[number];

/** One machine's key, and the unused invitation that can set or replace it. */
export interface Slot<Credential, Invitation> {
  readonly credential?: Credential | undefined;
  readonly invitation?: Invitation | undefined;
}

/** A site's record, which is itself the slot of the first machine. */
export interface Slots<Credential, Invitation> extends Slot<Credential, Invitation> {
  readonly second?: Slot<Credential, Invitation> | undefined;
}

export function slotOf<Credential, Invitation>(
  record: Slots<Credential, Invitation> | undefined,
  machine: Machine,
): Slot<Credential, Invitation> {
  return (machine === "first" ? record : record?.second) ?? {};
}

/** Returns the machines that have a key. A site without any has not joined, or is revoked. */
export function machinesOf(record: Slots<unknown, unknown> | undefined): Machine[] {
  return MACHINES.filter((machine) => slotOf(record, machine).credential !== undefined);
}

export function credentialsOf<Credential>(
  record: Slots<Credential, unknown> | undefined,
): Credential[] {
  return MACHINES.flatMap((machine) => slotOf(record, machine).credential ?? []);
}

export function otherMachine(machine: Machine): Machine {
  return machine === "first" ? "second" : "first";
}

/** Identifies the configuration that a machine would push. `edition.ts` compares two. */
export interface Edition {
  /** See `ReportedEdition.content`. */
  readonly content?: string | undefined;
  /** The release of the edge. Two releases may give the same files different contents. */
  readonly version?: string | undefined;
  /** The hashes that every release gives the same files, if those are what the edge would push. */
  readonly fileHashes?: readonly string[] | undefined;
}

/** The record has no `content` until an edge has reported one. */
export interface ServedEdition extends Edition {
  /** The machine that is, or last was, active. */
  readonly machine: Machine;
  /** The process of its edge. */
  readonly process?: string | undefined;
  /** The contents that were served before, oldest first. It has `content` if the site went back. */
  readonly former?: readonly string[] | undefined;
  /**
   * Set if the receiver had no record, so that the first machine to connect was served on trust. It
   * ends with an edit, a takeover, or the comparison with the other machine.
   */
  readonly isTentative?: true | undefined;
  /** The number of registries that it could not reach. */
  readonly outages?: number | undefined;
  /** The time at which the first machine last took the site back, in milliseconds since the epoch. */
  readonly returnedAt?: number | undefined;
}
