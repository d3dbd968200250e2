/**
 * Fixed cases of the comparison. Add a shrunk failure here, with the result that keeps traffic with
 * the host's present, live owner.
 *
 * @module
 */
import { assertEquals, fail } from "@std/assert";
import type { ReceiverName } from "./checks.ts";
import { describeFailure, type Outcome } from "./comparison.ts";
import { type Case, DEFAULT_PORT, type Event } from "./events.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import type { HostView } from "./view.ts";

export interface FixedCase extends Case {
  /** What both receivers serve for the host `pos` in the end. */
  readonly expected: Partial<HostView>;
  /** Replaces `expected` for the replica, where it differs by policy. */
  readonly expectedOfReplica?: Partial<HostView>;
  /** The only exceptions that may excuse a difference on the way. */
  readonly exceptions?: readonly (keyof typeof EXCEPTIONS)[];
}

const THREE_SITES: readonly Event[] = [
  { do: "join", site: "a", rule: 1 },
  { do: "join", site: "b", rule: 1 },
  { do: "join", site: "c", rule: 1 },
];

const AGREES_AND_DISCONNECTS: readonly Event[] = [
  { do: "join", site: "a" },
  { do: "join", site: "b" },
  { do: "edit", site: "b", port: 9900 },
  { do: "disconnect", site: "b" },
  { do: "edit", site: "a", port: 9900 },
];

const EMPTY_OFFLINE_MEMBER: readonly Event[] = [
  { do: "join", site: "b" },
  { do: "join", site: "c", rule: 1 },
  { do: "join", site: "a" },
  { do: "empty", site: "c" },
  { do: "disconnect", site: "c" },
  { do: "edit", site: "b", rule: 1 },
];

