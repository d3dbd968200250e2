/**
 * A model of Envoy's resource state, warming and requests, independent of the state machines. See
 * https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
 *
 * Versions encode content: `eds#1` or `dns#1` for a cluster, the route configuration name (`r#1`)
 * for a listener, and the target clusters (`a+b#1`) for a route configuration.
 */
import { assert, assertEquals } from "@std/assert";
import { XDS_TYPES, xdsTypeByUrl, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import type { Push } from "../../../../lib/core/protocol/stream.ts";
import type {
  DeltaDiscoveryRequest,
  DiscoveryRequest,
} from "../../../../lib/base/wire/messages.ts";
import type { Config } from "./envoy_world.ts";
import { applied } from "./model_peers.ts";

/** A SotW or delta request. */
export type EnvoyRequest = DiscoveryRequest | DeltaDiscoveryRequest;

const NODE = { id: "model", userAgentName: "envoy" } as never;
const STAND_IN = "empty";
const REFUSAL = { errorDetail: { code: 13, message: "refused by the model", details: [] } };

/** Returns the content that a version encodes. */
export function contentOf(version: string): string {
  return version.slice(0, version.indexOf("#"));
}

/** Envoy's state for one type. */
interface TypeState {
  readonly url: string;
  readonly complete: boolean;
  /** The latest accepted versions by name. */
  versions: Map<string, string>;
  /** The names requested on this stream; undefined before the first request. */
  asked: readonly string[] | undefined;
  nonce: string;
  /** The `version_info` of the last accepted push, on any stream. */
  version: string;
}

export class ModelEnvoy {
  readonly wantsAllClusters = true;
  readonly #variant: "sotw" | "delta";
  readonly #types: Readonly<Record<XdsTypeName, TypeState>>;
  /**
   * Versions of the clusters that can receive traffic, by name. Excludes new clusters that are
   * warming.
   */
  readonly active = new Map<string, string>();
  readonly warming = new Set<string>();
  /** Route configuration names of the listeners that accept connections, by listener name. */
  readonly serving = new Map<string, string>();
  /** Active clusters whose endpoints were replaced by nothing. */
  readonly #emptied = new Set<string>();
  /** CDS requests, ACKs included. Once started, Envoy withholds them while a cluster is warming. */
  #withheld: EnvoyRequest[] = [];
  #listening = false;

  constructor(variant: "sotw" | "delta") {
    this.#variant = variant;
    this.#types = Object.fromEntries(XDS_TYPES.map(({ name, typeUrl, wildcard }) => [name, {
      url: typeUrl,
      complete: wildcard,
      versions: new Map(),
      asked: undefined,
      nonce: "",
      version: "",
    }])) as never;
  }

  /** Returns the latest accepted versions of a type. */
  versions(type: XdsTypeName): ReadonlyMap<string, string> {
    return this.#types[type].versions;
  }

  /** Starts a new stream and returns its initial requests. */
  connect(): EnvoyRequest[] {
    for (const held of Object.values(this.#types)) {
      held.asked = undefined;
      held.nonce = "";
    }
    const types: XdsTypeName[] = this.#listening ? ["Cluster", "Listener"] : ["Cluster"];
    this.#withheld = [];
    const wildcards = types.map((type) => this.#subscribe(this.#types[type], []));
    return this.#release([...wildcards, ...this.#names()]);
  }

  /** Accepts or rejects a whole push and returns the resulting requests. */
  take(push: Push, accept: boolean): EnvoyRequest[] {
    const type = xdsTypeByUrl(push.type)!.name;
    const held = this.#types[type];
    held.nonce = push.nonce;
    if (accept) {
      const before = held.versions;
      held.version = push.version;
      // Envoy keeps removed endpoints and routes while they are still referenced.
      const kept = held.complete ? [] : [...before];
      held.versions = new Map([...kept, ...applied(push, before, held.complete)]);
      this.#apply(type, before, push);
    }
    const answers = this.#release([this.#answer(held, accept), ...this.#names()]);
    if (!this.#listening && this.warming.size === 0) {
      this.#listening = true;
      answers.push(this.#subscribe(this.#types.Listener, []));
    }
    return answers;
  }

  /**
   * Returns why an incoming request would fail, if it would. Ignores missing clusters in `excused`.
   */
  failure(excused: ReadonlySet<string>): string | undefined {
    for (const [listener, routes] of this.serving) {
      const version = this.versions("RouteConfiguration").get(routes);
      if (version === undefined) {
        return `${listener} accepts connections without its routes ${routes}`;
      }
      if (version === STAND_IN) return `${listener} accepts connections with empty routes`;
      for (const cluster of contentOf(version).split("+")) {
        if (this.#emptied.has(cluster) && !excused.has(cluster)) {
          return `${listener} routes to ${cluster}, which has lost its endpoints`;
        }
        if (!this.active.has(cluster) && !excused.has(cluster)) {
          const why = this.warming.has(cluster) ? "has no endpoints yet" : "does not exist";
          return `${listener} routes to ${cluster}, which ${why}`;
        }
      }
    }
    return undefined;
  }

  /** Returns whether the client has exactly this config. */
  isAt(config: Config): boolean {
    return this.warming.size === 0 && XDS_TYPES.every(({ name, shortName }) => {
      const [held, wanted] = [this.versions(name), Object.entries(config[shortName])];
      return held.size === wanted.length && wanted.every(([key, v]) => held.get(key) === v);
    });
  }

  /** Asserts that the client has exactly this config and that all of it is active. */
  checkRest(config: Config): void {
    for (const { name, shortName } of XDS_TYPES) {
      const wanted = Object.entries(config[shortName]).sort();
      assertEquals([...this.versions(name)].sort(), wanted, shortName);
    }
    assertEquals([...this.warming], [], "warming clusters");
    const listeners = Object.entries(config.LDS).map(([name, v]) => [name, contentOf(v)]);
    assertEquals([...this.serving].sort(), listeners.sort());
  }

  /** Returns the requests that can be sent now. */
  #release(requests: readonly EnvoyRequest[]): EnvoyRequest[] {
    const all = [...this.#withheld.splice(0), ...requests];
    if (!this.#listening || this.warming.size === 0) return all;
    const isCds = ({ typeUrl }: EnvoyRequest) => typeUrl === this.#types.Cluster.url;
    this.#withheld = all.filter(isCds);
    return all.filter((request) => !isCds(request));
  }

  #apply(type: XdsTypeName, before: ReadonlyMap<string, string>, push: Push): void {
    switch (type) {
      case "Cluster":
        return this.#warm(before);
      case "ClusterLoadAssignment":
        return this.#assign(push);
      case "Listener":
        for (const name of this.serving.keys()) {
          if (!this.versions("Listener").has(name)) this.serving.delete(name);
        }
    }
    this.#serve();
  }

  /** Starts warming changed EDS clusters. The previous version serves until endpoints arrive. */
  #warm(before: ReadonlyMap<string, string>): void {
    const { versions } = this.#types.Cluster;
    for (const name of [...this.active.keys(), ...this.warming]) {
      if (versions.has(name)) continue;
      this.active.delete(name);
      this.#emptied.delete(name);
      this.warming.delete(name);
    }
    for (const [name, version] of versions) {
      if (before.get(name) === version) continue;
      if (contentOf(version) === "eds") this.warming.add(name);
      else {
        this.warming.delete(name);
        this.#emptied.delete(name);
        this.active.set(name, version);
      }
    }
  }

  #assign({ content }: Push): void {
    const sent = content.kind === "full" ? content.collection : content.diff.changed;
    const answer = (name: string, empty: boolean) => {
      const cluster = this.versions("Cluster").get(name);
      if (cluster === undefined || contentOf(cluster) !== "eds") return;
      this.warming.delete(name);
      this.active.set(name, cluster);
      if (empty) this.#emptied.add(name);
      else this.#emptied.delete(name);
    };
    for (const { name, version } of sent) answer(name, version === STAND_IN);
    // A removal leaves an active cluster alone, and ends a warming without endpoints.
    for (const name of content.kind === "delta" ? content.diff.removed : []) {
      if (this.warming.has(name)) answer(name, true);
    }
  }

  /** Activates listeners whose routes have arrived. */
  #serve(): void {
    for (const [name, version] of this.versions("Listener")) {
      const routes = contentOf(version);
      if (this.versions("RouteConfiguration").has(routes)) this.serving.set(name, routes);
    }
  }

  /** Returns EDS and RDS requests if the needed names have changed. */
  #names(): EnvoyRequest[] {
    const clusters = [...this.versions("Cluster")];
    const endpoints = clusters.filter(([, version]) => contentOf(version) === "eds");
    const listeners = [...this.versions("Listener").values()].map(contentOf);
    return [
      ...this.#named("ClusterLoadAssignment", endpoints.map(([name]) => name)),
      ...this.#named("RouteConfiguration", [...listeners, ...this.serving.values()]),
    ];
  }

  #named(type: XdsTypeName, wanted: readonly string[]): EnvoyRequest[] {
    const held = this.#types[type];
    const names = [...new Set(wanted)].sort();
    for (const name of held.versions.keys()) {
      if (!names.includes(name)) held.versions.delete(name);
    }
    if (names.join() === (held.asked ?? []).join()) return [];
    return [this.#subscribe(held, names)];
  }

  /** Subscribes to `names`, replacing any earlier subscription. */
  #subscribe(held: TypeState, names: readonly string[]): EnvoyRequest {
    const before = held.asked ?? [];
    const first = held.asked === undefined;
    held.asked = names;
    if (this.#variant === "sotw") return this.#sotw(held, held.nonce, true);
    return this.#delta(held, {
      resourceNamesSubscribe: names.filter((name) => !before.includes(name)),
      resourceNamesUnsubscribe: before.filter((name) => !names.includes(name)),
      initialResourceVersions: first ? Object.fromEntries(held.versions) : {},
    });
  }

  #answer(held: TypeState, accept: boolean): EnvoyRequest {
    assert(held.nonce !== "");
    if (this.#variant === "sotw") return this.#sotw(held, held.nonce, accept);
    return this.#delta(held, { responseNonce: held.nonce, ...(accept ? {} : REFUSAL) });
  }

  #sotw(
    { url, asked, version }: TypeState,
    responseNonce: string,
    accept: boolean,
  ): DiscoveryRequest {
    return {
      versionInfo: version,
      node: NODE,
      resourceNames: asked ?? [],
      typeUrl: url,
      responseNonce,
      resourceLocators: [],
      ...(accept ? {} : REFUSAL),
    };
  }

  #delta({ url }: TypeState, parts: Partial<DeltaDiscoveryRequest>): DeltaDiscoveryRequest {
    return {
      node: NODE,
      typeUrl: url,
      resourceNamesSubscribe: [],
      resourceNamesUnsubscribe: [],
      initialResourceVersions: {},
      responseNonce: "",
      resourceLocatorsSubscribe: [],
      resourceLocatorsUnsubscribe: [],
      ...parts,
    };
  }
}
