/** What `pinnace fleet --files` must show on both kinds of receiver. Each case has its own site. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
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
  const cases = [
    commentAndRestart,
    refusedFile,
    blockedObject,
    holdAndPin,
    unhealthyBackends,
    settingForRestart,
  ];
  const results = await Promise.allSettled(cases.map((run) => run(bench)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
  const table = await bench.checkout.confirmed();
  assertMatch(table, /^SITE +VERSION +STATE +FILES\n(\w+ +[\d.]+ +(ok|error) +current\n){6}$/);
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
  const edge = await checkout.addSite("bcn", { sinks: [sink] });
  const included = dump({ services: [serviceIn(namespace, "bcn")] });
  await edge.writeFile("till.yaml", included);
  await edge.write({ include: ["till.yaml"] });
  checkout.write("bcn/pinnace.yaml", checkout.copy("bcn", edge).replaceAll("\n", "\r\n"));
  checkout.write("bcn/till.yaml", included.replaceAll("\n", "\r\n"));
  await checkout.confirmed("bcn");

  checkout.write("bcn/till.yaml", `# reviewed\n${included}`);
  await checkout.lacks("bcn", "differ", /other files/);
  await edge.writeFile("till.yaml", `# reviewed\n${included}`);
  await checkout.confirmed("bcn");

  await edge.stop();
  await checkout.passes("bcn", "offline");
  checkout.write("bcn/till.yaml", `# merged meanwhile\n${included}`);
  await checkout.lacks("bcn", "not known", /not connected/);
  await edge.writeFile("till.yaml", `# edited by hand\n${included}`);
  await edge.start();
  await checkout.lacks("bcn", "differ", /other files/);

  checkout.write("bcn/till.yaml", `# edited by hand\n${included}`);
  await checkout.confirmed("bcn");
  await edge.stop();
  await checkout.passes("bcn", "offline");
  await edge.start();
  await checkout.passes("bcn", "connected");
}

async function refusedFile({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = [serviceIn(namespace, "cph")];
  const edge = await checkout.addSite("cph", { sinks: [sink], services });
  await checkout.confirmed("cph");
  await edge.write({ services: [serviceIn(namespace, "cph", { ports: ["eighty"] })] });
  // The folder still has the last good file, which the edge keeps serving.
  await checkout.loses("cph", "differ", /refuses its files/);
  checkout.copy("cph", edge);
  await checkout.lacks("cph", "differ", /refuses its files/);
  await edge.write({ services });
  checkout.copy("cph", edge);
  await checkout.confirmed("cph");
}

async function settingForRestart({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = [serviceIn(namespace, "krk")];
  const edge = await checkout.addSite("krk", { sinks: [sink], services });
  const wait = () => checkout.fleet("krk", "--wait", "--timeout", "90s", "-o", "json");
  await checkout.confirmed("krk");
  await edge.write({ limits: { streams: 999 } });
  checkout.copy("krk", edge);
  const loaded = await wait();
  assertEquals(loaded.code, 0, loaded.stderr);
  assertMatch(loaded.stderr, /^warning: .*not in effect:\n {2}krk: restart the edge .* `limits`$/m);
  const files = { state: "current", isConfirmed: true };
  assertEquals(JSON.parse(loaded.stdout).files, { ...files, needsRestart: ["limits"] });

  await edge.stop();
  await checkout.passes("krk", "offline");
  await edge.start();
  await checkout.passes("krk", "connected");
  const restarted = await wait();
  assertEquals(JSON.parse(restarted.stdout).files, files);
  assertNotMatch(restarted.stderr, /restart/);
}

async function blockedObject({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = [serviceIn(namespace, "dub")];
  const edge = await checkout.addSite("dub", { sinks: [sink], services });
  await checkout.confirmed("dub");
  await edge.write({ services: [...services, serviceIn("forbidden", "dub")] });
  checkout.copy("dub", edge);
  await checkout.lacks("dub", "current", /blocks or holds/);
  const { code, stderr } = await checkout.fleet("dub", "--wait", "--timeout", "1s");
  assertEquals(code, 1);
  assertMatch(stderr, /^error: .* 1 site .* after 1 ?s:\n {2}dub: the receiver blocks/m);
  await edge.stop();
  await checkout.lacks("dub", "not known", /not connected, and has not confirmed/);
  await edge.start();
  await edge.write({ services });
  checkout.copy("dub", edge);
  await checkout.confirmed("dub");
}

async function holdAndPin({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const services = Array.from({ length: 24 }, (_, at) => serviceIn(namespace, `edi${at}`));
  const edge = await checkout.addSite("edi", { sinks: [sink], services });
  await checkout.confirmed("edi");
  const { snapshot } = await edge.status();
  await runSnapshots(edge, "pin", snapshot!.id);
  await checkout.loses("edi", "current", /the site serves a pinned snapshot/);
  await edge.write({ services: services.slice(0, 1) });
  checkout.copy("edi", edge);
  await edge.held();
  await runSnapshots(edge, "unpin");
  await checkout.lacks("edi", "current", /the site holds a removal/);
  // Without the edge's guard, the receiver's own holds the removal.
  await edge.write({ push: { guard: 1 } });
  checkout.copy("edi", edge);
  await checkout.lacks("edi", "current", /the receiver blocks or holds/);
  await edge.write({ services });
  checkout.copy("edi", edge);
  await checkout.confirmed("edi");
}

async function unhealthyBackends({ checkout, sink, namespace }: RolloutBench): Promise<void> {
  const dead = {
    ports: [`80:${freePort()}/HTTP`],
    endpoints: ["127.0.0.1"],
    healthCheck: { tcp: true, interval: "1s" },
  };
  const services = [serviceIn(namespace, "gva", dead)];
  const edge = await checkout.addSite("gva", { sinks: [sink], services });
  await checkout.confirmed("gva");
  const endpoints = ["127.0.0.1", "127.0.0.2"];
  await edge.write({ services: [serviceIn(namespace, "gva", { ...dead, endpoints })] });
  checkout.copy("gva", edge);
  await checkout.confirmed("gva");
}
