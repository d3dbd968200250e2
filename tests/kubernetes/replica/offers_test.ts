import { assertEquals } from "@std/assert";
import { readSites } from "../../../lib/kubernetes/replica/sharing/offers.ts";
import { moveMark } from "../../../lib/kubernetes/replica/lease_offers.ts";
import { ENTRY_KEY, OWNER_KEY } from "../../../lib/kubernetes/sink/live/objects.ts";
import { SELECTOR_KEY } from "../../../lib/kubernetes/sink/live/spec_summary.ts";

const ENTRY = {
  kind: "ServiceEntry",
  name: "n/pos",
  owner: "a",
  annotations: { [OWNER_KEY]: "a" },
  hosts: ["h"],
  selector: { [SELECTOR_KEY]: "shared-1" },
  spec: "{}",
};

/** Returns the other namespace that a member of {@link ENTRY} votes for. */
function voteOf(isConnected, tunnel, offers = undefined) {
  const annotations = { [OWNER_KEY]: "b", [ENTRY_KEY]: "m/pos" };
  const workload = { kind: "WorkloadEntry", owner: "b", isWritten: true, annotations, tunnel };
  const objects = { find: () => new Set([{ ...workload, selectedAs: "shared-1" }]) };
  return readSites(objects, ENTRY, () => ({ isConnected, firstSeen: 0, offers })).others[0]
    .namespace;
}

Deno.test("offers: a disconnected member opposes a move only while it gets traffic", () => {
  assertEquals(voteOf(true, undefined), "m");
  assertEquals(voteOf(false, undefined), undefined);
  assertEquals(voteOf(false, { address: "10.0.0.1" }), undefined);
  assertEquals(voteOf(false, {}), "m");
});

Deno.test("offers: a member votes for a move only once its present stream has asked for it", () => {
  const marks = new Set([moveMark("m/pos")]);
  assertEquals(voteOf(true, undefined, { isCurrent: true, marks }), "m");
  assertEquals(voteOf(true, undefined, { isCurrent: false, marks }), undefined);
  assertEquals(voteOf(true, undefined, { isCurrent: true, marks: new Set() }), undefined);
});
