/**
 * Runs many scenarios concurrently against one API server. Each has its own namespace, accounts
 * and owner name.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import type { Launcher } from "../../app/daemon/running.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Kube, type KubeOptions, type PolicyRule } from "../lib/kube.ts";
import type { KubeWrite } from "../lib/kube_audit.ts";
import { type KubeObject, pathOf, SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { freePort } from "../lib/ports.ts";
import { shareThread } from "../lib/share_thread.ts";
import { until } from "../lib/wait.ts";
import { ApiProxy } from "./api_proxy.ts";
import { type Config, Instance } from "./instance.ts";

/** Scenarios by name. */
export type Scenarios = Readonly<Record<string, (scenario: Scenario) => Promise<void>>>;

/** The endpoint addresses of ServiceEntries, joined by commas, by name. */
export type Entries = Readonly<Record<string, string>>;

export const WRITE_VERBS = ["list", "watch", "create", "patch", "delete"];

export const ISTIO_RULE: PolicyRule = {
  apiGroups: [...new Set(KINDS.map(({ group }) => group))],
  resources: ["*"],
  verbs: WRITE_VERBS,
};

export const CONFIG_MAP_RULE: PolicyRule = {
  apiGroups: [""],
  resources: ["configmaps"],
  verbs: ["get", "list", "watch", "create", "update"],
};

export const LEASE_RULE: PolicyRule = {
  apiGroups: ["coordination.k8s.io"],
  resources: ["leases"],
  verbs: ["get", "list", "watch", "create", "update", "delete"],
};

export function entryRule(verbs: readonly string[] = WRITE_VERBS): PolicyRule {
  return { apiGroups: [SERVICE_ENTRIES.group], resources: [SERVICE_ENTRIES.plural], verbs };
}

/** Three distinct endpoint addresses. */
export const [A, B, C] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] as const;

/** Returns `count` entries with one endpoint each. The guard applies from 20 on. */
export function many(count: number): Entries {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`svc-${at}`, A]));
}

/** Most scenarios wait for timers, so this exceeds the number of cores. */
const CONCURRENCY = 10;

const timed = new WeakSet<Scenarios[string]>();

/**
 * Marks a scenario that a missed deadline of Pinnace would fail. It runs after the others, whose
 * instances can stall this process's one thread for over 5 s.
 */
export function needsIdleThread(scenario: Scenarios[string]): Scenarios[string] {
  timed.add(scenario);
  return scenario;
}

/**
 * Runs each scenario as a step, starting them in order. Put the slow ones first. The variable
 * `SCENARIOS` selects them by a regular expression.
 */
export async function runScenarios(
  t: Deno.TestContext,
  scenarios: Scenarios,
  options: Pick<KubeOptions, "crds"> = {},
): Promise<void> {
  const filter = new RegExp(Deno.env.get("SCENARIOS") ?? "");
  const chosen = Object.entries(scenarios)
    .map(([title, run], at) => ({ title, run, name: `case-${at}` }))
    .filter(({ title }) => filter.test(title));
  await using kube = await Kube.start({
    ...options,
    namespaces: chosen.map(({ name }) => name),
    users: chosen.flatMap(({ name }) => [name, `${name}-limited`]),
  });
  const runStep = async ({ title, run, name }: typeof chosen[number]) => {
    await t.step({
      name: title,
      ...{ sanitizeOps: false, sanitizeResources: false, sanitizeExit: false },
      async fn() {
        await using stack = new AsyncDisposableStack();
        await kube.grant(name, [ISTIO_RULE, LEASE_RULE]);
        await run(new Scenario(kube, name, stack.use(await TempFolder.create()), stack));
      },
    });
  };
  await shareThread(chosen.filter(({ run }) => !timed.has(run)), CONCURRENCY, runStep);
  await shareThread(chosen.filter(({ run }) => timed.has(run)), CONCURRENCY, runStep);
}

/** Fields that replace those of the scenario's own kubeconfig. */
export interface KubeconfigFields {
  readonly cluster?: Config;
  readonly user?: Config;
}

export class Scenario {
  readonly kube: Kube;
  /** The namespace, the default owner, and a user who may write Istio objects and Leases. */
  readonly name: string;
  /** A user without permissions. */
  readonly limitedUser: string;
  readonly folder: TempFolder;
  /** Disposed when the scenario ends. */
  readonly stack: AsyncDisposableStack;
  readonly #instances: Instance[] = [];

