import { assertEquals, fail } from "@std/assert";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";
import { PlacementIndex } from "../../../../lib/kubernetes/sink/judge/placement_index.ts";
import type { PlanInput } from "../../../../lib/kubernetes/sink/plan/plan.ts";
import { withSafeGroups } from "../../../../lib/kubernetes/sink/judge/safe_groups.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { objectsOf } from "../../../core/safety/stages/releases.ts";
import { desiredOf, entries, entry, indexOf, names, stored } from "../objects.ts";

Deno.test("safe groups: a tunnelled entry loses its localities only in its form as DNS", () => {
  const endpoints = [{ address: "10.0.0.5", locality: "eu" }];
  const { resource } = objectsOf({ endpoints: {}, entry: { endpoints } })[0]!;
  const asSent = {
    owner: "fra",
    desired: new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, [resource])]]),
    resolvedAtSite: new Set([resource.name]),
    objects: new ObjectIndex(),
    clusterDomain: "svc.cluster.local",
  } as unknown as PlanInput;
  const grantsOf = () => ({ namespaces: ["shop"], confined: true });
  const options = { grantsOf, merges: true, isJudged: false, index: new PlacementIndex() };
  const { input, notes } = withSafeGroups(asSent, options);
  assertEquals(input.desired.get("ServiceEntry")!.get(resource.name), resource);
  assertEquals(notes, []);
  const { spec } = renderResource(input.dnsForms!.get(resource.name)!);
  assertEquals([spec.resolution, spec.endpoints], ["DNS", [{ address: "10.0.0.5" }]]);
});

Deno.test("safe groups: an edit lists neither all entries nor all objects of their owner", () => {
  const placed = { resolution: "DNS", endpoints: [{ address: "a.example.net", locality: "eu" }] };
  const others = entries(50);
  const objects = indexOf(others.map((one) => stored(one)));
  objects.ownedBy = () => fail("all objects of the owner were listed");
  const grantsOf = () => ({ namespaces: ["shop"], confined: true });
  const options = { grantsOf, merges: false, isJudged: false, index: new PlacementIndex() };
  const noted = (desired: PlanInput["desired"]): string[] => {
    const input = { owner: "edge", desired, objects, clusterDomain: "svc.cluster.local" };
    return names(withSafeGroups(input as PlanInput, options).notes);
  };
  const before = desiredOf([...others, entry("shop/dns", placed)]).get("ServiceEntry")!;
  assertEquals(noted(new Map([["ServiceEntry", before]])), ["shop/dns"]);
  const after = before.patch([entry("shop/s7", placed)], []);
  after[Symbol.iterator] = () => fail("all desired entries were listed");
  assertEquals(noted(new Map([["ServiceEntry", after]])), ["shop/dns", "shop/s7"]);
});
