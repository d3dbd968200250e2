// timing: none
/**
 * Checks docs/examples with Istio's validation and, where possible, with Envoy. The files are
 * served unchanged except that 192.0.2.N becomes 127.0.0.N and the ports are free ones.
 */
import { assert, assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { fileURLToPath } from "node:url";
import { readConfig } from "../../lib/app/cli/read_config.ts";
import { mcpResourceCodec } from "../../lib/base/wire/messages.ts";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { Pinnace, type ServiceConfig } from "./lib/pinnace.ts";
import { freePort, freePortsWithOffset } from "./lib/ports.ts";
import {
  assertClosedUnanswered,
  callStream,
  type Echo,
  HttpUpstream,
  type KeyPair,
  StreamUpstream,
} from "./lib/upstreams.ts";
import { ask, type ProxyRequest } from "./lib/viewed_envoy.ts";
import { askIstio, VALIDATION } from "./validation/program.ts";
import { until } from "./lib/wait.ts";
import { EXAMPLE_NAMES } from "../example_names.ts";

const FOLDER = fileURLToPath(new URL("../../docs/examples/", import.meta.url));

interopTest(
  "examples: every object passes Istio's validation without warnings",
  [VALIDATION],
  async () => {
    const objects = EXAMPLE_NAMES.flatMap((name) =>
      readConfig(`${FOLDER}${name}/pinnace.yaml`).manifests
    );
    assert(objects.length >= 15, `${objects.length}`);
    const verdicts = await askIstio(objects.map(({ kind, name, resource }) => {
      const [namespace, short] = name.split("/");
      const { body } = mcpResourceCodec.decode(resource.bytes);
      return { kind, namespace, name: short, spec: body!.value.toBase64() };
    }));
    const problems = verdicts.flatMap(({ errors, warnings }, index) =>
      [...errors, ...warnings].map((text) => `${objects[index]!.name}: ${text}`)
    );
    assertEquals(problems, []);
  },
);

/** A Pinnace that serves an example, and an Envoy connected to it. */
class ServedExample implements AsyncDisposable {
  #parts = new AsyncDisposableStack();
  #port = 0;
  envoy!: Envoy;

  /** Serves the example and starts an upstream at each address in `upstreams`. */
  static async start(
    example: string,
    upstreams: Readonly<Record<string, string>>,
    { papers, change = (text) => text }: {
      readonly papers?: KeyPair;
      readonly change?: (text: string) => string;
    } = {},
  ): Promise<ServedExample> {
    const served = new ServedExample();
    try {
      await served.#start(example, upstreams, papers, change);
      return served;
    } catch (error) {
      await served[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #start(
    example: string,
    upstreams: Readonly<Record<string, string>>,
    papers: KeyPair | undefined,
    change: (text: string) => string,
  ): Promise<void> {
    const to = freePort();
    // Envoy adds one offset to all ports, and an example may have 443 besides 80.
    const [listener] = freePortsWithOffset(1, 443 - 80) as [number];
    for (const [address, name] of Object.entries(upstreams)) {
      const hostname = address.replace("192.0.2.", "127.0.0.");
      this.#parts.use(new HttpUpstream({ name, hostname, port: to }, papers));
    }
    const here = (text: string) =>
      change(text).replaceAll("192.0.2.", "127.0.0.")
        .replace(/\bhttp: (?:8080|443)\b/g, `http: ${to}`).replaceAll("80:8080", `80:${to}`);
    const read = (name: string) => here(Deno.readTextFileSync(`${FOLDER}${example}/${name}`));
    const written = load(read("pinnace.yaml")) as { readonly services?: ServiceConfig[] };
    const pinnace = this.#parts.use(
      await Pinnace.prepare({
        services: [],
        ...written,
        envoy: { portOffset: listener - 80 },
      }),
    );
    await Deno.writeTextFile(`${pinnace.folder}/istio.yaml`, read("istio.yaml"));
    await pinnace.run();
    this.envoy = this.#parts.use(await Envoy.start({ ads: pinnace.address, delta: true }));
    this.#port = listener;
  }

  /** Sends a request to Envoy. */
  ask(asked: Omit<ProxyRequest, "port">) {
    return ask({ port: this.#port, ...asked });
  }

  /** Sends `count` requests and returns how many each upstream answered. */
  async shares(asked: Omit<ProxyRequest, "port">, count: number): Promise<Record<string, number>> {
    const shares: Record<string, number> = {};
    for (let i = 0; i < count; i++) {
      const { who } = JSON.parse((await this.ask(asked)).body) as Echo;
      shares[who] = (shares[who] ?? 0) + 1;
    }
    return shares;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts[Symbol.asyncDispose]();
  }
}

interopTest("examples: weighted-routing routes by weight and by header", [ENVOY], async () => {
  await using served = await ServedExample.start("weighted-routing", {
    "192.0.2.11": "v1",
    "192.0.2.12": "v2",
  });
  const host = "orders.shop.example.com";
  const { v1 = 0, v2 = 0 } = await served.shares({ host }, 400);
  assert(v1 > 300 && v2 > 10 && v2 < 100, `${v1} to ${v2}`);
  assertEquals(await served.shares({ host, headers: { "x-version": "v2" } }, 20), { v2: 20 });
});

interopTest("examples: egress-tls verifies the server's name", [ENVOY], async () => {
  await using folder = await TempFolder.create();
  const authority = await Authority.create("example authority");
  const ca = await folder.write("ca.crt", authority.cert);
  const papers = await authority.issue({ names: "DNS:payments.example.com" });
  const others = await authority.issue({ names: "DNS:other.example.com" });
  const change = (text: string) => text.replace("/etc/ssl/certs/ca-certificates.crt", ca);
  const upstreams = { "192.0.2.21": "payments" };
  const host = "payments.example.com";
  await using right = await ServedExample.start("egress-tls", upstreams, { papers, change });
  const answer = await right.ask({ host });
  assertEquals([answer.status, (JSON.parse(answer.body) as Echo).who], [200, "payments"]);
  await using wrong = await ServedExample.start("egress-tls", upstreams, {
    papers: others,
    change,
  });
  assertEquals((await wrong.ask({ host })).status, 503);
});

interopTest("examples: wildcard-egress reaches each host by SNI", [ENVOY], async () => {
  const authority = await Authority.create("example authority");
  const papers = await authority.issue({ names: "DNS:first.localhost,DNS:second.localhost" });
  const portOffset = 2;
  const [port] = freePortsWithOffset(1, portOffset) as [number];
  await using _partner = new StreamUpstream({ name: "partner", port }, papers);
  await using pinnace = await Pinnace.prepare({
    ...load(Deno.readTextFileSync(`${FOLDER}wildcard-egress/pinnace.yaml`)) as object,
    services: [],
    envoy: { portOffset },
  });
  const text = Deno.readTextFileSync(`${FOLDER}wildcard-egress/istio.yaml`);
  // Names under localhost resolve to loopback, for the test and for Envoy.
  const here = text.replace("*.example.org", "*.localhost").replace("443", `${port}`);
  await Deno.writeTextFile(`${pinnace.folder}/istio.yaml`, here);
  await pinnace.run();
  await using _envoy = await Envoy.start({ ads: pinnace.address, delta: true });
  const call = (serverName: string) =>
    callStream({
      at: `127.0.0.1:${port + portOffset}`,
      tls: { serverName, caCerts: [authority.cert] },
    });
  assertEquals(await call("first.localhost"), "partner");
  assertEquals(await call("second.localhost"), "partner");
  await assertClosedUnanswered(() => call("first.example.com"));
});

interopTest("examples: mirroring copies every request", [ENVOY], async () => {
  await using shadow = new HttpUpstream({ name: "shadow", hostname: "127.0.0.62" });
  await using served = await ServedExample.start(
    "mirroring",
    { "192.0.2.61": "search" },
    {
      change: (text) =>
        text.replace(
          "192.0.2.62, ports: { http: 8080 }",
          `192.0.2.62, ports: { http: ${shadow.port} }`,
        ),
    },
  );
  const host = "search.shop.example.com";
  assertEquals(await served.shares({ host }, 10), { search: 10 });
  await until("the copies arrive", () => shadow.requests >= 10);
  assertEquals(shadow.requests, 10);
});

interopTest("examples: fault-injection applies only with the header", [ENVOY], async () => {
  await using served = await ServedExample.start("fault-injection", { "192.0.2.71": "billing" });
  const host = "billing.shop.example.com";
  const plain = await served.ask({ host });
  assertEquals([plain.status, await served.envoy.delaysInjected()], [200, 0]);
  assertEquals((await served.ask({ host, headers: { "x-trouble": "abort" } })).status, 503);
  const delayed = await served.ask({ host, headers: { "x-trouble": "delay" } });
  assert(delayed.status === 200 && delayed.took >= 490, `${delayed.status}, ${delayed.took} ms`);
  assertEquals(await served.envoy.delaysInjected(), 1);
});

interopTest("examples: locality-failover prefers the first locality", [ENVOY], async () => {
  const host = "ledger.shop.example.com";
  await using both = await ServedExample.start("locality-failover", {
    "192.0.2.51": "fra",
    "192.0.2.52": "ams",
  });
  assertEquals(await both.shares({ host }, 20), { fra: 20 });
  // Requests that fail in Frankfurt are retried in Amsterdam.
  await using second = await ServedExample.start("locality-failover", { "192.0.2.52": "ams" });
  assertEquals(await second.shares({ host }, 20), { ams: 20 });
});
