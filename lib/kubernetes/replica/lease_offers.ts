/**
 * The cluster shows only what is served. Other replicas therefore cannot see that a source has sent
 * an object identical to another's, waits for a name or host, or wants to change a shared host (a
 * "vote"). The source's Lease lists each such fact as a short hash, a "mark", and its marks
 * together are its "offers". This defines the marks and their annotation. No I/O.
 */
import { contentHash } from "../../base/wire/hash.ts";
import type { Policy } from "../../core/safety/closed_policies.ts";
import { formatPolicies, parsePolicies } from "./lease_policies.ts";

export interface Offers {
  /** False if the marks date from an earlier connection of the source than its latest. */
  readonly isCurrent: boolean;
  readonly marks: ReadonlySet<string>;
  /** The security policies that wait for their names, if any. See `lease_policies.ts`. */
  readonly policies?: readonly Policy[] | undefined;
}

/** With {@link MARK_LENGTH}, that is under a quarter of what Kubernetes allows for annotations. */
export const MAX_MARKS = 5000;

/** Hex digits. */
const MARK_LENGTH = 12;

/** Stands for an object with this `spec`. */
export function objectMark(kind: string, name: string, digest: string): string {
  return markOf(kind, name, digest);
}

/** Stands for an entry that has this host, and is not the one served. */
export function hostMark(host: string): string {
  return markOf("host", host);
}

/** Stands for a DestinationRule that has this `namespace/name`, and is not the one served. */
export function ruleMark(name: string): string {
  return markOf("rule", name);
}

/** Stands for a host, or the name of an entry or policy, that the source takes once it is free. */
export function waitMark(key: string): string {
  return markOf("wait", key);
}

/** Stands for a waiting entry that only the served one with this `namespace/name` keeps out. */
export function nextMark(entry: string): string {
  return markOf("next", entry);
}

/**
 * Stands for an entry that waits for a name: its own `namespace/name`, or the key of one of its
 * rules. `id` identifies the entry's hosts, ports, resolution and location (its definition).
 */
export function joinMark(name: string, id: string): string {
  return markOf("join", name, id);
}

/** Stands for a rule with this `spec` that the running stages of a shared host's owner lead to. */
export function stageMark(digest: string): string {
  return markOf("stage", digest);
}

/** Stands for an inherited rule with this UID that the source has had in its own files since. */
export function adoptedMark(uid: string): string {
  return markOf("adopted", uid);
}

/** Stands for a vote to give a shared entry the definition with this ID. */
export function definitionMark(id: string): string {
  return markOf("definition", id);
}

/** Stands for a vote, or a membership, of an entry without endpoints, which no WorkloadEntry can show. */
export function emptyMark(id: string): string {
  return markOf("empty", id);
}

/** Stands for a member that wants the `namespace/name` of its shared entry for other hosts. */
export function leaveMark(entry: string): string {
  return markOf("leave", entry);
}

/** Stands for a member of a shared host whose own rule encrypts this port. */
export function tlsMark(host: string, port: number): string {
  return markOf("tls", host, `${port}`);
}

/** Stands for a vote to move a shared entry: the site has its own under this `namespace/name`. */
export function moveMark(entry: string): string {
  return markOf("move", entry);
}

/**
 * Returns `TERM`, or `TERM current|earlier MARK,MARK`, and then any policies. `term` is the Lease's
 * `leaseTransitions`. Marks beyond {@link MAX_MARKS} are left out.
 */
export function formatOffers(term: number, { isCurrent, marks, policies = [] }: Offers): string {
  if (marks.size === 0) return `${term}`;
  const listed = marks.values().take(MAX_MARKS).toArray().sort();
  const text = `${term} ${isCurrent ? "current" : "earlier"} ${listed.join()}`;
  return policies.length === 0 ? text : `${text} ${formatPolicies(policies)}`;
}

/** Returns undefined if a release that records no offers has taken the Lease last. */
export function parseOffers(text: string | undefined, term: number): Offers | undefined {
  const [recordedIn, age, marks, policies] = text?.split(" ") ?? [];
  if (recordedIn !== `${term}`) return undefined;
  return {
    isCurrent: age === "current",
    marks: new Set(marks?.split(",", MAX_MARKS)),
    ...(policies !== undefined && { policies: parsePolicies(policies) }),
  };
}

function markOf(...parts: string[]): string {
  return contentHash(parts).slice(0, MARK_LENGTH);
}
