/** What `pinnace fleet --files` must show on both kinds of receiver. Each case has its own site. */
import { assertEquals, assertMatch } from "@std/assert";
import { dump } from "js-yaml";
import type { Config, Instance } from "../../../interop/kubernetes/instance.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { pinnace } from "../command.ts";
import type { Checkout } from "./checkout.ts";

export interface RolloutBench {
  readonly checkout: Checkout;
  /** The entry of `sinks` that dials the receiver. */
  readonly sink: Config;
  /** The only namespace that the receiver grants. */
  readonly namespace: string;
}

export async function runRolloutCases(bench: RolloutBench): Promise<void> {
  const cases = [commentAndRestart, refusedFile, blockedObject, holdAndPin, unhealthyBackends];
  const results = await Promise.allSettled(cases.map((run) => run(bench)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
  const table = await bench.checkout.confirmed();
  assertMatch(table, /^SITE +VERSION +STATE +FILES\n(\w+ +[\d.]+ +(ok|error) +current\n){5}$/);
}

export function serviceIn(namespace: string, name: string, more: Config = {}): Config {
  const hosts = [`${name}.${namespace}.example.com`];
  return { name, namespace, hosts, ports: ["80/HTTP"], endpoints: ["10.0.0.1"], ...more };
}

export async function runSnapshots({ running }: Instance, ...args: string[]): Promise<void> {
  const flags = ["--admin", running.admin, "--store", running.store];
  const { code, stderr } = await pinnace("snapshots", ...args, ...flags);
  assertEquals(code, 0, stderr);
}

async function commentAndRestart({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const edge = await checkout.addSite("ams", { sinks: [sink] });
  const included = dump({ services: [serviceIn(namespace, "ams")] });
  await edge.writeFile("till.yaml", included);
  await edge.write({ include: ["till.yaml"] });
  checkout.write("ams/pinnace.yaml", checkout.copy("ams", edge).replaceAll("\n", "\r\n"));
  checkout.write("ams/till.yaml", included.replaceAll("\n", "\r\n"));
  await checkout.confirmed("ams");

  checkout.write("ams/till.yaml", `# reviewed\n${included}`);
  await checkout.lacks("ams", "differ", /other files/);
  await edge.writeFile("till.yaml", `# reviewed\n${included}`);
  await checkout.confirmed("ams");

  await edge.stop();
  await checkout.loses("ams", "not known", /not connected/);
  await edge.writeFile("till.yaml", `# edited by hand\n${included}`);
  await edge.start();
  await checkout.lacks("ams", "differ", /other files/);

  checkout.write("ams/till.yaml", `# edited by hand\n${included}`);
  await checkout.confirmed("ams");
  await edge.stop();
  await checkout.loses("ams", "not known", /not connected/);
  await edge.start();
  await checkout.confirmed("ams");
}

async function refusedFile({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = [serviceIn(namespace, "ber")];
  const edge = await checkout.addSite("ber", { sinks: [sink], services });
  await checkout.confirmed("ber");
  await edge.write({ services: [serviceIn(namespace, "ber", { ports: ["eighty"] })] });
  // The folder still has the last good file, which the edge keeps serving.
  await checkout.loses("ber", "differ", /refuses its files/);
  checkout.copy("ber", edge);
  await checkout.lacks("ber", "differ", /refuses its files/);
  await edge.write({ services });
  checkout.copy("ber", edge);
  await checkout.confirmed("ber");
}

async function blockedObject({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = [serviceIn(namespace, "fra")];
  const edge = await checkout.addSite("fra", { sinks: [sink], services });
  await checkout.confirmed("fra");
  await edge.write({ services: [...services, serviceIn("forbidden", "fra")] });
  checkout.copy("fra", edge);
  await checkout.lacks("fra", "current", /blocks or holds/);
  const { code, stderr } = await checkout.fleet("fra", "--wait", "--timeout", "1s");
  assertEquals(code, 1);
  assertMatch(stderr, /^error: .* 1 site .* after 1 ?s:\n {2}fra: the receiver blocks/m);
  await edge.write({ services });
  checkout.copy("fra", edge);
  await checkout.confirmed("fra");
}

async function holdAndPin({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = Array.from({ length: 24 }, (_, at) => serviceIn(namespace, `lis${at}`));
  const edge = await checkout.addSite("lis", { sinks: [sink], services });
  await checkout.confirmed("lis");
  const { snapshot } = await edge.status();
  await runSnapshots(edge, "pin", snapshot!.id);
  await checkout.loses("lis", "current", /the site serves a pinned snapshot/);
  await edge.write({ services: services.slice(0, 1) });
  checkout.copy("lis", edge);
  await edge.held();
  await runSnapshots(edge, "unpin");
  await checkout.lacks("lis", "current", /the site holds a removal/);
  // Without the edge's guard, the receiver's own holds the removal.
  await edge.write({ push: { guard: 1 } });
  checkout.copy("lis", edge);
  await checkout.lacks("lis", "current", /the receiver blocks or holds/);
  await edge.write({ services });
  checkout.copy("lis", edge);
  await checkout.confirmed("lis");
}

async function unhealthyBackends({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const dead = {
    ports: [`80:${freePort()}/HTTP`],
    endpoints: ["127.0.0.1"],
    healthCheck: { tcp: true, interval: "1s" },
  };
  const services = [serviceIn(namespace, "osl", dead)];
  const edge = await checkout.addSite("osl", { sinks: [sink], services });
  await checkout.confirmed("osl");
  const endpoints = ["127.0.0.1", "127.0.0.2"];
  await edge.write({ services: [serviceIn(namespace, "osl", { ...dead, endpoints })] });
  checkout.copy("osl", edge);
  await checkout.confirmed("osl");
}
