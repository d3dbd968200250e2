import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import { type LiveObject, summarizeLive } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { firstPhase } from "../../../../lib/kubernetes/sink/order/phases.ts";
import { AUTHORIZATION_POLICY } from "../../../../lib/base/model/kind.ts";
import { PolicyUnions } from "../../../../lib/kubernetes/sink/order/policy_order.ts";
import {
  deleteStep,
  type WriteStep,
  writeStep,
} from "../../../../lib/kubernetes/sink/plan/step.ts";
import { entry, names, planOf, stored } from "../objects.ts";

Deno.test("phases: an entry gives up a host only after another has taken it over", () => {
  const firstWrites = (...wanted: Resource[]) => {
    const { writes } = planOf(wanted, [stored(entry("shop/a")), stored(entry("shop/b"))]);
    return names(firstPhase(writes.map((one) => writeStep(one, false))));
  };
  const hosting = (name: string, host: string) => entry(name, { hosts: [`${host}.example.org`] });
  assertEquals(firstWrites(hosting("shop/a", "x"), hosting("shop/new", "a")), ["shop/new"]);
  assertEquals(firstWrites(hosting("shop/a", "x"), entry("shop/new")), ["shop/a", "shop/new"]);
  assertEquals(firstWrites(hosting("shop/a", "b"), hosting("shop/b", "a")), ["shop/a", "shop/b"]);
});

Deno.test("phases: rules come first, then entries, then routes", () => {
  const creation = (kind: string): WriteStep => (
    { kind, name: kind, verb: "create", target: "", live: undefined }
  );
  const steps = ["VirtualService", "ServiceEntry", "DestinationRule"].map(creation);
  assertEquals(names(firstPhase(steps)), ["DestinationRule"]);
  assertEquals(names(firstPhase(steps.slice(0, 2))), ["ServiceEntry"]);

  const live = [stored(entry("shop/a"))];
  const beside = (spec: object): string[] => {
    const { writes } = planOf([entry("shop/a", spec)], live);
    return names(firstPhase([...steps, writeStep(writes[0]!, false)]));
  };
  assertEquals(beside({ hosts: ["b.example.org"] }), ["DestinationRule"]);
  assertEquals(beside({ endpoints: [{ address: "192.0.2.2" }] }), ["shop/a", "DestinationRule"]);
});

Deno.test("phases: the new WorkloadEntries of an entry precede the updates of its others", () => {
  const step = (name: string, verb: WriteStep["verb"], parent: string): WriteStep => (
    { kind: "WorkloadEntry", name, verb, parent, target: "", live: undefined }
  );
  const steps = [step("a1", "update", "a"), step("a2", "create", "a"), step("b1", "update", "b")];
  assertEquals(names(firstPhase(steps)), ["b1", "a2"]);
});

const CALLERS = ["guests", "ops", "tills"];

/** The callers that each policy matches. The first letter of its name gives its action. */
type Policies = Readonly<Record<string, readonly string[] | undefined>>;

function policy(name: string, callers: readonly string[]): Resource {
  const rules = callers.map((caller) => ({ from: [{ source: { namespaces: [caller] } }] }));
  return convertManifest(
    {
      apiVersion: "security.istio.io/v1",
      kind: AUTHORIZATION_POLICY,
      metadata: { name },
      spec: { action: name.startsWith("d") ? "DENY" : "ALLOW", rules },
    },
    { namespace: "shop", domain: "svc.cluster.local" },
  ).resource!;
}

function resourcesOf(policies: Policies): Resource[] {
  return Object.entries(policies).flatMap(([name, callers]) =>
    callers ? policy(name, callers) : []
  );
}

function written(resource: Resource): [string, LiveObject] {
  const { metadata: { name }, spec } = renderResource(resource);
  const labels = { "pinnace/owner": "edge" };
  const metadata = { name, namespace: "shop", uid: name, resourceVersion: "1", labels };
  return [resource.name, summarizeLive(AUTHORIZATION_POLICY, { metadata, spec })];
}

function allowed(cluster: ReadonlyMap<string, LiveObject>): string[] {
  const { d: denials = [], a: allowances = [] } = Object.groupBy(
    cluster.values(),
    ({ name }) => name.at("shop/".length)!,
  );
  return CALLERS.filter((caller) => {
    const matches = ({ spec }: LiveObject) => spec.includes(caller);
    return !denials.some(matches) && (allowances.length === 0 || allowances.some(matches));
  });
}

Deno.test("phases: no write of a policy allows a caller that is denied before and after", async () => {
  const callers = fc.option(fc.subarray(CALLERS, { minLength: 1 }), { nil: undefined, freq: 2 });
  const policies = fc.record({ a1: callers, a2: callers, d1: callers, d2: callers });
  await fc.assert(
    fc.property(policies, policies, fc.boolean(), (before, after, isReversed) => {
      const cluster = new Map(resourcesOf(before).map(written));
      const wanted = resourcesOf(after);
      const goal = new Map(wanted.map(written));
      const permitted = [...allowed(cluster), ...allowed(goal)];
      const unions = new PolicyUnions();
      const pending = (): WriteStep[] => [
        ...wanted.filter(({ name }) => cluster.get(name)?.digest !== goal.get(name)!.digest)
          .map((resource) => ({ kind: AUTHORIZATION_POLICY, name: resource.name, resource }))
          .map((write) => writeStep({ ...write, live: cluster.get(write.name) }, false)),
        ...cluster.values().filter(({ name }) => !goal.has(name)).map(deleteStep),
      ];
      for (let phase = 0; phase < 6; phase++) {
        const batch = unions.widen(firstPhase(pending()), [pending()]);
        for (const { name, resource } of isReversed ? batch.toReversed() : batch) {
          if (resource === undefined) cluster.delete(name);
          else cluster.set(...written(resource));
          assert(allowed(cluster).every((caller) => permitted.includes(caller)), name);
        }
      }
      assertEquals(pending(), []);
    }),
    runs(2000),
  );
});
