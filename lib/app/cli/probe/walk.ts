/**
 * Models how each client type subscribes: its initial requests, and the names that it then derives
 * from the resources it receives. Does no I/O. See
 * https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
 */
import { xdsType, xdsTypeByUrl, type XdsTypeName } from "../../../base/model/xds_type.ts";
import type { AdsType } from "../../../core/protocol/xds/ads_client.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import type { ProbedPush } from "./push.ts";
import { type ListenerPart, type References, referencesOf } from "./references.ts";

/** The names to subscribe to, by type URL. */
export type NamesByType = ReadonlyMap<string, readonly string[]>;

/** The references that each client type follows, in order. */
const STEPS: Readonly<Record<ViewKind, readonly Step[]>> = {
  envoy: [
    step("Cluster", "ClusterLoadAssignment"),
    step("Listener", "RouteConfiguration"),
  ],
  grpc: [
    step("Listener", "RouteConfiguration"),
    step("Listener", "Cluster"),
    step("RouteConfiguration", "Cluster"),
    step("Cluster", "Cluster"),
    step("Cluster", "ClusterLoadAssignment"),
  ],
  // Dubbo does not use CDS. It requests the clusters in its routes directly through EDS.
  dubbo: [
    step("Listener", "RouteConfiguration"),
    step("RouteConfiguration", "Cluster", "ClusterLoadAssignment"),
  ],
};

/** A reference that a client follows from a received resource to a new subscription. */
interface Step {
  readonly from: XdsTypeName;
  /** The type that the reference points to. */
  readonly referencedType: XdsTypeName;
  /** The type that the client requests for the referenced name. */
  readonly requestedType: XdsTypeName;
}

function step(
  from: XdsTypeName,
  referencedType: XdsTypeName,
  requestedType = referencedType,
): Step {
  return { from, referencedType, requestedType };
}

/** The types that each client type subscribes to by wildcard. */
const WILDCARDS: Readonly<Record<ViewKind, readonly XdsTypeName[]>> = {
  envoy: ["Cluster", "Listener"],
  grpc: [],
  dubbo: ["Listener"],
};

export interface WalkOptions {
  readonly as: ViewKind;
  /** The initial listener names. gRPC clients request listeners by name. */
  readonly targets: readonly string[];
}

/** Follows resource references as one client would. */
export class ProbeWalk {
  readonly #steps: readonly Step[];
  readonly #wildcards: ReadonlySet<XdsTypeName>;
  readonly #targets: readonly string[];
  readonly #part: ListenerPart;
  /** The references of each received resource, by type and name. */
  readonly #references = new Map<XdsTypeName, Map<string, References>>();

  constructor({ as, targets }: WalkOptions) {
    this.#steps = STEPS[as];
    this.#wildcards = new Set(WILDCARDS[as]);
    this.#targets = targets;
    this.#part = as === "grpc" ? "api_listener" : "filter chains";
  }

  /** The subscribed types, in request order. `names` is empty until a type's names are known. */
  get types(): readonly AdsType[] {
    const first = [...this.#wildcards, ...(this.#targets.length > 0 ? ["Listener" as const] : [])];
    const names = new Set([...first, ...this.#steps.map(({ requestedType }) => requestedType)]);
    return Array.from(names, (name) => {
      const { typeUrl } = xdsType(name);
      if (this.#wildcards.has(name)) return { typeUrl };
      return { typeUrl, names: name === "Listener" ? this.#targets : [] };
    });
  }

  /** Records an ACKed push and returns the updated names of every non-wildcard type. */
  record({ type, incremental, resources, removed }: ProbedPush): NamesByType {
    const known = xdsTypeByUrl(type);
    if (known !== undefined) {
      const { name, wildcard } = known;
      // A state-of-the-world response deletes by omission, but only for wildcard-capable types.
      const references = !incremental && wildcard ? undefined : this.#references.get(name);
      const now = references ?? new Map<string, References>();
      for (const { name: key, content } of resources) {
        now.set(key, content.kind === "any" ? referencesOf(content.any, this.#part) : {});
      }
      for (const key of removed) now.delete(key);
      this.#references.set(name, now);
    }
    return this.#wanted();
  }

  #wanted(): NamesByType {
    const wanted = new Map<XdsTypeName, Set<string>>(
      this.#steps.map(({ requestedType }) => [requestedType, new Set()]),
    );
    for (const one of this.#steps) {
      if (!this.#wildcards.has(one.requestedType)) this.#follow(one, wanted);
    }
    for (const [name, references] of this.#references) {
      const names = wanted.get(name);
      if (names === undefined || this.#wildcards.has(name)) continue;
      for (const key of references.keys()) if (!names.has(key)) references.delete(key);
    }
    const byName = [...wanted].filter(([name]) => !this.#wildcards.has(name));
    return new Map(byName.map(([name, names]) => [xdsType(name).typeUrl, [...names]]));
  }

  #follow(
    { from, referencedType, requestedType }: Step,
    wanted: ReadonlyMap<XdsTypeName, Set<string>>,
  ): void {
    const references = this.#references.get(from) ?? new Map<string, References>();
    const found = wanted.get(requestedType)!;
    // Set iteration visits entries added along the way, which covers nested aggregate clusters.
    const sources = this.#wildcards.has(from) || !wanted.has(from)
      ? references.keys()
      : wanted.get(from)!;
    for (const key of sources) {
      for (const name of references.get(key)?.[referencedType] ?? []) found.add(name);
    }
  }
}
