// timing: heavy
/**
 * One edge with 10,000 services and default timers, reached over slow links and through proxies.
 * The paths run concurrently because each mostly waits for its link.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { createHash } from "node:crypto";
import type { Status } from "../../lib/app/admin/status.ts";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { type LinkShape, SlowLink } from "../core/net/http2/slow_link.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { type ProxyOptions, startProxy } from "./lib/reverse_proxies.ts";
import { simple } from "./lib/services.ts";
import { until } from "./lib/wait.ts";

const COUNT = 10_000;
const NARROW = { rate: 32_000 };
const FAR = { roundTrip: 600 };
const WAIT = { deadline: 240_000, every: 1000 };

interface Path {
  readonly name: string;
  readonly shape: LinkShape;
  readonly tls?: true;
  readonly pull?: true;
  readonly proxy?: ProxyOptions["name"];
}

const PATHS: readonly Path[] = [
  { name: "sink-256k-tls", shape: NARROW, tls: true },
  { name: "sink-600ms-tls", shape: FAR, tls: true },
  { name: "pull-256k-tls", shape: NARROW, tls: true, pull: true },
  { name: "pull-600ms", shape: FAR, pull: true },
  { name: "nginx-256k", shape: NARROW, proxy: "nginx" },
  { name: "haproxy-256k", shape: NARROW, proxy: "haproxy" },
];

const local = (port: number) => `127.0.0.1:${port}`;
const statusOf = async (pinnace: Pinnace) => await pinnace.status() as Status;
const services = (count: number) => Array.from({ length: count }, (_, i) => simple(`s${i}`));

/** Returns services that still take 1.4 MB per 10,000 when compressed. */
function bulkyServices(count: number) {
  const noise = (seed: string) => createHash("sha512").update(seed).digest("base64");
  return services(count).map((service, at) => (
    { ...service, annotations: { noise: noise(`a${at}`) + noise(`b${at}`) } }
  ));
}

function holds(pinnace: Pinnace, count: number): Promise<boolean> {
  const held = async () => (await statusOf(pinnace)).sources[0]?.resources.ServiceEntry === count;
  return until(`the peer has ${count} services`, held, WAIT);
}

/** The edge and the far ends of its paths. */
class Site extends AsyncDisposableStack {
  readonly sinks: object[] = [];
  readonly #ports = { plain: freePort(), tls: freePort() };

  /** `tls` is a folder with a certificate for 127.0.0.1 and its CA. */
  constructor(readonly tls: string) {
    super();
  }

