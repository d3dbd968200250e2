import { assertEquals } from "@std/assert";
import { SubscriptionTracker } from "../../../../lib/app/cli/probe/subscription_tracker.ts";
import type { ProbedPush } from "../../../../lib/app/cli/probe/push.ts";
import { xdsType, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";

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
  const tracker = new SubscriptionTracker([{ typeUrl: "a" }, { typeUrl: "b" }]);
  tracker.record(push("a", []), false);
  assertEquals(tracker.progress(), { asked: 2, answered: 1, missing: ["b"], absent: [] });
  tracker.record(push("other", ["x"]), false);
  assertEquals(tracker.progress().missing, ["b"]);
});

Deno.test("subscription tracker: endpoints can arrive over several pushes", () => {
  const tracker = new SubscriptionTracker([{ typeUrl: EDS, names: ["a", "b"] }]);
  assertEquals(tracker.progress().missing, ["EDS a", "EDS b"]);
  tracker.record(push(EDS, ["a"]), false);
  assertEquals(tracker.progress(), { asked: 1, answered: 0, missing: ["EDS b"], absent: [] });
  tracker.record(push(EDS, ["b"]), false);
  assertEquals(tracker.progress(), { asked: 1, answered: 1, missing: [], absent: [] });
});

Deno.test("subscription tracker: a cluster omitted from a full push is absent", () => {
  const tracker = new SubscriptionTracker([{ typeUrl: CDS, names: ["a", "b"] }]);
  tracker.record(push(CDS, ["a"]), false);
  assertEquals(tracker.progress(), { asked: 1, answered: 0, missing: [], absent: ["CDS b"] });
  tracker.record(push(CDS, ["a", "b"]), false);
  assertEquals(tracker.progress().answered, 1);
  tracker.record(push(CDS, ["b"]), false);
  assertEquals(tracker.progress().absent, ["CDS a"]);
});

Deno.test("subscription tracker: a delta push marks only removed names as absent", () => {
  const tracker = new SubscriptionTracker([{ typeUrl: CDS, names: ["a", "b"] }]);
  tracker.record(push(CDS, ["a"], { incremental: true }), false);
  assertEquals(tracker.progress().missing, ["CDS b"]);
  tracker.record(push(CDS, [], { incremental: true, removed: ["b", "a"] }), false);
  assertEquals(tracker.progress(), {
    asked: 1,
    answered: 0,
    missing: [],
    absent: ["CDS a", "CDS b"],
  });
});

Deno.test("subscription tracker: follows names as they are added and dropped", () => {
  const tracker = new SubscriptionTracker([{ typeUrl: EDS, names: [] }]);
  assertEquals(tracker.progress(), { asked: 0, answered: 0, missing: [], absent: [] });
  tracker.setNames(new Map([[EDS, ["a"]], ["other", ["x"]]]));
  assertEquals(tracker.progress(), { asked: 1, answered: 0, missing: ["EDS a"], absent: [] });
  tracker.record(push(EDS, ["a"]), false);
  tracker.setNames(new Map([[EDS, ["a", "b"]]]));
  assertEquals(tracker.progress().missing, ["EDS b"]);
  tracker.setNames(new Map([[EDS, []]]));
  assertEquals(tracker.progress(), { asked: 0, answered: 0, missing: [], absent: [] });
});

Deno.test("subscription tracker: does not wait for a NACKed type until it is ACKed", () => {
  const tracker = new SubscriptionTracker([{ typeUrl: EDS, names: ["a", "b"] }]);
  tracker.record(push(EDS, ["a"]), true);
  assertEquals(tracker.progress(), { asked: 1, answered: 1, missing: [], absent: [] });
  tracker.record(push(EDS, ["a"]), false);
  assertEquals(tracker.progress().missing, ["EDS b"]);
});
