// timing: light
/** Tests that a cluster that Envoy keeps warming does not harm an edit of another service. */
import { assertEquals } from "@std/assert";
import { createSocket } from "node:dgram";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { bootstrapFor, type JsonObject } from "./lib/envoy_bootstrap.ts";
import { Fleet } from "./lib/fleet.ts";
import { Load, respondingUpstreams } from "./lib/load.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { type Mode, MODES, through } from "./lib/served_envoy.ts";

/** A DNS server that keeps its queries until `answer` is called. It then knows no name. */
class SlowDns implements Disposable {
  readonly #socket = createSocket("udp4");
  #held: (() => void)[] | undefined = [];

  /** Returns the part of a bootstrap that makes Envoy ask this server. */
  async listen(): Promise<JsonObject> {
    this.#socket.on("message", (query, { port, address }) => {
      const nameError = Uint8Array.of(...query.subarray(0, 2), 0x81, 0x83, ...query.subarray(4));
      const reply = () => this.#socket.send(nameError, port, address);
      if (this.#held === undefined) reply();
      else this.#held.push(reply);
    });
    await new Promise<void>((resolve) => this.#socket.bind(0, "127.0.0.1", resolve));
    const socket_address = { address: "127.0.0.1", port_value: this.#socket.address().port };
    const typed_config = {
      "@type":
        "type.googleapis.com/envoy.extensions.network.dns_resolver.cares.v3.CaresDnsResolverConfig",
      resolvers: [{ socket_address }],
    };
    return { typed_dns_resolver_config: { name: "cares", typed_config } };
  }

  answer(): void {
    for (const reply of this.#held ?? []) reply();
    this.#held = undefined;
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }
}

async function switchWhileWarming(mode: Mode): Promise<void> {
  await using fleet = new Fleet(["v1", "v2"]);
  const port = freePort();
  const ports = [`${port}:${fleet.port}/HTTP`];
  const endpoints = ["v1", "v2"].map((version) => (
    { address: fleet.address(version), labels: { version } }
  ));
  const config = (version: string, ...others: JsonObject[]) => ({
    services: [{ name: "orders", ports, endpoints, split: { [version]: 100 } }, ...others],
  });
  const report = { name: "report", ports, endpoints: ["report.example"] };
  using dns = new SlowDns();
  await using pinnace = await Pinnace.start(config("v1"));
  const bootstrap = bootstrapFor({ ads: pinnace.address, delta: mode === "delta" });
  await using envoy = await Envoy.run({ ...bootstrap, ...await dns.listen() });
  const target = through(port, "orders");
  const reaches = (version: string) =>
    envoy.process.expect(`${mode}: ${version} responds`, async () => {
      return await respondingUpstreams(target) === version;
    });
  await reaches("v1");
  await using load = new Load(target, { rate: 50 });

  await pinnace.write(config("v1", report));
  await envoy.process.expect(`${mode}: a cluster is warming`, async () => {
    return (await envoy.stats("warming_clusters")).values().some((count) => count > 0);
  });
  await pinnace.write(config("v2", report));
  await pinnace.process.expect(`${mode}: the transition has timed out`, async () => {
    return (await pinnace.metrics()).sum("pinnace_transitions_overdue_total") > 0;
  }, { deadline: 30_000 });
  assertEquals(await respondingUpstreams(target), "v1");
  dns.answer();
  await reaches("v2");
  assertEquals(Object.fromEntries((await load.stop()).failures), {}, mode);
}

// Each mode waits 10 s for the timeout, so they run together.
interopTest(
  "envoy: an unanswered DNS name fails no request to another service",
  [ENVOY],
  async () => {
    const results = await Promise.allSettled(MODES.map(switchWhileWarming));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  },
);
