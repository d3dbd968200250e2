import { assertEquals } from "@std/assert";
import { SubscriptionTracker } from "../../../lib/cli/probe/subscription_tracker.ts";
import type { ProbedPush } from "../../../lib/cli/probe/push.ts";
import { xdsType, type XdsTypeName } from "../../../lib/model/xds_type.ts";

const url = (type: XdsTypeName) => xdsType(type).typeUrl;
const EDS = url("ClusterLoadAssignment");
const CDS = url("Cluster");

function push(
  type: string,
  names: readonly string[],
  extra: Partial<ProbedPush> = {},
): ProbedPush {
  const any = { typeUrl: type, value: new Uint8Array() };
  const content = { kind: "any", any } as const;
  const resources = names.map((name) => ({ name, version: "", content }));
  return { type, version: "1", nonce: "n", incremental: false, resources, removed: [], ...extra };
}

Deno.test("subscription tracker: any push answers a wildcard subscription", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: "a" }, { typeUrl: "b" }]);
  ledger.record(push("a", []), false);
  assertEquals(ledger.progress(), { asked: 2, answered: 1, missing: ["b"], absent: [] });
  ledger.record(push("other", ["x"]), false);
  assertEquals(ledger.progress().missing, ["b"]);
});

Deno.test("subscription tracker: endpoints can arrive over several pushes", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: EDS, names: ["a", "b"] }]);
  assertEquals(ledger.progress().missing, ["EDS a", "EDS b"]);
  ledger.record(push(EDS, ["a"]), false);
  assertEquals(ledger.progress(), { asked: 1, answered: 0, missing: ["EDS b"], absent: [] });
  ledger.record(push(EDS, ["b"]), false);
  assertEquals(ledger.progress(), { asked: 1, answered: 1, missing: [], absent: [] });
});

Deno.test("subscription tracker: a cluster omitted from a full push is absent", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: CDS, names: ["a", "b"] }]);
  ledger.record(push(CDS, ["a"]), false);
  assertEquals(ledger.progress(), { asked: 1, answered: 0, missing: [], absent: ["CDS b"] });
  ledger.record(push(CDS, ["a", "b"]), false);
  assertEquals(ledger.progress().answered, 1);
  ledger.record(push(CDS, ["b"]), false);
  assertEquals(ledger.progress().absent, ["CDS a"]);
});

Deno.test("subscription tracker: a delta push marks only removed names as absent", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: CDS, names: ["a", "b"] }]);
  ledger.record(push(CDS, ["a"], { incremental: true }), false);
  assertEquals(ledger.progress().missing, ["CDS b"]);
  ledger.record(push(CDS, [], { incremental: true, removed: ["b", "a"] }), false);
  assertEquals(ledger.progress(), {
    asked: 1,
    answered: 0,
    missing: [],
    absent: ["CDS a", "CDS b"],
  });
});

Deno.test("subscription tracker: follows names as they are added and dropped", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: EDS, names: [] }]);
  assertEquals(ledger.progress(), { asked: 0, answered: 0, missing: [], absent: [] });
  ledger.setNames(new Map([[EDS, ["a"]], ["other", ["x"]]]));
  assertEquals(ledger.progress(), { asked: 1, answered: 0, missing: ["EDS a"], absent: [] });
  ledger.record(push(EDS, ["a"]), false);
  ledger.setNames(new Map([[EDS, ["a", "b"]]]));
  assertEquals(ledger.progress().missing, ["EDS b"]);
  ledger.setNames(new Map([[EDS, []]]));
  assertEquals(ledger.progress(), { asked: 0, answered: 0, missing: [], absent: [] });
});

Deno.test("subscription tracker: does not wait for a NACKed type until it is ACKed", () => {
  const ledger = new SubscriptionTracker([{ typeUrl: EDS, names: ["a", "b"] }]);
  ledger.record(push(EDS, ["a"]), true);
  assertEquals(ledger.progress(), { asked: 1, answered: 1, missing: [], absent: [] });
  ledger.record(push(EDS, ["a"]), false);
  assertEquals(ledger.progress().missing, ["EDS b"]);
});
