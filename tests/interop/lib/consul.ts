/**
 * Runs an unmodified Consul server on loopback, and writes to its catalog.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { freePorts } from "./ports.ts";
import { Process } from "./process.ts";

/** The name of the peer binary. */
export const CONSUL = "consul";

/** The token that may do everything, if ACLs are enabled. */
const ROOT_TOKEN = "root-token-of-the-test";

/** Consul's limit on the operations of one transaction. */
const MAX_OPERATIONS = 64;

export interface ConsulOptions {
  /**
   * Runs a regular server, whose catalog survives a restart. The default is `-dev`, which starts
   * faster, keeps everything in memory and indents its JSON.
   */
  readonly durable?: boolean;
  /** The port of the HTTP API. Defaults to a free one. */
  readonly port?: number;
  /** Enables ACLs that deny by default. */
  readonly acl?: boolean;
  /** Opens an HTTPS port that requires a client certificate. All three are PEM. */
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca: string };
}

/** An instance in the catalog. */
export interface ConsulInstance {
  readonly service: string;
  /** Unique on its node. */
  readonly id: string;
  readonly address: string;
  readonly port: number;
  /** Defaults to `vm`. It needs no agent. */
  readonly node?: string;
  readonly weight?: number;
  readonly tags?: readonly string[];
  readonly meta?: Readonly<Record<string, string>>;
  /** The status of its check, which Consul never runs. Without it, the instance has no check. */
  readonly status?: "passing" | "warning" | "critical";
  readonly output?: string;
}

export class Consul implements AsyncDisposable {
  /** The URL of the HTTP API. */
  readonly url: string;
  /** The URL of the HTTPS API, if `tls` is set. */
  readonly secureUrl: string;
  readonly #folder: string;
  readonly #options: ConsulOptions;
  readonly #ports: Readonly<Record<string, number>>;
  #process: Process | undefined;

  private constructor(folder: string, options: ConsulOptions) {
    const [free, https, server, serf_lan] = freePorts(4) as [number, number, number, number];
    const http = options.port ?? free;
    this.url = `http://127.0.0.1:${http}`;
    this.secureUrl = `https://127.0.0.1:${https}`;
    this.#folder = folder;
    this.#options = options;
    const closed = { dns: -1, grpc: -1, serf_wan: -1 };
    this.#ports = { http, https: options.tls ? https : -1, server, serf_lan, ...closed };
  }

  /** Starts a server and waits until it accepts writes. */
  static async start(options: ConsulOptions = {}): Promise<Consul> {
    const consul = new Consul(await Deno.makeTempDir({ prefix: "pinnace-consul-" }), options);
    try {
      await consul.run();
      return consul;
    } catch (error) {
      await consul[Symbol.asyncDispose]();
      throw error;
    }
  }

  get process(): Process {
    if (this.#process === undefined) throw new Error("Consul is not running");
    return this.#process;
  }

  /** Starts the process on the same ports, and waits until it accepts writes. */
  async run(): Promise<void> {
    const file = `${this.#folder}/consul.json`;
    await Deno.writeTextFile(file, JSON.stringify(await this.#config()));
    const mode = this.#options.durable
      ? ["-server", "-bootstrap", "-data-dir", `${this.#folder}/data`]
      : ["-dev"];
    this.#process = Process.start({
      name: "consul",
      command: binary(CONSUL),
      args: ["agent", ...mode, "-config-file", file],
      env: { CHECKPOINT_DISABLE: "1" },
    });
    await this.#process.expect(
      "the catalog lists Consul itself",
      async () => "consul" in await this.call<object>("GET", "catalog/services"),
    );
  }

  /** Sends a signal, and waits until the process has exited. */
  async stop(signal: Deno.Signal = "SIGKILL"): Promise<void> {
    this.process.signal(signal);
    await this.process.end(30_000);
  }

  /** Does as `consul leave`, and waits until the process has exited. */
  async leave(): Promise<void> {
    await this.call("PUT", "agent/leave").catch(() => {}); // it may exit before it answers
    await this.process.end(30_000);
  }

