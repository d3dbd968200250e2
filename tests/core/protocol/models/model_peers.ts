/**
 * Models of a correct client for each protocol. They implement the client side of the protocol
 * independently of the state machines.
 */
import type { Push } from "../../../../lib/core/protocol/stream.ts";
import type {
  DeltaDiscoveryRequest,
  DiscoveryRequest,
  RequestResources,
} from "../../../../lib/base/wire/messages.ts";

/** A client's subscription to one type. */
export interface Wanted {
  readonly all: boolean;
  readonly names: readonly string[];
}

export interface TypeRules {
  readonly type: string;
  /** Whether omitting a name from a full push removes it. */
  readonly complete: boolean;
}

/** The client's state for one type. Requests reflect its latest state. */
export interface ModelPeer<Request> {
  readonly type: string;
  readonly held: ReadonlyMap<string, string>;
  /** The number of subscription changes so far. */
  readonly epoch: number;
  readonly wanted: Wanted;
  /** Starts a new stream and returns the first request, unless the subscription is empty. */
  connect(versions: boolean): Request | undefined;
  /** Applies or rejects a push and returns the ACK or NACK. */
  take(push: Push, accept: boolean): Request;
  /** Changes the subscription. Returns undefined if the protocol cannot express the change. */
  rename(wanted: Wanted): Request | undefined;
  /** Reopens the type on the live stream. Returns undefined if the protocol has no such request. */
  reopen(versions: boolean): Request | undefined;
  /** Returns a request with the nonce of an earlier push, if there is one. */
  stale(): Request | undefined;
  /** Toggles between incremental and full pushes. */
  flip(): void;
  wants(name: string): boolean;
}

const NODE = { id: "model" };
const REFUSAL = { errorDetail: { code: 3, message: "refused by the model", details: [] } };

/** Returns the result of applying a push to `held`. */
export function applied(push: Push, held: ReadonlyMap<string, string>, complete: boolean) {
  const { content } = push;
  const full = content.kind === "full";
  const next = new Map(full && complete ? [] : held);
  if (!full) { for (const name of content.diff.removed) next.delete(name); }
  for (const { name, version } of full ? content.collection : content.diff.changed) {
    next.set(name, version);
  }
  return next;
}

abstract class Peer<Request> implements ModelPeer<Request> {
  readonly type: string;
  readonly complete: boolean;
  held = new Map<string, string>();
  wanted: Wanted;
  epoch = 0;
  nonces: string[] = [];
  /** Whether the client applies the valid part of a push that it NACKs, as Envoy does. */
  readonly partial: boolean;
  readonly poison: (name: string, version: string) => boolean;

  constructor({ type, complete }: TypeRules, wanted: Wanted, options: PeerOptions = {}) {
    this.type = type;
    this.complete = complete;
    this.wanted = wanted;
    this.partial = options.partial ?? false;
    this.poison = options.poison ?? (() => false);
  }

  abstract connect(versions: boolean): Request | undefined;
  abstract answer(nonce: string, accept: boolean): Request;
  abstract rename(wanted: Wanted): Request | undefined;
  abstract reopen(versions: boolean): Request | undefined;

  take(push: Push, accept: boolean): Request {
    this.nonces.push(push.nonce);
    const next = applied(push, this.held, this.complete);
    if (accept) this.held = next;
    else if (this.partial) {
      for (const [name, version] of next) {
        if (!this.poison(name, version)) this.held.set(name, version);
      }
      for (const name of [...this.held.keys()]) if (!next.has(name)) this.held.delete(name);
    }
    this.forget();
    return this.answer(push.nonce, accept);
  }

  stale(): Request | undefined {
    const old = this.nonces.at(-2);
    return old === undefined ? undefined : this.answer(old, this.nonces.length % 3 !== 0);
  }

  flip(): void {}

  wants(name: string): boolean {
    return this.wanted.all || this.wanted.names.includes(name);
  }

  forget(): void {
    for (const name of [...this.held.keys()]) if (!this.wants(name)) this.held.delete(name);
  }
}

/** Controls how a model client rejects pushes. */
export interface PeerOptions {
  readonly partial?: boolean;
  readonly poison?: (name: string, version: string) => boolean;
}

