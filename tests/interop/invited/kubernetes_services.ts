/**
 * A site whose objects have the host of a Kubernetes Service, at the chart's replicas.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { paste } from "../../app/cli/admin/pasting.ts";
import { succeeds } from "../enrolment/bench.ts";
import { binary } from "../lib/binaries.ts";
import { step } from "../lib/installs.ts";
import { until } from "../lib/wait.ts";
import type { Receiver } from "./receivers.ts";
import { Site } from "./site.ts";

const RULES = ["VirtualService", "DestinationRule"];

export const KUBERNETES_SERVICES = {
  "the printed grant lets a site write rules for a Kubernetes Service": followGrantForRules,
  "the fleet names a Kubernetes Service that has a granted host": showGrantedClash,
};

async function followGrantForRules(receiver: Receiver): Promise<void> {
  const host = "stock.shop.svc.cluster.local";
  await kubectl(receiver, "create", "service", "clusterip", "stock", "--tcp=80");
  await using site = await Site.start(receiver, "rules");
  const specs = [
    { hosts: [host], http: [{ timeout: "5s", route: [{ destination: { host } }] }] },
    { host, trafficPolicy: { loadBalancer: { simple: "RANDOM" } } },
  ];
  const manifests = RULES.map((kind, at) => {
    const metadata = { name: "stock", namespace: "shop" };
    const manifest = { apiVersion: "networking.istio.io/v1", kind, metadata, spec: specs[at] };
    return `---\n${JSON.stringify(manifest)}\n`;
  });
  await receiver.bench.edit(site.file, /\n$/, `\n${manifests.join("")}`);
  const written = async (): Promise<unknown[]> => {
    const all = await Promise.all(RULES.map((kind) => receiver.list(kind)));
    return all.flat().filter(({ metadata }) => metadata.name === "stock").map(({ spec }) => spec);
  };

  const refusal = await fleetShows(site, /Kubernetes Service shop\/stock.*\n.*pinnace grant/);
  assertEquals(await written(), []);
  const { code, stderr } = await paste(refusal);
  assertEquals(code, 0, stderr);
  await until("the cluster has both rules", async () => {
    assertEquals(await written(), specs);
    return true;
  });
  await site.command("status", "--wait");
  await fleetShows(site, /^State: +ok$/m);

  // Other cases count the rules in the cluster.
  await site.manage("revoke", "--remove", "--wait");
  await until("the rules are gone", async () => (await written()).length === 0);
}

async function showGrantedClash(receiver: Receiver): Promise<void> {
  await using site = await Site.start(receiver, "twin", "--host", "twin-a.shop.svc.cluster.local");
  await site.publish({ "shop/a": "10.200.0.1" });
  await kubectl(receiver, "create", "service", "clusterip", "twin-a", "--tcp=80");
  const clash = /ServiceEntry shop\/twin-a: .* the Kubernetes Service shop\/twin-a/;
  assertNotMatch(await fleetShows(site, clash), /pinnace grant/);
  assertMatch(await succeeds("fleet", ...receiver.bench.receiver), clash);
  await site.shows(
    /Kubernetes Service shop\/twin-a.*kubernetes\/service-host|kubernetes\/service-host.*Kubernetes Service/,
  );

  await kubectl(receiver, "delete", "service", "twin-a");
  await until("the warning ends", async () => !clash.test(await site.manage("fleet")));
}

function fleetShows(site: Site, pattern: RegExp): Promise<string> {
  return until(`the fleet shows ${pattern}`, async () => {
    const text = await site.manage("fleet");
    assertMatch(text, pattern);
    return text;
  });
}

function kubectl({ bench }: Receiver, ...args: string[]): Promise<string> {
  return step(bench.root.path, binary("kubectl"), [...bench.receiver, "-n", "shop", ...args]);
}
