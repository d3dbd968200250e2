import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { manifestOf, ownerLabel, ownerSlug } from "../../../../lib/kubernetes/sink/live/objects.ts";
import type { ClusterPlan } from "../../../../lib/kubernetes/sink/plan/plan.ts";
import { SELECTOR_KEY } from "../../../../lib/kubernetes/sink/live/spec_summary.ts";
import { entry, handMade, names, planOf, stored } from "../objects.ts";

const a = entry("shop/a");
const anywhere = { mayWrite: () => true };

function summary({ writes, orphans, displaced, problems }: ClusterPlan) {
  return {
    ...(writes.length > 0 && { writes: names(writes) }),
    ...(orphans.length > 0 && { orphans: names(orphans) }),
    ...(displaced.length > 0 && { displaced: names(displaced) }),
    ...(problems.length > 0 && { problems: problems.map((one) => `${one.severity} ${one.rule}`) }),
  };
}

Deno.test("kubernetes plan: writes only what is missing or differs", () => {
  const [b, c] = [entry("shop/b"), entry("shop/c")];
  const live = [stored(a), stored(entry("shop/b", { exportTo: ["."] })), stored(entry("shop/old"))];
  assertEquals(summary(planOf([a, b, c], live)), {
    writes: ["shop/b", "shop/c"],
    orphans: ["shop/old"],
  });
});

Deno.test("kubernetes plan: restores own labels and ignores those of others", () => {
  const labelled = entry("shop/a", {}, { team: "x" });
  const { labels } = manifestOf(labelled, "edge").metadata;
  const writes = (resource: typeof a, labels: object) =>
    planOf([resource], [stored(labelled, "edge", { labels })]).writes.length;
  assertEquals(writes(labelled, { ...labels, other: "y" }), 0);
  assertEquals(writes(labelled, { ...labels, team: "y" }), 1);
  assertEquals(writes(labelled, {}), 1, "the annotation still names the owner");
  assertEquals(writes(a, labels!), 1, "the label was removed from the service");
});

Deno.test("kubernetes plan: a resource cannot choose its owner", () => {
  const forged = entry("shop/a", {}, { "pinnace/owner": "other" });
  assertEquals(stored(forged).owner, "edge");
});

Deno.test("kubernetes plan: leaves the objects of others alone", () => {
  for (const live of [stored(a, "other"), handMade(a)]) {
    assertEquals(summary(planOf([a, entry("shop/b")], [live])), {
      writes: ["shop/b"],
      problems: ["error kubernetes/name-conflict"],
    });
    assertEquals(summary(planOf([], [live])), {});
  }
});

Deno.test("kubernetes plan: does not suggest taking over a shared entry", () => {
  const workloadSelector = { labels: { [SELECTOR_KEY]: "shared-0123" } };
  const live = stored(
    entry("shop/a", { hosts: ["new.example.com"], endpoints: [], workloadSelector }),
    "other",
  );
  const [{ hint }] = planOf([a], [live]).problems;
  assertMatch(
    hint,
    /join it with the hosts new.example.com through replicas that merge endpoints$/,
  );
});

Deno.test("kubernetes plan: does not delete a copy that has the owner's labels", () => {
  const copy = stored(a, "edge", { managedFields: [{ manager: "kubectl" }] });
  const { orphans, problems } = planOf([], [copy]);
  assertEquals([orphans, problems.map(({ rule }) => rule)], [[], ["kubernetes/unmanaged-copy"]]);
  assertEquals(summary(planOf([a], [copy])), { writes: ["shop/a"] });
});

Deno.test("kubernetes plan: deletes nothing of a kind that was not delivered", () => {
  assertEquals(summary(planOf([], [stored(a)], { desired: new Map() })), {});
});

Deno.test("kubernetes plan: accepts the spec that a mutating webhook made", () => {
  const live = { ...stored(a), digest: "mutated" };
  assertEquals(summary(planOf([a], [live])), { writes: ["shop/a"] });
  assertEquals(summary(planOf([a], [live], { storedAs: new WeakMap([[a, live]]) })), {
    problems: ["warning kubernetes/mutated"],
  });
});

