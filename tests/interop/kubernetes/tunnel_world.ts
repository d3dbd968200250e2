/**
 * Replicas with tunnels, their sites and backends. Loopback addresses stand for those of pods.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { text } from "node:stream/consumers";
import { pinnace } from "../../app/cli/command.ts";
import { SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "../lib/kube_resources.ts";
import type { Config, Instance } from "./instance.ts";
import { startEdge, startReplica } from "./replicas.ts";
import type { Receiver, Scenario } from "./scenario.ts";
import type { Launcher } from "../../app/daemon/running.ts";

export const FIRST_PORT = 21_000;

export type Pod = Receiver & { readonly address: string };
export type Site = Instance & { readonly source: string; readonly balancer: SplitBalancer };

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** The replicas that a site's two connections reach. One that has none is refused. */
interface Paths {
  readonly config?: Receiver;
  readonly tunnel?: Receiver;
}

/** Tells a site's connections apart by the ALPN in their ClientHello. */
class SplitBalancer {
  /** Applies to new connections. */
  paths: Paths = {};
  readonly #clients = new Map<net.Socket, keyof Paths>();

  /** Also ends the connections whose replica changes. */
  moveTo(paths: Paths): void {
    for (const [client, path] of this.#clients) {
      if (paths[path] !== this.paths[path]) client.destroy();
    }
    this.paths = paths;
  }

  accept(client: net.Socket): void {
    client.once("data", (hello) => {
      const path = hello.includes("pinnace-tunnel") ? "tunnel" : "config";
      const replica = this.paths[path];
      if (replica === undefined) return client.destroy();
      const backend = net.connect(replica.port, "127.0.0.1");
      this.#clients.set(client, path);
      backend.on("error", () => client.destroy());
      client.on("close", () => backend.destroy());
      backend.write(hello);
      client.pipe(backend).pipe(client);
    });
  }
}

export class TunnelWorld {
  readonly #s: Scenario;
  readonly #receive: Config;

  private constructor(s: Scenario, receive: Config) {
    this.#s = s;
    this.#receive = receive;
  }

  /** `receive` is added to that section of every replica. */
  static async create(s: Scenario, receive: Config = {}): Promise<TunnelWorld> {
    const world = new TunnelWorld(s, receive);
    assertEquals((await pinnace("certs", "ca", `${s.folder.path}/ca`)).code, 0);
    await world.#issue("receiver", "127.0.0.1", "--server");
    return world;
  }

  /** No other scenario or test run has these addresses. */
  addressOf(pod: number): string {
    return `127.${1 + Deno.pid % 250}.${this.#s.name.split("-")[1]}.${pod}`;
  }

  sourceOf(site: string): string {
    return `spiffe://example.org/${this.#s.name}/${site}`;
  }

  /** `tunnel` is added to `receive.tunnel`, or is false to leave that out. */
  async pod(number: number, { tunnel, ...config }: Config = {}, launcher?: Launcher): Promise<Pod> {
    const address = this.addressOf(number);
    const ports = `${FIRST_PORT}-${FIRST_PORT + 49}`;
    const receive = {
      tls: `${this.#s.folder.path}/receiver`,
      from: [{ source: this.sourceOf("*") }],
      ...this.#receive,
      tunnel: tunnel === false ? undefined : { address, ports, ...tunnel as Config },
    };
    const replica = await startReplica(this.#s, `pod-${number}`, { ...config, receive }, launcher);
    return Object.assign(replica, { address });
  }

  async site(
    name: string,
    paths: Paths,
    services: readonly Config[],
    identity = name,
  ): Promise<Site> {
    const balancer = new SplitBalancer();
    balancer.paths = paths;
    const port = await this.listen((client) => balancer.accept(client));
    const source = this.sourceOf(identity);
    const tls = await this.#issue(name, source, "--client");
    const sink = { name: "hq", address: `127.0.0.1:${port}`, tls, tunnel: true };
    const edge = await startEdge(this.#s, name, { sink }, services, { push: { guard: 1 } });
    return Object.assign(edge, { source, balancer });
  }

  /** Returns a service with a backend for each answer. */
  async service(name: string, ...answers: string[]): Promise<Config> {
    const ports = await Promise.all(answers.map((one) => this.listen((client) => client.end(one))));
    const endpoints = ports.map((port) => `127.0.0.1:${port}`);
    return this.#s.service(name, "", { endpoints });
  }

  /** Serves until the scenario ends, and returns the port. */
  async listen(serve: (client: net.Socket) => void, host = "127.0.0.1", port = 0): Promise<number> {
    const clients: net.Socket[] = [];
    const server = net.createServer((client) => {
      clients.push(client.on("error", () => {}));
      serve(client);
    });
    await once(server.listen(port, host), "listening");
    this.#s.stack.defer(() => {
      server.close();
      for (const client of clients) client.destroy();
    });
    return (server.address() as net.AddressInfo).port;
  }

  /** Returns the endpoints that Istio would read for an entry, in the order of their ports. */
  async endpoints(name: string): Promise<Endpoint[]> {
    const { endpoints = [], workloadSelector } = (await this.#s.entry(name)).spec as EntrySpec;
    const id = workloadSelector?.labels["pinnace-entry"];
    const selected = (await this.#s.kube.list(WORKLOAD_ENTRIES, this.#s.name))
      .map(({ spec }) => spec as unknown as EndpointSpec)
      .filter(({ labels }) => id !== undefined && labels?.["pinnace-entry"] === id);
    return [...endpoints, ...selected]
      .map(({ address, ports }) => ({ address, port: Object.values(ports)[0]! }))
      .sort((a, b) => a.port - b.port);
  }

  /** Connects to each endpoint of an entry. Returns `ANSWER@POD` for each, in order. */
  async answers(name: string): Promise<string[]> {
    const all = (await this.endpoints(name)).map(async (one) =>
      `${await ask(one)}@${one.address.split(".")[3]}`
    );
    return (await Promise.all(all)).sort();
  }

  /** Waits for these {@link answers}. A failure includes the log of `witness`. */
  serves(witness: Instance, name: string, ...expected: string[]): Promise<void> {
    return witness.eventually(`the answers of ${name}`, () => this.answers(name), expected);
  }

  /** Returns all entries and workloads as one text. */
  async dump(): Promise<string> {
    const { kube, name } = this.#s;
    return JSON.stringify([
      await kube.list(SERVICE_ENTRIES, name),
      await kube.list(WORKLOAD_ENTRIES, name),
    ]);
  }

  async #issue(folder: string, name: string, usage: string): Promise<string> {
    const { path } = this.#s.folder;
    const { code, stderr } = await pinnace(
      "certs",
      "issue",
      `${path}/${folder}`,
      name,
      usage,
      "--ca",
      `${path}/ca`,
    );
    assertEquals(code, 0, stderr);
    return `${path}/${folder}`;
  }
}

interface EndpointSpec {
  readonly address: string;
  readonly ports: Readonly<Record<string, number>>;
  readonly labels?: Readonly<Record<string, string>>;
}

interface EntrySpec {
  readonly endpoints?: readonly EndpointSpec[];
  readonly workloadSelector?: { readonly labels: Readonly<Record<string, string>> };
}

/** Resolves with the backend's answer, or with `failed`. */
export async function ask({ address, port }: Endpoint): Promise<string> {
  assertEquals(address.split(".")[0], "127");
  return await text(net.connect(port, address)).catch(() => "") || "failed";
}
