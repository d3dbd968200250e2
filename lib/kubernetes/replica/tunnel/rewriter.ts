/**
 * An edge marks the objects whose endpoints can be reached only through its tunnel. This replaces
 * those private addresses with the assigned tunnel ports, and a placeholder for the replica's
 * address. No I/O.
 */
import { isMarked, TUNNEL_KINDS } from "../../../sites/tunnel/marks.ts";
import { isResolvedAtSite, rewrite } from "../../../sites/tunnel/rewrite.ts";
import { type Use, usesOf } from "../../../sites/tunnel/roles.ts";
import { endpointsOf, targetsByPort } from "../../../sites/tunnel/targets.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import type { Assignment } from "./ports.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { TunnelSettings, TunnelTarget } from "../../../base/model/tunnel.ts";
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import type { DeliveryState } from "../../../sources/receiver/backend.ts";
import { isOutOfService } from "../../../core/snapshot/instances.ts";
import { refuseOwnPorts } from "../../../sites/tunnel/own_ports.ts";

interface Marked {
  readonly kind: string;
  readonly resource: Resource;
  /** The targets of each endpoint. */
  readonly endpoints: readonly (readonly TunnelTarget[])[];
  readonly uses: readonly Use[];
  readonly isResolvedAtSite?: boolean;
  readonly unsupported?: BlockCause;
  /** The last result. Plans cache by the identity of a resource. */
  rewritten?: { readonly ports: string; readonly resource: Resource | undefined };
}

/** By object key. */
export type WantedObjects = ReadonlyMap<string, Omit<Marked, "rewritten">>;

/** Its generators yield after each object, so that tunnels are served meanwhile. */
export class Rewriter {
  readonly #address: string;
  readonly #marked = new WeakMap<Resource, Marked | undefined>();

  constructor(address: string) {
    this.#address = address;
  }

  /** Returns the objects that need ports. */
  *wanted(state: DeliveryState): Generator<void, WantedObjects> {
    const wanted = new Map<string, Marked>();
    for (const [key, marked] of this.#newest(state)) {
      if (!state.refused.get(key)?.hasRefusedEndpoints) wanted.set(key, marked);
      yield;
    }
    return wanted;
  }

  /** In the result, only an object whose endpoints are refused can have the site's addresses. */
  *apply<State extends DeliveryState>(
    state: State,
    assignment: Assignment,
  ): Generator<void, State> {
    const refused = new Map(state.refused);
    const resolvedAtSite = new Set<string>();
    const accepted: Pick<Marked, "kind" | "resource">[] = [];
    for (const [key, marked] of this.#newest(state)) {
      yield;
      const { kind } = marked;
      if (marked.isResolvedAtSite) resolvedAtSite.add(marked.resource.name);
      const earlier = refused.get(key);
      const resource = this.#rewrite(marked, assignment);
      const cause = earlier?.cause ?? marked.unsupported ?? assignment.refused.get(key);
      if (cause === undefined) accepted.push({ kind, resource: resource! });
      else {
        // An entry that would lose all its endpoints for lack of ports stays as it is.
        const isMapped = resource !== undefined &&
          (marked.uses.length === 0 || !isOutOfService(resource));
        const hasRefusedEndpoints = !isMapped || earlier?.hasRefusedEndpoints === true;
        refused.set(key, {
          kind,
          cause,
          hasRefusedEndpoints,
          resource: isMapped ? resource : marked.resource,
        });
      }
    }
    const collections = new Map(state.collections);
    for (const kind of TUNNEL_KINDS.filter((one) => collections.has(one))) {
      const collection = collections.get(kind)!;
      const replaced = accepted.filter((one) => one.kind === kind).map(({ resource }) => resource);
      const dropped = [...collection].filter((one) => this.#read(kind, one))
        .map(({ name }) => name).filter((name) => refused.has(keyOf({ kind, name })));
      collections.set(kind, collection.patch(replaced, dropped));
    }
    return { ...state, collections, refused, resolvedAtSite };
  }

  /** Yields each object whose newest version is marked, with its key. */
  *#newest({ collections, refused }: DeliveryState): Generator<[string, Marked], void> {
    for (const kind of TUNNEL_KINDS) {
      for (const resource of collections.get(kind) ?? []) {
        const marked = this.#read(kind, resource);
        const key = keyOf({ kind, name: resource.name });
        if (marked && !refused.has(key)) yield [key, marked];
      }
    }
    for (const [key, { kind, resource }] of refused) {
      const marked = this.#read(kind, resource);
      if (marked) yield [key, marked];
    }
  }

  #read(kind: string, resource: Resource): Marked | undefined {
    if (!this.#marked.has(resource)) {
      this.#marked.set(resource, isMarked(kind, resource) ? read(kind, resource) : undefined);
    }
    return this.#marked.get(resource);
  }

  #rewrite(marked: Marked, { portOf }: Assignment): Resource | undefined {
    const ports = marked.endpoints.flat().map(portOf).join();
    if (marked.rewritten?.ports !== ports) {
      const resource = rewrite(marked.kind, marked.resource, { address: this.#address, portOf });
      marked.rewritten = { ports, resource };
    }
    return marked.rewritten.resource;
  }
}

function read(kind: string, resource: Resource): Marked {
  const found = endpointsOf(kind, resource);
  if ("unsupported" in found) return { kind, resource, endpoints: [], uses: [], ...found };
  const endpoints = found.endpoints.map((one) => [...targetsByPort(one, found.ports).values()]);
  const uses = usesOf(resource.name, decodeObject(kind, resource), found);
  return { kind, resource, endpoints, uses, isResolvedAtSite: isResolvedAtSite(kind, resource) };
}

/** Refuses the objects that are not tunnelled, but lead to the tunnel ports of these replicas. */
export function* refuseEndpointsAt<State extends DeliveryState>(
  replicas: readonly TunnelSettings[],
  state: State,
): Generator<void, State> {
  const refused = new Map(state.refused);
  const check = (kind: string, resource: Resource): void => {
    if (!TUNNEL_KINDS.includes(kind) || isMarked(kind, resource)) return;
    const cause = replicas.values().map((one) => refuseOwnPorts(kind, resource, one)).find(Boolean);
    if (cause === undefined) return;
    refused.set(keyOf({ kind, name: resource.name }), {
      kind,
      resource,
      cause,
      hasRefusedEndpoints: true,
    });
  };
  for (const [kind, collection] of state.collections) {
    for (const resource of collection) {
      check(kind, resource);
      yield;
    }
  }
  for (const { kind, resource } of state.refused.values()) check(kind, resource);
  return { ...state, refused };
}