  constructor(kube: Kube, name: string, folder: TempFolder, stack: AsyncDisposableStack) {
    this.kube = kube;
    this.name = name;
    this.limitedUser = `${name}-limited`;
    this.folder = folder;
    this.stack = stack;
  }

  /** Creates another namespace and returns its name. */
  async namespace(suffix: string): Promise<string> {
    await this.kube.createNamespaces([`${this.name}-${suffix}`]);
    return `${this.name}-${suffix}`;
  }

  /** Returns a host that no other scenario has. */
  host(name: string): string {
    return `${name}.${this.name}.example.com`;
  }

  service(name: string, address: string = A, more: Config = {}): Config {
    const endpoints = address === "" ? [] : [address];
    const hosts = [this.host(name)];
    return { name, namespace: this.name, hosts, ports: ["80/HTTP"], endpoints, ...more };
  }

  services(entries: Entries, more: Config = {}): Config[] {
    return Object.entries(entries).map(([name, address]) => this.service(name, address, more));
  }

  /** Writes a kubeconfig and returns its path. */
  kubeconfig({ cluster, user }: KubeconfigFields = {}): Promise<string> {
    const { url: server, credentials } = this.kube;
    const config = {
      "current-context": "test",
      contexts: [{ name: "test", context: { cluster: "one", user: "one", namespace: this.name } }],
      clusters: [{
        name: "one",
        cluster: { server, "certificate-authority-data": btoa(credentials.ca), ...cluster },
      }],
      users: [{ name: "one", user: user ?? { token: credentials.token(this.name) } }],
    };
    return this.folder.write(`${crypto.randomUUID()}.kubeconfig`, JSON.stringify(config));
  }

  /** Returns an entry of `sinks` named `cluster`. `settings` are added under `kubernetes`. */
  async sink(fields: KubeconfigFields = {}, settings: Config = {}): Promise<Config> {
    const kubernetes = { kubeconfig: await this.kubeconfig(fields), ...settings };
    return { name: "cluster", kubernetes };
  }

  /** Returns a sink with the credentials of {@link limitedUser}. */
  limitedSink(settings: Config = {}): Promise<Config> {
    return this.sink({ user: { token: this.kube.credentials.token(this.limitedUser) } }, settings);
  }

  /** Returns a sink that reaches the API server through a new proxy. */
  async proxiedSink(): Promise<{ readonly proxy: ApiProxy; readonly sink: Config }> {
    const proxy = this.stack.use(await ApiProxy.start(this.kube));
    return { proxy, sink: await this.sink({ cluster: { server: proxy.url } }) };
  }

  /** Configures an instance, by default with the scenario's name and sink, without starting it. */
  async prepare(config: Config, launcher: Launcher = "in-process"): Promise<Instance> {
    const sinks = config.sinks ?? [await this.sink()];
    const instance = await Instance.prepare({ instance: this.name, sinks, ...config }, launcher);
    this.#instances.push(instance);
    return this.stack.use(instance);
  }

  async start(config: Config, launcher?: Launcher): Promise<Instance> {
    return await (await this.prepare(config, launcher)).start();
  }

  /** Starts an instance with these services, and waits until the cluster has exactly those. */
  async edge(entries: Entries, config: Config = {}): Promise<Instance> {
    const edge = await this.start({ services: this.services(entries), ...config });
    await edge.synced();
    assertEquals(await this.entries(), entries);
    return edge;
  }

  /** Replaces an instance's services, and waits until the cluster has exactly those. */
  async publish(edge: Instance, entries: Entries): Promise<void> {
    await edge.edit({ services: this.services(entries) });
    await this.holds(entries);
    await edge.synced();
  }

  /** Starts a receiver. `config.receive` needs no `address`. */
  async receiver(name: string, config: Config = {}, launcher?: Launcher): Promise<Receiver> {
    const port = freePort();
    const address = `127.0.0.1:${port}`;
    const receive = { address, ...config.receive as Config };
    const instance = await this.start({ ...config, instance: name, receive }, launcher);
    return Object.assign(instance, { port, sink: { name, address } });
  }

