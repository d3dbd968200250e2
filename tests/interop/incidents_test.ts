// timing: heavy
/** Follows docs/incidents.md and docs/operations.md with their own names, addresses and ports. */
import { assert, assertNotEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { CONSUL } from "./lib/consul.ts";
import { ENVOY } from "./lib/envoy.ts";
import { section } from "./lib/guide.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { RULES_FILE } from "./lib/monitoring.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS } from "./recipes/machine.ts";

interopTest(
  "incidents: each gives the answers that the page quotes, and its remedy ends it",
  ["istiod", ENVOY, CONSUL, ...KUBE_PEERS],
  () => runInOwnNetwork(new URL("incidents/incident_steps.ts", import.meta.url), HOSTS),
);

Deno.test("incidents: the examples of docs/operations.md work as printed", () => {
  return runInOwnNetwork(new URL("incidents/operation_steps.ts", import.meta.url), HOSTS);
});

Deno.test("incidents: the page has every section that an alert names", async () => {
  const rules = await Deno.readTextFile(RULES_FILE);
  const titles = [...rules.matchAll(/"([^"]+)" in docs\/incidents\.md/g)].map(([, title]) =>
    title!
  );
  assertNotEquals(titles, []);
  for (const title of titles) assert(await section("incidents.md", title));
});
