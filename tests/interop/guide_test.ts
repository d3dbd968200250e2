// timing: none
/** Follows the pages on receivers, sites and security, with their own host names and ports. */
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";

/** The addresses are not loopback, so they work only if the receiver's ports are open. */
const HOSTS = { "receiver.example.org": "192.0.2.1", "receiver.istio-system": "192.0.2.2" };

Deno.test("README: the first example works when it is pasted", () => {
  return runInOwnNetwork(new URL("lib/readme_steps.ts", import.meta.url), {});
});

interopTest(
  "receiver guide: five commands connect an edge, a receiver and istiod over TLS",
  ["istiod"],
  () => runInOwnNetwork(new URL("lib/guide_steps.ts", import.meta.url), HOSTS),
);

interopTest("sites guide: after each task, a sidecar reaches the sites", ["istiod", ENVOY], () => {
  const hosts = { ...HOSTS, "proxy.example.org": "192.0.2.5", till: "192.168.1.10" };
  return runInOwnNetwork(new URL("lib/sites_guide_steps.ts", import.meta.url), hosts);
});