  async entries(namespace = this.name): Promise<Entries> {
    const objects = await this.kube.list(SERVICE_ENTRIES, namespace);
    return Object.fromEntries(objects.map((one) => [one.metadata.name, addressesOf(one)]));
  }

  /** Waits until a namespace has exactly these ServiceEntries. */
  async holds(expected: Entries, namespace = this.name): Promise<void> {
    const check = async () => (assertEquals(await this.entries(namespace), expected), true);
    await until(`the entries in ${namespace}`, check).catch(async (cause) => {
      throw new Error(`${cause.message}\n${await this.#describeInstances()}`, { cause });
    });
  }

  /** Returns a ServiceEntry. Throws if it does not exist. */
  entry(name: string): Promise<KubeObject> {
    return this.kube.request("GET", this.path(name));
  }

  /** Returns the API path of a ServiceEntry, or of the namespace's collection. */
  path(name?: string): string {
    return pathOf(SERVICE_ENTRIES, this.name, name);
  }

  /** Creates a ServiceEntry as a person would. */
  createByHand(name: string, address: string, metadata: Config = {}): Promise<KubeObject> {
    return this.kube.request("POST", this.path(), {
      apiVersion: "networking.istio.io/v1",
      kind: "ServiceEntry",
      metadata: { name, ...metadata },
      spec: {
        hosts: [this.host(`${name}-by-hand`)],
        ports: [{ number: 80, name: "web", protocol: "HTTP" }],
        resolution: "STATIC",
        endpoints: [{ address }],
      },
    });
  }

  /** Returns the write requests that the scenario's accounts have sent for Istio objects. */
  async writes(): Promise<readonly KubeWrite[]> {
    return (await this.kube.writes()).filter(({ user, resource }) =>
      [this.name, this.limitedUser].includes(user) && resource !== "leases"
    );
  }

  /** Returns `verb name` for each write request that is sent while `action` runs. */
  async writesDuring(action: () => Promise<unknown>): Promise<string[]> {
    const { length } = await this.writes();
    await action();
    return (await this.writes()).slice(length).map(({ verb, name }) => `${verb} ${name}`);
  }

  /**
   * Makes an admission policy reject the namespace's ServiceEntries that have an endpoint at this
   * address. Returns a function that lifts the ban.
   */
  async banAddress(address: string): Promise<() => Promise<unknown>> {
    const { kube, name } = this;
    const api = "/apis/admissionregistration.k8s.io/v1";
    const { apiGroups, resources } = entryRule();
    const operations = ["CREATE", "UPDATE"];
    await kube.request("POST", `${api}/validatingadmissionpolicies`, {
      metadata: { name },
      spec: {
        matchConstraints: {
          namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
          resourceRules: [{ apiGroups, resources, operations, apiVersions: ["*"] }],
        },
        validations: [{
          expression: `object.spec.endpoints.all(e, e.address != "${address}")`,
          message: `${address} is banned`,
        }],
      },
    });
    const bindings = `${api}/validatingadmissionpolicybindings`;
    await kube.request("POST", bindings, {
      metadata: { name },
      spec: { policyName: name, validationActions: ["Deny"] },
    });
    const probe = {
      apiVersion: "networking.istio.io/v1",
      kind: "ServiceEntry",
      metadata: { name: "probe" },
      spec: { hosts: ["probe.example.com"], resolution: "STATIC", endpoints: [{ address }] },
    };
    await until(
      "the admission policy applies",
      () =>
        kube.request("POST", `${this.path()}?dryRun=All`, probe)
          .then(() => false, ({ message }) => message.includes("is banned")),
      { every: 200 },
    );
    return () => kube.request("DELETE", `${bindings}/${name}`);
  }

  async #describeInstances(): Promise<string> {
    const lines = await Promise.all(
      this.#instances.map(async (one) => {
        const { instance, sinks, findings, held, sources } = await one.status();
        return JSON.stringify({ instance, sinks, findings, held, sources });
      }).map((line) => line.catch(() => "(stopped)")),
    );
    return lines.join("\n");
  }
}

/** A receiver, with its `receive` port and the entry of `sinks` that dials it. */
export type Receiver = Instance & { readonly port: number; readonly sink: Config };

export function addressesOf({ spec }: KubeObject): string {
  return (spec.endpoints as { address: string }[] ?? []).map(({ address }) => address).join();
}
