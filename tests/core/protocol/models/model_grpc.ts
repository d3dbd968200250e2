/**
 * A model of a proxyless gRPC client. It subscribes by name, from its listener down to endpoints,
 * and switches to new routes once it has every resource that they reference. Versions encode
 * content as in the Envoy model.
 */
import { assert, assertEquals } from "@std/assert";
import {
  XDS_TYPES,
  xdsType,
  xdsTypeByUrl,
  type XdsTypeName,
} from "../../../../lib/base/model/xds_type.ts";
import type { Push } from "../../../../lib/core/protocol/stream.ts";
import type { DiscoveryRequest } from "../../../../lib/base/wire/messages.ts";
import type { Config } from "./envoy_world.ts";
import { contentOf } from "./model_envoy.ts";
import { applied } from "./model_peers.ts";

const NODE = { id: "model", userAgentName: "gRPC Go" } as never;
const REFUSAL = { errorDetail: { code: 3, message: "refused by the model", details: [] } };

/** The types after the listener. Each is referenced by the previous one. */
const ORDER: readonly XdsTypeName[] = [
  "RouteConfiguration",
  "Cluster",
  "ClusterLoadAssignment",
];

/** A client that subscribes to the listener `l`. */
export class ModelGrpc {
  readonly #versions = new Map<XdsTypeName, Map<string, string>>();
  readonly #subscribed = new Map<XdsTypeName, readonly string[]>();
  readonly #nonces = new Map<XdsTypeName, string>();
  /** The clusters that currently receive calls. */
  #current: readonly string[] = [];

  constructor() {
    for (const { name } of XDS_TYPES) this.#versions.set(name, new Map());
  }

  /** Returns the latest accepted versions of a type. */
  versions(type: XdsTypeName): ReadonlyMap<string, string> {
    return this.#versions.get(type)!;
  }

  /** Starts a new stream and returns its initial requests. */
  connect(): DiscoveryRequest[] {
    this.#subscribed.clear();
    this.#nonces.clear();
    return [this.#subscribe("Listener", ["l"]), ...this.#names()];
  }

  /** Accepts or rejects a whole push and returns the resulting requests. */
  take(push: Push, accept: boolean): DiscoveryRequest[] {
    const { name, wildcard } = xdsTypeByUrl(push.type)!;
    this.#nonces.set(name, push.nonce);
    if (accept) {
      const next = applied(push, this.versions(name), wildcard);
      const wanted = this.#subscribed.get(name) ?? [];
      this.#versions.set(name, new Map([...next].filter(([one]) => wanted.includes(one))));
      this.#switch();
    }
    return [this.#request(name, accept), ...this.#names()];
  }

  /** Returns why a call would fail, if it would. Ignores missing clusters in `excused`. */
  failure(excused: ReadonlySet<string>): string | undefined {
    const gone = this.#current.find((name) => !this.#isReady(name) && !excused.has(name));
    return gone === undefined ? undefined : `calls go to removed cluster ${gone}`;
  }

  /** Returns whether every subscribed resource matches this config. */
  isAt(config: Config): boolean {
    return this.#routes().length > 0 &&
      XDS_TYPES.every(({ name, shortName }) =>
        (this.#subscribed.get(name) ?? []).every((one) =>
          this.versions(name).get(one) === config[shortName][one]
        )
      );
  }

  /** Asserts that calls go to the clusters that this config routes to. */
  checkRest(config: Config): void {
    assert(this.isAt(config), "subscribed resources differ from the config");
    const routes = config.RDS[contentOf(config.LDS["l"]!)]!;
    assertEquals([...this.#current].sort(), contentOf(routes).split("+").sort());
    assertEquals([...this.#subscribed.get("Cluster")!].sort(), [...this.#current].sort());
  }

  /** Switches to the latest routes once all their clusters are ready. */
  #switch(): void {
    const routes = this.#routes();
    if (routes.length > 0 && routes.every((name) => this.#isReady(name))) this.#current = routes;
  }

  #isReady(cluster: string): boolean {
    const version = this.versions("Cluster").get(cluster);
    if (version === undefined) return false;
    return contentOf(version) === "dns" || this.versions("ClusterLoadAssignment").has(cluster);
  }

  /** Returns the clusters of the latest routes. */
  #routes(): readonly string[] {
    const listener = this.versions("Listener").get("l");
    if (listener === undefined) return [];
    const routes = this.versions("RouteConfiguration").get(contentOf(listener));
    return routes === undefined ? [] : contentOf(routes).split("+");
  }

  #wanted(type: XdsTypeName): readonly string[] {
    const clusters = [...new Set([...this.#current, ...this.#routes()])].sort();
    switch (type) {
      case "RouteConfiguration":
        return [...this.versions("Listener").values()].map(contentOf);
      case "ClusterLoadAssignment":
        return clusters.filter((name) => {
          const version = this.versions("Cluster").get(name);
          return version !== undefined && contentOf(version) === "eds";
        });
      default:
        return clusters;
    }
  }

  /** Returns requests for the types whose needed names have changed. */
  #names(): DiscoveryRequest[] {
    return ORDER.flatMap((type) => {
      const names = this.#wanted(type);
      const held = this.#versions.get(type)!;
      for (const name of held.keys()) if (!names.includes(name)) held.delete(name);
      return names.join() === (this.#subscribed.get(type) ?? []).join()
        ? []
        : [this.#subscribe(type, names)];
    });
  }

  #subscribe(type: XdsTypeName, names: readonly string[]): DiscoveryRequest {
    this.#subscribed.set(type, names);
    return this.#request(type, true);
  }

  #request(type: XdsTypeName, accept: boolean): DiscoveryRequest {
    return {
      versionInfo: "",
      node: NODE,
      resourceNames: this.#subscribed.get(type) ?? [],
      typeUrl: xdsType(type).typeUrl,
      responseNonce: this.#nonces.get(type) ?? "",
      resourceLocators: [],
      ...(accept ? {} : REFUSAL),
    };
  }
}