/** A state-of-the-world xDS client. */
export class SotwPeer extends Peer<DiscoveryRequest> {
  #explicit = false;

  connect(versions: boolean): DiscoveryRequest | undefined {
    // On a new stream, an old nonce is equivalent to none.
    const nonce = versions ? this.nonces.at(-1) ?? "" : "";
    this.nonces = [];
    this.#explicit = false;
    if (!this.wanted.all && this.wanted.names.length === 0) return undefined;
    return this.#request(nonce, true);
  }

  answer(nonce: string, accept: boolean): DiscoveryRequest {
    return this.#request(nonce, accept);
  }

  rename(wanted: Wanted): DiscoveryRequest | undefined {
    // Until names have been sent, an empty list is a wildcard and cannot mean "nothing".
    if (!this.#explicit && !wanted.all && wanted.names.length === 0) return undefined;
    this.wanted = wanted;
    this.epoch++;
    this.forget();
    return this.#request(this.nonces.at(-1) ?? "", true);
  }

  reopen(): DiscoveryRequest | undefined {
    if (!this.wanted.all && this.wanted.names.length === 0) return undefined;
    return this.#request("", true);
  }

  #request(responseNonce: string, accept: boolean): DiscoveryRequest {
    const { all, names } = this.wanted;
    const resourceNames = all && (this.#explicit || names.length > 0) ? ["*", ...names] : names;
    if (resourceNames.length > 0) this.#explicit = true;
    const request = { versionInfo: "", node: { ...NODE } as never, resourceLocators: [] };
    const full = { ...request, resourceNames, typeUrl: this.type, responseNonce };
    return accept ? full : { ...full, ...REFUSAL };
  }
}

/** A delta xDS client. */
export class DeltaPeer extends Peer<DeltaDiscoveryRequest> {
  connect(versions: boolean): DeltaDiscoveryRequest | undefined {
    this.nonces = [];
    if (!versions) this.held.clear();
    const { all, names } = this.wanted;
    if (!all && names.length === 0) return undefined;
    return this.#request({
      resourceNamesSubscribe: all && names.length > 0 ? ["*", ...names] : names,
      initialResourceVersions: Object.fromEntries(this.held),
    });
  }

  answer(responseNonce: string, accept: boolean): DeltaDiscoveryRequest {
    return this.#request(accept ? { responseNonce } : { responseNonce, ...REFUSAL });
  }

  rename(wanted: Wanted): DeltaDiscoveryRequest | undefined {
    const before = this.wanted;
    this.wanted = wanted;
    this.epoch++;
    this.forget();
    const [had, has] = [listed(before), listed(wanted)];
    return this.#request({
      resourceNamesSubscribe: has.filter((name) => !had.includes(name)),
      resourceNamesUnsubscribe: had.filter((name) => !has.includes(name)),
      responseNonce: this.epoch % 2 === 0 ? "" : this.nonces.at(-2) ?? "",
    });
  }

  reopen(): undefined {
    return undefined;
  }

  #request(parts: Partial<DeltaDiscoveryRequest>): DeltaDiscoveryRequest {
    return {
      node: { ...NODE } as never,
      typeUrl: this.type,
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

/** An MCP v1alpha1 sink. */
export class McpPeer extends Peer<RequestResources> {
  incremental: boolean;

  constructor(type: string, incremental: boolean, options: PeerOptions = {}) {
    super({ type, complete: true }, { all: true, names: [] }, options);
    this.incremental = incremental;
  }

  connect(versions: boolean): RequestResources {
    this.nonces = [];
    return this.#request("", true, versions);
  }

  answer(nonce: string, accept: boolean): RequestResources {
    return this.#request(nonce, accept, false);
  }

  rename(): undefined {
    return undefined;
  }

  reopen(versions: boolean): RequestResources {
    return this.#request("", true, versions);
  }

  override flip(): void {
    this.incremental = !this.incremental;
  }

  #request(responseNonce: string, accept: boolean, versions: boolean): RequestResources {
    return {
      collection: this.type,
      initialResourceVersions: versions ? Object.fromEntries(this.held) : {},
      responseNonce,
      incremental: this.incremental,
      ...(accept ? {} : REFUSAL),
    };
  }
}

function listed({ all, names }: Wanted): string[] {
  return all ? ["*", ...names] : [...names];
}