  edgeConfig(count: number, make: (count: number) => object[] = services) {
    const listen = [local(this.#ports.plain), { address: local(this.#ports.tls), tls: this.tls }];
    return { instance: "edge", listen, sinks: this.sinks, services: make(count) };
  }

  async receiver(port: number, more: object = {}): Promise<Pinnace> {
    const receive = { address: local(port), ...more };
    return this.use(await Pinnace.start({ services: [], receive }));
  }

  /** Adds a path. The caller must call the returned `connect`, if any, once the edge is running. */
  async add({ name, shape, tls, pull, proxy }: Path) {
    const security = tls ? { tls: this.tls } : {};
    const port = pull ? this.#ports[tls ? "tls" : "plain"] : freePort();
    const link = this.use(await SlowLink.start(port, shape));
    if (pull) {
      const peer = this.use(await Pinnace.start({ services: [] }));
      const include = [{ xds: local(link.port), ...security }];
      return { name, link, peer, connect: () => peer.write({ services: [], include }) };
    }
    const peer = await this.receiver(port, security);
    // With the link behind the proxy, flow control gives the edge the least feedback on its upload.
    const front = proxy ? freePort() : link.port;
    if (proxy) this.use(await startProxy({ name: proxy, port: front, backend: link.port }));
    this.sinks.push({ name, address: local(front), ...security });
    return { name, link, peer };
  }
}

async function expectBodyLimitAlert(edge: Pinnace): Promise<void> {
  await until("the alert names the cause", async () => {
    const { alerts, sinks } = await statusOf(edge);
    assertMatch(
      sinks.find(({ name }) => name === "limited")!.behind!.reason,
      /client_max_body_size/,
    );
    return alerts.some(({ kind, message }) =>
      kind === "sinkBehind" && /^sink limited/.test(message)
    );
  }, WAIT);
  const metrics = await edge.metrics();
  assert(metrics.sum("pinnace_sink_behind_seconds", { sink: "limited" }) >= 60);
  assert(
    metrics.sum("pinnace_sink_failures_total", { sink: "limited" }) < 20,
    "the edge backs off",
  );
}

Deno.test("network: 10,000 services sync over slow links and through proxies", async (t) => {
  const step = (name: string, fn: () => Promise<void>) =>
    t.step({ name, fn, sanitizeOps: false, sanitizeResources: false, sanitizeExit: false });
  const ca = await Authority.create("network");
  await using folder = await TempFolder.create();
  await folder.writeTls({ ...await ca.issue({ names: "DNS:edge, IP:127.0.0.1" }), ca: ca.cert });
  await using site = new Site(folder.path);
  const paths = await Array.fromAsync(PATHS, (path) => site.add(path));
  const nginx = { name: "nginx", port: freePort(), backend: freePort() } as const;
  const blocked = await site.receiver(nginx.backend);
  const edit = (config: string) => config.replace(/^ *(client_|grpc_\w+_timeout).*/gm, "");
  const defaults = site.use(await startProxy({ ...nginx, edit }));
  site.sinks.push({ name: "limited", address: local(nginx.port) });
  const edge = site.use(await Pinnace.start(site.edgeConfig(COUNT)));

  await Promise.all(
    paths.map(({ name, link, peer, connect }) =>
      step(`${name}: syncs on the first connection`, async () => {
        await connect?.();
        await holds(peer, COUNT);
        assertEquals(link.connections, 1);
      })
    ),
  );

  for (const { link } of paths) link.cut();
  await edge.write(site.edgeConfig(COUNT + 1));
  await Promise.all(
    paths.map(({ name, link, peer }) =>
      step(`${name}: resumes after a cut`, async () => {
        const first = link.bytes;
        await holds(peer, COUNT + 1);
        assertEquals(link.connections, 2);
        assert(link.bytes - first < first / 10, "only digests and the difference are sent");
      })
    ),
  );

  const connections = new Map(paths.map(({ link }) => [link, link.connections]));
  await edge.write(site.edgeConfig(COUNT + 2, bulkyServices));
  await Promise.all([
    ...paths.map(({ name, link, peer }) =>
      step(`${name}: a large push keeps its connection`, async () => {
        await holds(peer, COUNT + 2);
        assertEquals(link.connections, connections.get(link));
      })
    ),
    step("nginx defaults: the edge alerts about the body limit", async () => {
      await expectBodyLimitAlert(edge);
      await defaults[Symbol.asyncDispose]();
      site.use(await startProxy(nginx));
    }),
  ]);

  await step("every sink is current once nginx is fixed", async () => {
    await holds(blocked, COUNT + 2);
    await until("no sink is behind", async () => {
      const { sinks, alerts } = await statusOf(edge);
      assertEquals(sinks.filter(({ behind }) => behind !== undefined), []);
      return alerts.every(({ kind }) => kind !== "sinkBehind");
    });
  });
});

Deno.test("network: the edge reports a dead link behind a proxy, and an xDS port as a sink", async () => {
  await using site = new Site("");
  const proxies = ["nginx", "haproxy"] as const;
  const paths = await Array.fromAsync(
    proxies,
    (name) => site.add({ name, shape: {}, proxy: name }),
  );
  site.sinks.push({ name: "xds", address: paths[0]!.peer.address });
  const sinks = site.sinks.map((sink) => ({ ...sink, heartbeat: "1s" }));
  const edge = site.use(await Pinnace.start({ instance: "edge", sinks, services: services(3) }));
  for (const { peer } of paths) await holds(peer, 3);
  for (const { link } of paths) link.dead = true;
  await until("each sink shows its error", async () => {
    const errors = (await statusOf(edge)).sinks.map(({ links }) => links[0]?.lastError);
    assertEquals(errors.slice(0, 2), ["no answer within 5 s", "no answer within 5 s"]);
    assertMatch(errors[2]!, /may be an xDS port.*`receive` address/);
    return true;
  });
});

Deno.test("network: detects a frozen edge behind a proxy, and a proxy without a backend", async () => {
  await using site = new Site("");
  const peers: Pinnace[] = [];
  for (const name of ["nginx", "haproxy"] as const) {
    peers.push((await site.add({ name, shape: {}, proxy: name })).peer);
    const port = freePort();
    site.use(await startProxy({ name, port, backend: freePort() }));
    site.sinks.push({ name: `${name}-alone`, address: local(port) });
  }
  const sinks = site.sinks.map((sink) => ({ ...sink, heartbeat: "1s" }));
  const edge = site.use(await Pinnace.start({ instance: "edge", sinks, services: services(3) }));
  for (const peer of peers) await holds(peer, 3);
  await until("the errors point to the proxies", async () => {
    const alone = (await statusOf(edge)).sinks.filter(({ name }) => name.endsWith("-alone"));
    for (const { links } of alone) {
      assertMatch(
        links[0]!.lastError!,
        /a proxy may have no working backend|HTTP status code 50[23]/,
      );
    }
    return true;
  });
  edge.process.signal("SIGSTOP");
  site.defer(() => edge.process.signal("SIGCONT"));
  for (const peer of peers) {
    await until(
      "the source is stale",
      async () => (await statusOf(peer)).sources[0]!.state === "stale",
      WAIT,
    );
    await peer.process.expect(
      "the log names the cause",
      () => peer.process.text.join().includes("no heartbeat from the source"),
    );
  }
});