Deno.test("kubernetes plan: a host stays with the object that has it", () => {
  const rival = entry("lab/b", { hosts: ["A.example.org"] });
  const refused = { problems: ["error kubernetes/host-conflict"] };
  assertEquals(summary(planOf([a], [stored(rival, "other")], anywhere)), refused);
  const before = stored(entry("shop/a", { hosts: ["before.example.org"] }));
  assertEquals(summary(planOf([a], [before, stored(rival, "other")], anywhere)), refused);
  assertEquals(summary(planOf([a], [handMade(rival)], anywhere)), { writes: ["shop/a"] });
  const neighbour = handMade(entry("shop/b", { hosts: ["a.example.org"] }));
  assertEquals(summary(planOf([a], [neighbour], anywhere)), refused);
  assertEquals(summary(planOf([a], [neighbour])), {
    writes: ["shop/a"],
    problems: ["warning kubernetes/host-conflict"],
  });
});

Deno.test("kubernetes plan: exactly one of two simultaneous creates of a host is undone", () => {
  const b = entry("lab/b", { hosts: ["a.example.org"] });
  const displaced = (metadata: object) => {
    const live = [stored(a), stored(b, "other", metadata)];
    const plans = [planOf([a], live, anywhere), planOf([b], live, { ...anywhere, owner: "other" })];
    return plans.flatMap(({ displaced }) => names(displaced));
  };
  assertEquals(displaced({}).length, 1);
  assertEquals(displaced({ creationTimestamp: "2026-01-01T00:00:01Z" }), ["lab/b"]);
  assertEquals(displaced({ generation: 2 }), [], "an edit by hand must not delete the other");
});

Deno.test("kubernetes plan: a source that is limited to its namespace yields a host", () => {
  const b = entry("lab/b", { hosts: ["a.example.org"] });
  const mayWrite = (owner: string, namespace: string) => owner === "edge" || namespace === "lab";
  const problems = ["warning kubernetes/host-conflict"];
  assertEquals(summary(planOf([a], [stored(b, "lab")], { mayWrite })), {
    writes: ["shop/a"],
    problems,
  });
  const both = [stored(a), stored(b, "lab", { creationTimestamp: "2020-01-01T00:00:00Z" })];
  assertEquals(summary(planOf([a], both, { mayWrite })), { problems });
  assertEquals(names(planOf([b], both, { mayWrite, owner: "lab" }).displaced), ["lab/b"]);
});

Deno.test("kubernetes plan: warns of a host that a Service has", () => {
  const service = { ...handMade(entry("web/orders")), kind: "Service", hosts: [] };
  const rules = (host: string) =>
    planOf([entry("shop/a", { hosts: [host] })], [service]).problems.map(({ rule }) => rule);
  assertEquals(rules("orders.web.svc.cluster.local"), ["kubernetes/service-host"]);
  assertEquals(rules("orders.shop.svc.cluster.local"), []);
  assertEquals(rules("orders.web.svc.example.org"), []);
});

Deno.test("kubernetes owner: any name gives a valid and distinct label and Lease name", () => {
  const owners = [
    "edge",
    "Edge",
    "spiffe://example.org/edge/fra",
    "2001:db8::1",
    "//",
    "x".repeat(253),
  ];
  for (const owner of owners) {
    assertMatch(ownerLabel(owner), /^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/);
    assertMatch(`pinnace-${ownerSlug(owner)}`, /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/);
  }
  assert(new Set(owners.map(ownerSlug)).size === owners.length);
  assertNotEquals(ownerLabel("jwt:a"), ownerLabel("jwt/a"));
});

Deno.test("kubernetes owner: the label of a name never changes, because clusters store it", () => {
  assertEquals([ownerLabel("e2"), ownerSlug("e2")], ["e2", "e2-810d2e08c27ff5d9"]);
});