  /** Calls `/v1/PATH` with all permissions, and returns the JSON response. */
  async call<T>(method: string, path: string, body?: unknown): Promise<T> {
    const response = await fetch(`${this.url}/v1/${path}`, {
      method,
      headers: this.#options.acl ? { "x-consul-token": ROOT_TOKEN } : {},
      body: body === undefined ? null : JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text === "" ? undefined as T : JSON.parse(text);
  }

  /** Adds or replaces an instance, with its check, in one write. */
  async register(instance: ConsulInstance): Promise<void> {
    const parts = { Service: serviceOf(instance), Check: checkOf(instance) };
    await this.call("PUT", "catalog/register", { ...nodeOf(instance), ...parts });
  }

  /** Adds many instances in few transactions. */
  async registerAll(instances: readonly ConsulInstance[]): Promise<void> {
    const nodes = new Map(instances.map(nodeOf).map((node) => [node.Node, node]));
    const operations = [
      ...nodes.values().map((Node) => ({ Node: { Verb: "set", Node } })),
      ...instances.flatMap((instance) => {
        const [{ Node }, Check] = [nodeOf(instance), checkOf(instance)];
        const service = { Service: { Verb: "set", Node, Service: serviceOf(instance) } };
        return Check ? [service, { Check: { Verb: "set", Check } }] : [service];
      }),
    ];
    for (let at = 0; at < operations.length; at += MAX_OPERATIONS) {
      await this.call("PUT", "txn", operations.slice(at, at + MAX_OPERATIONS));
    }
  }

  async deregister(instance: ConsulInstance): Promise<void> {
    const { Node } = nodeOf(instance);
    await this.call("PUT", "catalog/deregister", { Node, ServiceID: instance.id });
  }

  /** Creates a token with a policy of its own. `allow` replaces the policy's rules. */
  async createToken(
    rules: string,
  ): Promise<{ readonly secret: string; allow(rules: string): Promise<unknown> }> {
    const Name = `policy-${crypto.randomUUID()}`;
    const { ID } = await this.call<{ ID: string }>("PUT", "acl/policy", { Name, Rules: rules });
    const token = await this.call<{ SecretID: string }>("PUT", "acl/token", { Policies: [{ ID }] });
    return {
      secret: token.SecretID,
      allow: (Rules) => this.call("PUT", `acl/policy/${ID}`, { Name, Rules }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process !== undefined) await this.stop();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #config(): Promise<object> {
    const { acl, tls, durable } = this.#options;
    const files: Record<string, string> = {};
    for (const [part, pem] of Object.entries(tls ?? {})) {
      await Deno.writeTextFile(files[`${part}_file`] = `${this.#folder}/${part}.pem`, pem);
    }
    const tokens = { master: ROOT_TOKEN, agent: ROOT_TOKEN };
    return {
      node_name: "server",
      log_level: "warn",
      bind_addr: "127.0.0.1",
      client_addr: "127.0.0.1",
      ports: this.#ports,
      disable_update_check: true,
      connect: { enabled: false },
      ...(durable && { performance: { raft_multiplier: 1 } }),
      ...(acl && { acl: { enabled: true, default_policy: "deny", tokens } }),
      ...(tls && { ...files, verify_incoming_https: true }),
    };
  }
}

function nodeOf({ node = "vm" }: ConsulInstance): { Node: string; Address: string } {
  return { Node: node, Address: "127.0.0.1" };
}

function serviceOf({ service, id, address, port, weight = 1, tags, meta }: ConsulInstance): object {
  const Weights = { Passing: weight, Warning: 1 };
  return {
    Service: service,
    ID: id,
    Address: address,
    Port: port,
    Weights,
    Tags: tags,
    Meta: meta,
  };
}

function checkOf(instance: ConsulInstance): object | undefined {
  const { id, status, output } = instance;
  const { Node } = nodeOf(instance);
  const CheckID = `service:${id}`;
  return status && { Node, CheckID, Name: CheckID, ServiceID: id, Status: status, Output: output };
}
