import { assertEquals } from "@std/assert";
import { SourceRivals } from "../../../lib/kubernetes/replica/sharing/rivals.ts";
import type { LiveObject } from "../../../lib/kubernetes/sink/live/objects.ts";
import { plan, type PlanInput } from "../../../lib/kubernetes/sink/plan/plan.ts";
import { desiredOf, entry, handMade, indexOf, names, stored } from "../sink/objects.ts";

const OWN = entry("shop/a");

function route(name: string, host: string): LiveObject {
  const spec = JSON.stringify({ hosts: [host] });
  return { ...stored(entry(name)), kind: "VirtualService", hosts: [], spec };
}

/** Returns what the source of {@link OWN}, which may write only to `shop`, must delete. */
function displacedBeside(...live: LiveObject[]): string[] {
  const routes = [route("shop/to-a", "a.example.org"), route("shop/to-b", "b.example.org")];
  const input: PlanInput = {
    owner: "edge",
    desired: desiredOf([OWN]),
    objects: indexOf([...live, ...routes]),
    isWatched: () => true,
    storedAs: new WeakMap(),
    clusterDomain: "svc.cluster.local",
    mayWrite: (owner, namespace) => owner !== "edge" || namespace === "shop",
  };
  const sites = { hasOffers: false, siteFacts: () => undefined, sitesOffering: () => [] };
  const rivals = new SourceRivals({
    sites,
    followed: sites,
    recorded: () => undefined,
    mayHave: () => true,
  });
  return names(
    rivals.settle(plan(input), { ...input, problemOf: () => undefined }, undefined).displaced,
  );
}

Deno.test("rivals: a source that yields a host loses its routes for that host only", () => {
  assertEquals(displacedBeside(stored(OWN), stored(entry("hq/a"), "hq")), ["shop/a", "shop/to-a"]);
});

Deno.test("rivals: an unmanaged entry takes the rules of a host only if it differs", () => {
  assertEquals(displacedBeside(handMade(entry("shop/a", { exportTo: ["."] }))), ["shop/to-a"]);
  assertEquals(displacedBeside(handMade(OWN)), []);
});

Deno.test("rivals: an entry that loses only its name loses no route", () => {
  assertEquals(displacedBeside(stored(entry("shop/a", { hosts: ["b.example.org"] }), "hq")), []);
});
