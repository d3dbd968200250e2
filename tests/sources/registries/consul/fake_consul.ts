/**
 * The catalog routes of Consul's HTTP API, with its indexes, blocking queries and silent ACL
 * filtering. tests/interop/consul_test.ts has the same behaviour from a real server.
 *
 * @module
 */
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { type Clock, systemClock } from "../../../../lib/base/util/clock.ts";

export interface FakeInstance {
  readonly service: string;
  /** Also the last part of its address, 127.0.0.x, and of its node's name, vm-x. */
  readonly at: number;
  readonly port?: number;
  readonly weight?: number;
  readonly tags?: readonly string[];
  readonly meta?: Readonly<Record<string, string>>;
  readonly kind?: string;
  readonly check?: { readonly Status: string; readonly Output?: string; readonly Type?: string };
}

export interface Reply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
}

type Stored = FakeInstance & { readonly index: number };
type Table = "services" | "checks" | "nodes";

const nodeOf = ({ at }: FakeInstance) => `vm-${at}`;
const idOf = ({ service, at }: FakeInstance) => `${service}-${at}`;

export class FakeConsul implements AsyncDisposable {
  /** The path and query of each request, without `/v1/`. */
  readonly requests: string[] = [];
  /** The services and nodes that ACLs hide. */
  readonly hidden = new Set<string>();
  /** The only token that is accepted, if set. */
  token: string | undefined;
  /** Replaces a response, or withholds it for good. */
  intercept: (route: string) => Reply | "freeze" | undefined = () => undefined;
  connections = 0;
  /** The number of blocking queries that are waiting. */
  waiting = 0;
  /** The number of open requests whose response is withheld. */
  frozen = 0;
  readonly #server = http.createServer((...call) => void this.#handle(...call));
  readonly #clock: Clock;
  readonly #instances = new Map<string, Stored>();
  readonly #serviceIndexes = new Map<string, number>();
  readonly #nodes = new Map<string, { index: number; meta: object; isDown: boolean }>();
  #tables: Record<Table, number> = { services: 1, checks: 1, nodes: 1 };
  #index = 1;
  #starts = 0;
  #written = new AbortController();

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.#server.keepAliveTimeout = 0;
    this.#server.on("connection", () => this.connections++);
  }

  static async start(instances: FakeInstance[] = [], clock = systemClock): Promise<FakeConsul> {
    const consul = new FakeConsul(clock);
    for (const instance of instances) consul.register(instance);
    await once(consul.#server.listen(0, "127.0.0.1"), "listening");
    return consul;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Adds or replaces an instance. As in Consul, a change of only its check leaves its index. */
  register(instance: FakeInstance): void {
    const old = this.#instances.get(idOf(instance));
    const definition = (one?: FakeInstance) => JSON.stringify({ ...one, check: 0, index: 0 });
    const isSame = old && definition({ ...old, ...instance }) === definition(old);
    const index = this.#write([instance], isSame ? ["checks"] : ["services", "checks"]);
    this.#instances.set(idOf(instance), { ...instance, index: isSame ? old.index : index });
  }

  deregister(instance: FakeInstance): void {
    this.#instances.delete(idOf(instance));
    this.#write([instance], ["services", "checks"]);
  }

  /** Edits the metadata of a node, or fails its own check. */
  editNode(at: number, { meta, isDown = false }: { meta?: object; isDown?: boolean }): void {
    const members = [...this.#instances.values()].filter((one) => one.at === at);
    const index = this.#write(members, [meta ? "nodes" : "checks"]);
    const old = this.#nodeState(`vm-${at}`);
    this.#nodes.set(`vm-${at}`, { ...old, isDown, ...(meta && { meta, index }) });
  }

  /** Loses all data but keeps the connections, as a restart behind a proxy does. */
  restart({ index = 1, keepsIdentity = false } = {}): void {
    this.#instances.clear();
    this.#serviceIndexes.clear();
    this.#index = index - 1;
    if (!keepsIdentity) this.#starts++;
    this.#write([], ["services", "checks", "nodes"]);
  }

  dropConnections(): void {
    this.#server.closeAllConnections();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.dropConnections();
    await once(this.#server.close(), "close");
  }

  #write(instances: readonly FakeInstance[], tables: readonly Table[]): number {
    const index = ++this.#index;
    for (const table of tables) this.#tables[table] = index;
    for (const { service } of instances) this.#serviceIndexes.set(service.toLowerCase(), index);
    this.#written.abort(null);
    this.#written = new AbortController();
    return index;
  }

  async #handle(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const url = new URL(request.url!, "http://consul");
    const route = decodeURIComponent(url.pathname.replace(/^.*?\/v1\//, ""));
    this.requests.push(request.url!.replace(/^\/v1\//, ""));
    const gone = new AbortController();
    response.once("close", () => gone.abort(null));
    const text = (await request.toArray().catch(() => [])).join("");
    const end = this.#clock.now() + 1000 * parseInt(url.searchParams.get("wait") ?? "0");
    const known = Number(url.searchParams.get("index"));
    const isBlocked = () => known > 0 && this.#indexOf(route) <= known;
    while (isBlocked() && this.#clock.now() < end && !gone.signal.aborted) {
      this.waiting++;
      const woken = AbortSignal.any([gone.signal, this.#written.signal]);
      await this.#clock.sleep(end - this.#clock.now(), woken);
      this.waiting--;
    }
    const isAllowed = this.token === undefined || request.headers["x-consul-token"] === this.token;
    const reply = this.intercept(route) ??
      (isAllowed ? { body: JSON.stringify(this.#body(route, url, text)) } : FORBIDDEN);
    if (reply === "freeze") return await this.#freeze(gone.signal);
    const headers = { "x-consul-index": this.#indexOf(route), "x-consul-knownleader": "true" };
    response.writeHead(reply.status ?? 200, { ...headers, ...reply.headers }).end(reply.body);
  }

  async #freeze(gone: AbortSignal): Promise<void> {
    this.frozen++;
    if (!gone.aborted) await once(gone, "abort");
    this.frozen--;
  }

  #indexOf(route: string): number {
    const [, name] = /^health\/service\/(.*)/s.exec(route) ?? [];
    if (name !== undefined) return this.#serviceIndexes.get(name.toLowerCase()) ?? this.#index;
    const isChecks = route.startsWith("health/state/");
    return this.#tables[isChecks ? "checks" : route === "catalog/nodes" ? "nodes" : "services"];
  }

  #body(route: string, { searchParams }: URL, text: string): unknown {
    const [, kind, name = ""] = /^(\w+\/\w+)\/?(.*)/s.exec(route) ?? [];
    const isAsked = ({ service }: Stored) =>
      kind !== "health/service" || service.toLowerCase() === name.toLowerCase();
    const named = [...this.#instances.values()]
      .filter((one) => isAsked(one) && !this.hidden.has(one.service));
    const visible = named.filter((one) => !this.hidden.has(nodeOf(one)));
    const entries = () => visible.map((one) => this.#entry(one));
    switch (kind) {
      case "catalog/services": {
        if (searchParams.has("node-meta")) return {};
        const tags = Map.groupBy(named, ({ service }) => service).entries()
          .map(([service, list]) => [service, list.flatMap(({ tags = [] }) => tags)]);
        return { consul: [], ...Object.fromEntries(tags) };
      }
      case "catalog/service":
        return [{ Node: "server", ID: `start-${this.#starts}`, CreateIndex: 1 }];
      case "catalog/nodes":
        return entries().map(({ Node }) => Node);
      case "health/service":
        return entries();
      case "health/state": {
        const checks = entries().flatMap(({ Checks }) => Checks).filter((c) => c.Status === name);
        return [...new Map(checks.map((one) => [one.Node + one.CheckID, one])).values()];
      }
      case "internal/ui":
        return entries().map(({ Node, Service }) => ({ ...Node, Services: [Service] }));
      case "internal/acl":
        return (JSON.parse(text) as { Segment: string }[])
          .map((one) => ({ ...one, Allow: !this.hidden.has(one.Segment) }));
    }
  }

  #nodeState(node: string) {
    return this.#nodes.get(node) ?? { index: 1, meta: {}, isDown: false };
  }

  #entry(instance: Stored) {
    const { service, at, port = 80, weight = 1, tags, meta, kind, check, index } = instance;
    const [Node, ID] = [nodeOf(instance), idOf(instance)];
    const { index: ModifyIndex, meta: Meta, isDown } = this.#nodeState(Node);
    return {
      Node: { Node, Address: `127.0.0.${at}`, Datacenter: "dc1", Meta, ModifyIndex },
      Service: {
        ...{ ID, Service: service, Kind: kind, Address: "", Port: port, Tags: tags ?? null },
        ...{ Meta: meta ?? null, Weights: { Passing: weight, Warning: 1 }, ModifyIndex: index },
      },
      Checks: [
        { Node, CheckID: "serfHealth", ServiceID: "", Status: isDown ? "critical" : "passing" },
        ...(check
          ? [{ Node, CheckID: `service:${ID}`, ServiceID: ID, ServiceName: service, ...check }]
          : []),
      ],
    };
  }
}

const FORBIDDEN: Reply = { status: 403, body: "ACL not found" };
