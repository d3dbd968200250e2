/** A policy that cannot take over as its site has sent it must still lose the last owner's callers. */
import { assert, assertEquals } from "@std/assert";
import { formatOffers, parseOffers } from "../../../lib/kubernetes/replica/lease_offers.ts";
import { ANNOTATIONS } from "../../../lib/kubernetes/replica/lease_rules.ts";
import { MAX_POLICIES_LENGTH } from "../../../lib/kubernetes/replica/lease_policies.ts";
import { describe } from "../../comparison/policies/checks.ts";
import { PolicyWorld } from "../../comparison/policies/run_case.ts";

const save = (site, ...from) => ({
  do: "save",
  site,
  policies: from.length === 0 ? {} : { "shop/callers": { from } },
});
const AWAY = { do: "disconnect", site: "b" };
const CLOSED = ["shop/callers of b for all: closed"];
const OPEN = ["shop/callers of b for all: kiosks"];

async function servedAfter(world, event) {
  return (await world.perform(event)).served.map(describe);
}

async function leaseOfHeir({ cluster }) {
  const leases = await cluster.list("leases");
  return leases.find(({ metadata }) => metadata.labels?.["pinnace/owner"] === "b");
}

Deno.test("policy takeover: rules that the cluster rejects are left out until it takes them", async () => {
  await using world = await PolicyWorld.after("replica", [
    save("a", "tills"),
    save("b", "kiosks"),
    AWAY,
  ]);
  world.receiver.deniedText = "kiosks";
  assertEquals(await servedAfter(world, save("a")), CLOSED);
  assertEquals(world.streams.get("a").blocks.size, 0);
  const { findings } = JSON.parse(await world.receiver.process.admin("GET", "/api/v1/status"));
  assertEquals(
    findings.filter(({ rule }) => rule === "kubernetes/rejected").map(({ subject }) => subject),
    ["shop/callers"],
  );

  world.receiver.deniedText = undefined;
  await world.time.sleep(11_000);
  assertEquals((await world.rest()).served.map(describe), OPEN);
});

Deno.test("policy takeover: a Lease with only hashes gets a closed policy until its site returns", async () => {
  await using world = await PolicyWorld.after("replica", [
    save("a", "tills"),
    save("b", "kiosks"),
    AWAY,
  ]);
  // Release 0.9.0 writes the annotation without its fourth word.
  const { metadata: { name, namespace, annotations } } = await leaseOfHeir(world);
  const hashes = annotations[ANNOTATIONS.offers].split(" ").slice(0, 3).join(" ");
  await world.cluster.send({
    method: "PATCH",
    path: `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}`,
    headers: { "content-type": "application/merge-patch+json" },
    json: JSON.stringify({ metadata: { annotations: { [ANNOTATIONS.offers]: hashes } } }),
  });
  assertEquals(await servedAfter(world, save("a")), CLOSED);
  assertEquals(await servedAfter(world, save("b", "kiosks")), OPEN);
});

Deno.test("policy takeover: a policy that is too large for the Lease is closed until its site returns", async () => {
  const many = Array.from({ length: MAX_POLICIES_LENGTH / 10 }, (_, at) => `tills-${1000 + at}`);
  await using world = await PolicyWorld.after("replica", [
    save("a", "tills"),
    save("b", ...many),
    AWAY,
  ]);
  const { metadata } = await leaseOfHeir(world);
  assert(metadata.annotations[ANNOTATIONS.offers].length < 100);
  assertEquals(await servedAfter(world, save("a")), CLOSED);
  assertEquals((await world.perform(save("b", ...many))).served[0].from, many);
});

Deno.test("policy takeover: a Lease with a damaged policy has none", async () => {
  await using world = await PolicyWorld.after("replica", [save("a", "tills"), save("b", "kiosks")]);
  const { metadata, spec: { leaseTransitions: term } } = await leaseOfHeir(world);
  const text = metadata.annotations[ANNOTATIONS.offers];
  const offers = parseOffers(text, term);
  assertEquals(offers.policies.map(({ name }) => name), ["shop/callers"]);
  assertEquals(formatOffers(term, offers), text);
  for (
    const damage of [
      "x",
      "Gateway:a/b:1:AAAA",
      "AuthorizationPolicy:a/b:1:A",
      "AuthorizationPolicy:a/b:1:____",
    ]
  ) {
    assertEquals(parseOffers(`${text},${damage}`, term), { ...offers, policies: [] });
  }
});