export const CASES: Readonly<Record<string, FixedCase>> = {
  "a member with TLS renames the entry that it has inherited while its rule was refused": {
    mode: "merge",
    hasTls: true,
    events: [
      { do: "join", site: "a", name: "pos-a", rule: 1 },
      { do: "join", site: "b", rule: 1 },
      { do: "join", site: "c" },
      { do: "leave", site: "a", refusing: "DestinationRule" },
    ],
    expected: { owners: ["b"], endpoints: ["b1", "c1"], encrypted: [9000] },
  },
  "a shared host passes to the member with TLS, and not to an earlier one without": {
    mode: "merge",
    hasTls: true,
    events: [
      { do: "join", site: "a", rule: 1 },
      { do: "join", site: "b" },
      { do: "join", site: "c", rule: 1 },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["c"], endpoints: ["b1", "c1"], encrypted: [9000] },
  },
  "a site that moves to another namespace and loses its new host has no rule for it": {
    mode: "separate",
    events: [
      { do: "join", site: "a", host: "new", rule: 1 },
      { do: "join", site: "b", name: "till" },
      { do: "edit", site: "a", host: "pos", namespace: "second" },
      { do: "disconnect", site: "a" },
    ],
    expected: { owners: ["b"], rules: [] },
  },
  "after a restart, a rule still equals that of an offline owner in another namespace": {
    mode: "separate",
    events: [
      { do: "join", site: "a", rule: 1, namespace: "second" },
      { do: "disconnect", site: "a" },
      { do: "join", site: "c", rule: 1 },
      { do: "restart" },
    ],
    expected: { owners: ["a"], rules: [1] },
  },
  "a rule that waits for its blocked entry stays blocked when it also loses its name": {
    mode: "separate",
    events: [
      { do: "join", site: "c" },
      { do: "join", site: "d", rule: 1 },
      { do: "rename", site: "c", name: "till" },
      { do: "edit", site: "c", rule: 2 },
    ],
    expected: { owners: ["c"], rules: [2] },
  },
  "an inherited rule does not pass to an offline member without endpoints": {
    mode: "merge",
    events: [...EMPTY_OFFLINE_MEMBER, { do: "leave", site: "b" }],
    expected: { rules: [] },
  },
  "the owner's removed rule does not pass to an offline member without endpoints": {
    mode: "merge",
    events: [...EMPTY_OFFLINE_MEMBER, { do: "edit", site: "b", rule: 0 }],
    expected: { rules: [] },
  },
  "a new owner removes a rule that has passed to an offline member": {
    mode: "withdraw",
    events: [
      { do: "join", site: "b" },
      { do: "join", site: "a", rule: 1 },
      { do: "disconnect", site: "a" },
      { do: "edit", site: "b", host: "new" },
      { do: "join", site: "c", rule: 1 },
      { do: "join", site: "c" },
      { do: "forget", site: "b" },
    ],
    exceptions: ["withdrawnVotes"],
    expected: { owners: ["c"], rules: [] },
  },
  "a member that moves to another host by itself has no vote": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "edit", site: "a", host: "new" },
      { do: "join", site: "c", name: "till" },
      { do: "edit", site: "c", host: "new" },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "b1"] },
  },
  "a free name goes to the site that connected first, even if its write fails at first": {
    mode: "separate",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b", rule: 1 },
      { do: "join", site: "c", host: "new" },
      { do: "forget", site: "a", refusing: "ServiceEntry" },
    ],
    expected: { owners: ["b"], rules: [1] },
  },
  "a free host goes to the site that connected first, and not to the one that asked first": {
    mode: "separate",
    events: [
      { do: "join", site: "a", name: "a" },
      { do: "join", site: "c", name: "c" },
      { do: "leave", site: "c" },
      { do: "join", site: "b", name: "b" },
      { do: "join", site: "c", name: "c" },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["c"], endpoints: ["c1"] },
  },
  "a site that cannot take a free name does not keep it from the next": {
    mode: "separate",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "d", name: "till", host: "new" },
      { do: "join", site: "b", host: "new" },
      { do: "join", site: "c" },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["c"], endpoints: ["c1"] },
  },
  "an heir that returns without endpoints stays the owner while it renames the entry": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "pos-a" },
      { do: "join", site: "c" },
      { do: "disconnect", site: "c" },
      { do: "empty", site: "c" },
      { do: "leave", site: "a" },
      { do: "join", site: "a" },
      { do: "reconnect", site: "c" },
    ],
    expected: { owners: ["c"], endpoints: ["a1"] },
  },
  "an owner whose move waits for its rule keeps its last endpoints": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "c" },
      { do: "edit", site: "c", host: "new", rule: 2 },
      { do: "join", site: "b", host: "new", rule: 1 },
      { do: "leave", site: "a" },
      { do: "empty", site: "c" },
    ],
    expected: { owners: ["c"], endpoints: ["c1"] },
  },
  "a member that waits for the entry's name does not hold back its rename": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "edit", site: "a", port: 9900 },
      { do: "rename", site: "a", name: "till" },
      { do: "edit", site: "b", host: "new" },
    ],
    expected: { ports: [9900], endpoints: ["a1"] },
  },
  "an heir without a rule drops the previous owner's while its own change waits": {
    mode: "merge",
    events: [
      { do: "join", site: "b", name: "pos-b", rule: 1 },
      { do: "join", site: "c" },
      { do: "disconnect", site: "c" },
      { do: "join", site: "a" },
      { do: "edit", site: "a", port: 9900 },
      { do: "forget", site: "b" },
    ],
    expected: { owners: ["a"], ports: [DEFAULT_PORT], rules: [] },
  },
  "a disconnected member does not count towards a change": {
    mode: "merge",
    events: AGREES_AND_DISCONNECTS,
    expected: { ports: [DEFAULT_PORT], endpoints: ["a1", "b1"] },
  },
  "a change passes when a member that agrees reconnects": {
    mode: "merge",
    events: [...AGREES_AND_DISCONNECTS, { do: "reconnect", site: "b" }],
    expected: { ports: [9900], endpoints: ["a1", "b1"] },
  },
  "a member that returns does not vote with what it sent before it left": {
    mode: "merge",
    events: [
      { do: "join", site: "c" },
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "edit", site: "a", port: 9900 },
      { do: "disconnect", site: "a" },
      { do: "edit", site: "c", port: 9900 },
      { do: "edit", site: "a", port: DEFAULT_PORT },
      { do: "reconnect", site: "a" },
    ],
    expected: { ports: [DEFAULT_PORT], endpoints: ["a1", "b1", "c1"] },
  },
  "a rule whose name becomes free still waits for the edit that adds its host": {
    mode: "merge",
    events: [
      { do: "join", site: "b", host: "new", rule: 2 },
      { do: "join", site: "a", host: "new" },
      { do: "edit", site: "b", host: "pos" },
      { do: "join", site: "c", rule: 1 },
      { do: "edit", site: "c", rule: 0 },
    ],
    expected: { owners: [], rules: [] },
  },
  "a site is told of the rule of a host that it cannot join": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "pos-a" },
      { do: "join", site: "b", host: "new", port: 9900, rule: 1 },
      { do: "edit", site: "b", host: "pos" },
    ],
    expected: { endpoints: ["a1"], rules: [] },
  },
  "withdrawal settles when all sites are disconnected and most fail": {
    mode: "withdraw",
    events: [
      ...THREE_SITES,
      { do: "fail", site: "a" },
      { do: "fail", site: "c" },
      { do: "disconnect", site: "a" },
      { do: "disconnect", site: "b" },
      { do: "disconnect", site: "c" },
    ],
    expected: { endpoints: ["b1"] },
  },
  "an owner that renames its entry to a taken name stays the owner": {
    mode: "merge",
    events: [
      { do: "join", site: "c", name: "till", host: "new" },
      { do: "join", site: "b" },
      { do: "join", site: "a" },
      { do: "rename", site: "b", name: "till" },
    ],
    expected: { owners: ["b"], endpoints: ["a1", "b1"] },
  },
  "a member whose entry name is taken keeps the host when its owner leaves": {
    mode: "merge",
    events: [
      { do: "join", site: "c", name: "till", host: "new" },
      { do: "join", site: "a" },
      { do: "join", site: "b", name: "till" },
      { do: "leave", site: "a" },
      { do: "restart" },
      { do: "edit", site: "b", endpoints: [2] },
    ],
    exceptions: ["takenName"],
    expected: { owners: ["b"], endpoints: ["b2"] },
  },
  "an heir stays the owner when the name of its entry becomes free": {
    mode: "merge",
    events: [
      { do: "join", site: "c", host: "new" },
      { do: "join", site: "a", name: "till" },
      { do: "join", site: "b" },
      { do: "forget", site: "a" },
      { do: "join", site: "a" },
      { do: "rename", site: "c", name: "till" },
      { do: "restart" },
    ],
    exceptions: ["takenName", "inheritedName"],
    expected: { owners: ["b"], endpoints: ["a1", "b1"] },
  },
  "a failing member keeps its vote while the owner fails too": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "fail", site: "a" },
      { do: "join", site: "c" },
      { do: "edit", site: "a", host: "new" },
      { do: "fail", site: "c" },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "c1"] },
  },
  "a rule does not pass to a site that has an equal one but has lost the host": {
    mode: "separate",
    events: [
      { do: "join", site: "a", rule: 1 },
      { do: "join", site: "c", rule: 1 },
      { do: "edit", site: "a", rule: 0 },
      { do: "edit", site: "a", rule: 1 },
      { do: "restart" },
      { do: "edit", site: "a", rule: 2 },
    ],
    expected: { rules: [2] },
  },
  "a rename does not give the host to a blocked rival": {
    mode: "separate",
    events: [
      { do: "join", site: "b", name: "copy", host: "new" },
      { do: "leave", site: "b" },
      { do: "join", site: "a" },
      { do: "join", site: "b", name: "copy" },
      { do: "rename", site: "a", name: "till" },
    ],
    expected: { owners: ["a"], endpoints: ["a1"] },
  },
  "a rename keeps the rules of a shared host": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "pos-a", rule: 7 },
      { do: "join", site: "b", name: "pos-b" },
      { do: "rename", site: "a", name: "till-a" },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "b1"], rules: [7] },
  },
  "an owner without endpoints keeps the host and its rules": {
    mode: "merge",
    events: [
      { do: "join", site: "a", rule: 7 },
      { do: "join", site: "b" },
      { do: "empty", site: "a" },
      { do: "edit", site: "a", endpoints: [1] },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "b1"], rules: [7] },
  },
  "an owner without members or endpoints keeps its entry": {
    mode: "merge",
    events: [{ do: "join", site: "a", rule: 7 }, { do: "empty", site: "a" }],
    expected: { owners: ["a"], endpoints: [], rules: [7] },
  },
  "two blocked sites do not both keep a host that becomes free": {
    mode: "separate",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "c", name: "pos-c" },
      { do: "join", site: "b", name: "pos-b", host: "new" },
      { do: "edit", site: "b", host: "pos" },
      { do: "leave", site: "a" },
    ],
    exceptions: ["firstClaim", "followsOtherHost"],
    expected: { ports: [DEFAULT_PORT] },
  },
  "a change that comes with a rename waits for a majority": {
    mode: "merge",
    events: [...THREE_SITES, { do: "join", site: "a", name: "till", port: 9900, rule: 1 }],
    expected: { owners: ["a"], endpoints: ["a1", "b1", "c1"], ports: [DEFAULT_PORT] },
  },
  "a rename keeps the owner and the endpoints although their writes fail": {
    mode: "merge",
    events: [...THREE_SITES, { do: "rename", site: "a", name: "till", refusing: "WorkloadEntry" }],
    expected: { owners: ["a"], endpoints: ["a1", "b1", "c1"], rules: [1] },
  },
  "a change that comes with a rename keeps the owner once it passes": {
    mode: "merge",
    events: [
      ...THREE_SITES,
      { do: "edit", site: "b", port: 9900 },
      { do: "join", site: "a", name: "till", port: 9900, rule: 1 },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "b1"], ports: [9900], rules: [1] },
  },
  "a disconnected site counts among the unhealthy ones until it is absent": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "fail", site: "b" },
      { do: "disconnect", site: "b" },
      { do: "fail", site: "a" },
    ],
    expected: { endpoints: ["a1", "b1"] },
  },
  "a successor whose change waits keeps its endpoints": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "till" },
      { do: "join", site: "b" },
      { do: "join", site: "c" },
      { do: "edit", site: "b", port: 9900 },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["b"], endpoints: ["b1", "c1"], ports: [DEFAULT_PORT] },
  },
  "a new address costs a site no seniority": {
    mode: "merge",
    events: [...THREE_SITES, { do: "edit", site: "b", endpoints: [2] }, { do: "leave", site: "a" }],
    expected: { owners: ["b"], endpoints: ["b2", "c1"], rules: [1] },
  },
  "an absent site that was healthy is served before a failing one": {
    mode: "withdraw",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "c" },
      { do: "fail", site: "c" },
      { do: "disconnect", site: "a" },
    ],
    expected: { owners: ["a"], endpoints: ["a1"] },
  },
  "removing the owner keeps the rule although its write fails": {
    mode: "merge",
    events: [...THREE_SITES, { do: "forget", site: "a", refusing: "DestinationRule" }],
    expected: { owners: ["b"], rules: [1] },
  },
  "a connected site takes over before a withdrawn one": {
    mode: "withdraw",
    events: [
      ...THREE_SITES,
      { do: "disconnect", site: "b" },
      { do: "edit", site: "a", rule: 2 },
      { do: "edit", site: "c", rule: 2 },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["c"], endpoints: ["c1"], rules: [2] },
  },
  "a handover keeps the rule although its write fails": {
    mode: "merge",
    events: [
      { do: "join", site: "a", rule: 7 },
      { do: "join", site: "b", rule: 7 },
      { do: "disconnect", site: "b" },
      { do: "leave", site: "a", refusing: "DestinationRule" },
    ],
    expected: { owners: ["b"], endpoints: ["b1"], rules: [7] },
  },
  "withdrawn sites are withdrawn again after a restart": {
    mode: "withdraw",
    events: [
      ...THREE_SITES,
      { do: "disconnect", site: "b" },
      { do: "disconnect", site: "c" },
      { do: "restart" },
    ],
    expected: { owners: ["a"], endpoints: ["a1"] },
  },
  "a withdrawn site does not count among the unhealthy ones": {
    mode: "withdraw",
    events: [
      ...THREE_SITES,
      { do: "fail", site: "c" },
      { do: "disconnect", site: "c" },
      { do: "fail", site: "b" },
    ],
    expected: { endpoints: ["a1"] },
  },
  "a change of the eleventh port waits for a majority": {
    mode: "merge",
    ports: 11,
    events: [...THREE_SITES, { do: "edit", site: "a", port: 9900 }],
    expected: {
      endpoints: ["a1", "b1", "c1"],
      ports: [8001, 8002, 8003, 8004, 8005, 8006, 8007, 8008, 8009, 8010, 9000],
    },
  },
  "the owner's move to another host waits for a majority": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "pos-a" },
      { do: "join", site: "b", name: "pos-b" },
      { do: "edit", site: "a", host: "new" },
    ],
    expected: { owners: ["a"], endpoints: ["a1", "b1"] },
  },
  "a member that withdraws its endpoints gets the host and its rule when the owner moves": {
    mode: "merge",
    events: [
      { do: "join", site: "d", name: "pos-d", rule: 1 },
      { do: "join", site: "b", name: "pos-b", rule: 1 },
      { do: "join", site: "c", host: "new" },
      { do: "edit", site: "d", host: "new" },
      { do: "empty", site: "b" },
    ],
    expected: { owners: ["b"], endpoints: [], rules: [1] },
  },
  "an entry without endpoints stays while a disconnected member has an identical one": {
    mode: "merge",
    events: [
      { do: "join", site: "a", endpoints: [] },
      { do: "join", site: "c", port: 9900 },
      { do: "join", site: "b", endpoints: [] },
      { do: "disconnect", site: "b" },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["b"], ports: [9000] },
  },
  "a name goes to a returning site with endpoints, and not to a member without any": {
    mode: "withdraw",
    events: [
      { do: "join", site: "b", host: "new" },
      { do: "join", site: "a", host: "new" },
      { do: "rename", site: "b", name: "till" },
      { do: "disconnect", site: "b" },
      { do: "empty", site: "a" },
      { do: "join", site: "b" },
    ],
    expected: { owners: ["b"], endpoints: ["b1"] },
  },
  "an heir's rule replaces one of another name while its ports wait for a majority": {
    mode: "merge",
    events: [
      { do: "join", site: "a", name: "pos-a", rule: 1 },
      { do: "join", site: "b", rule: 2 },
      { do: "join", site: "c" },
      { do: "edit", site: "b", port: 9900 },
      { do: "forget", site: "a" },
    ],
    expected: { owners: ["b"], endpoints: ["b1", "c1"], ports: [9000], rules: [2] },
  },
  "a member that is emptied while its change waits still votes for it": {
    mode: "merge",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "edit", site: "b", port: 9900 },
      { do: "empty", site: "b" },
      { do: "edit", site: "a", port: 9900 },
    ],
    expected: { owners: ["a"], endpoints: ["a1"], ports: [9900] },
  },
  "a member that moves to another shared host does not wait for its rule": {
    mode: "merge",
    events: [
      { do: "join", site: "c", rule: 2 },
      { do: "join", site: "a", name: "till", host: "new" },
      { do: "join", site: "b", host: "new", rule: 1 },
      { do: "edit", site: "b", host: "pos" },
    ],
    expected: { owners: ["c"], endpoints: ["b1", "c1"], rules: [2] },
  },
  "an heir's rename with other ports waits for a majority": {
    mode: "merge",
    events: [
      ...THREE_SITES,
      { do: "edit", site: "b", port: 9900 },
      { do: "rename", site: "b", name: "till" },
      { do: "leave", site: "a" },
    ],
    expected: { owners: ["b"], endpoints: ["b1", "c1"], ports: [9000] },
  },
  "only a single receiver counts a failing site in favour of a change of ports": {
    mode: "merge",
    events: [
      ...THREE_SITES,
      { do: "edit", site: "b", port: 9900 },
      { do: "fail", site: "b" },
      { do: "edit", site: "a", port: 9900 },
    ],
    expected: { endpoints: ["a1"], ports: [9900] },
    exceptions: ["withdrawnVotes"],
    expectedOfReplica: { endpoints: ["a1", "c1"], ports: [9000] },
  },
  "only a single receiver counts a withdrawn site against a change of ports": {
    mode: "withdraw",
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "b" },
      { do: "disconnect", site: "b" },
      { do: "edit", site: "a", port: 9900 },
    ],
    expected: { endpoints: ["a1"], ports: [9000] },
    exceptions: ["withdrawnVotes"],
    expectedOfReplica: { endpoints: ["a1"], ports: [9900] },
  },
};

export function assertExpected(one: FixedCase, outcome: Outcome): void {
  const { expected, expectedOfReplica } = one;
  const { mode, ports, wildcard, hasTls, isUnreplicated, events } = one;
  if (outcome.violations.length > 0) {
    const failed = {
      mode,
      ...(ports && { ports }),
      ...(wildcard && { wildcard }),
      ...(hasTls && { hasTls }),
      ...(isUnreplicated && { isUnreplicated }),
      events,
    };
    fail(`\n${describeFailure(failed, outcome)}`);
  }
  const assertServes = (name: ReceiverName, wanted: Partial<HostView>) => {
    const served = outcome.views[name].hosts.pos;
    assertEquals(served, { ...served, ...wanted }, name);
  };
  assertServes("single", expected);
  assertServes("replica", expectedOfReplica ?? expected);
  const used = Object.entries(EXCEPTIONS).filter(([, exception]) => outcome.used.has(exception));
  const unexpected = new Set(used.map(([name]) => name)).difference(new Set(one.exceptions));
  assertEquals([...unexpected], [], "further exceptions");
}
