/**
 * The client side of an xDS v3 aggregated stream (ADS), state of the world or delta. The state
 * machine is pure: the caller passes in response headers and then their validation results, and
 * pulls the next request when it can write.
 *
 * See https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
 */
import type {
  DeltaDiscoveryRequest,
  DiscoveryRequest,
  Node,
  Status,
} from "../../../base/wire/messages.ts";
import { xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import { quote } from "../quote.ts";

/** The ADS variant: state of the world or delta. */
export type AdsVariant = "sotw" | "delta";

/** A type to subscribe to. */
export interface AdsType {
  readonly typeUrl: string;
  /** The resource names. An empty list defers the request. Omit it for a wildcard subscription. */
  readonly names?: readonly string[];
}

export interface AdsClientOptions {
  readonly variant: AdsVariant;
  /**
   * The client's identity. Sent in the first request and, like istiod does, in every
   * state-of-the-world ACK and NACK.
   */
  readonly node: Partial<Node>;
  /** The types to request, in order. */
  readonly types: readonly AdsType[];
  /** Returns the `initial_resource_versions` for a type. Delta only. Default: none. */
  readonly initial?: (typeUrl: string) => Readonly<Record<string, string>>;
  /**
   * Whether to wait for a response before requesting the next type, which reveals the type that
   * makes a server end the stream. Default: false.
   */
  readonly oneByOne?: boolean;
}

/** A request to write. */
export type AdsRequest =
  | { readonly variant: "sotw"; readonly message: Partial<DiscoveryRequest> }
  | { readonly variant: "delta"; readonly message: Partial<DeltaDiscoveryRequest> };

/** The fields of a response other than its resources. */
export interface AdsResponseHead {
  readonly type: string;
  readonly nonce: string;
  /** `version_info` or `system_version_info`. */
  readonly version: string;
}

/** The classification of a response. */
export type AdsReceived =
  /** The caller must validate the response and then call `settle`. */
  | { readonly kind: "response"; readonly type: string; readonly first: boolean }
  /** The type was never requested. No reply is sent. */
  | { readonly kind: "unasked"; readonly type: string }
  /** The response violates the protocol. The caller should end the stream with this message. */
  | { readonly kind: "unfit"; readonly message: string };

/** The state of one type, for status. */
export interface AdsTypeStatus {
  readonly type: string;
  /** The number of subscribed names. Absent for a wildcard subscription. */
  readonly names?: number;
  /** Whether the type has been requested. */
  readonly asked: boolean;
  /** Whether any response has arrived. */
  readonly answered: boolean;
  /** The version of the last accepted response. */
  readonly version?: string;
  /** Whether a response is awaiting validation. */
  readonly pending: boolean;
  readonly acks: number;
  readonly nacks: number;
  /** The message of the last NACK, truncated to 2,000 characters. */
  readonly lastNack?: string;
}

/** A stored NACK message is truncated to this many characters. */
const MAX_NACK_LENGTH = 2000;

interface Subscription {
  readonly typeUrl: string;
  /** The subscribed names, or undefined for a wildcard subscription. */
  names: readonly string[] | undefined;
  /** The names last sent to the server. */
  sentNames: readonly string[] | undefined;
  asked: boolean;
  answered: boolean;
  /** Whether the client has stopped waiting for the first response. */
  waitSkipped: boolean;
  /** The version of the last accepted response. Empty before the first. */
  version: string;
  /** The nonce of the last settled response. Empty before the first. */
  nonce: string;
  /** The versions of unsettled responses, by nonce. */
  readonly pending: Map<string, string>;
  acks: number;
  nacks: number;
  lastNack: string | undefined;
}

/** A queued ACK or NACK. */
interface Reply {
  readonly subscription: Subscription;
  /** The version to report: the new one in an ACK, the last accepted one in a NACK. */
  readonly version: string;
  readonly nonce: string;
  readonly error: Status | undefined;
}

/** The client-side state machine of one ADS stream. */
export class AdsClientMachine {
  readonly #options: AdsClientOptions;
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #replies: Reply[] = [];
  #nodeSent = false;

  constructor(options: AdsClientOptions) {
    this.#options = options;
    for (const type of options.types) this.subscribe(type);
  }

  /** Subscribes to another type, requested after the existing ones. Ignores a duplicate. */
  subscribe(type: AdsType): void {
    if (this.#subscriptions.has(type.typeUrl)) return;
    const { typeUrl, names } = type;
    this.#subscriptions.set(typeUrl, {
      typeUrl,
      names,
      sentNames: undefined,
      asked: false,
      answered: false,
      waitSkipped: false,
      version: "",
      nonce: "",
      pending: new Map(),
      acks: 0,
      nacks: 0,
      lastNack: undefined,
    });
  }

  /**
   * Replaces the subscribed names of a type. An empty list unsubscribes from all of them. Throws a
   * TypeError if the type is not subscribed to by name.
   */
  setNames(typeUrl: string, names: readonly string[]): void {
    const subscription = this.#subscriptions.get(typeUrl);
    if (subscription?.names === undefined) {
      throw new TypeError(`${quote(typeUrl)} is not subscribed to by name`);
    }
    subscription.names = names;
  }

  /** Repeats the first request of a type, with the `initial` versions of that moment. */
  reopen(typeUrl: string): void {
    const subscription = this.#subscriptions.get(typeUrl);
    if (subscription !== undefined) subscription.asked = false;
  }

  /** Returns the next due request and marks it sent. ACKs and NACKs precede new subscriptions. */
  next(): AdsRequest | undefined {
    const reply = this.#replies.shift();
    if (reply !== undefined) return this.#reply(reply);
    for (const subscription of this.#subscriptions.values()) {
      if (!subscription.asked) {
        if (subscription.names?.length === 0) continue; // an empty list would be a wildcard
        return this.#open(subscription);
      }
      const update = this.#namesUpdate(subscription);
      if (update !== undefined) return update;
      if (this.#options.oneByOne && !subscription.answered && !subscription.waitSkipped) {
        return undefined;
      }
    }
    return undefined;
  }

  /**
   * Stops waiting for outstanding responses, so that the next type can be requested. See
   * {@link AdsClientOptions.oneByOne}.
   */
  stopWaiting(): void {
    for (const subscription of this.#subscriptions.values()) {
      if (subscription.asked) subscription.waitSkipped = true;
    }
  }

  /** Whether this type has been requested from the server. */
  hasRequested(type: string): boolean {
    return this.#subscriptions.get(type)?.asked === true;
  }

  /** Handles a response head. If the result is `response`, the caller must call {@link settle}. */
  receive({ type, nonce, version }: AdsResponseHead): AdsReceived {
    const subscription = this.#subscriptions.get(type);
    if (subscription === undefined || !subscription.asked) return { kind: "unasked", type };
    const due = this.#replies.filter((reply) => reply.subscription === subscription).length;
    const violation = checkResponse({ ...subscription, due }, nonce, version);
    if (violation !== undefined) return { kind: "unfit", message: violation };
    const first = !subscription.answered;
    subscription.answered = true;
    subscription.pending.set(nonce, version);
    return { kind: "response", type, first };
  }

  /** Queues an ACK, or a NACK with `error`. Throws a TypeError if no such response is pending. */
  settle(type: string, nonce: string, error?: Status): void {
    const subscription = this.#subscriptions.get(type);
    const version = subscription?.pending.get(nonce);
    if (subscription === undefined || version === undefined) {
      throw new TypeError(`no pending response with nonce ${quote(nonce)} for ${quote(type)}`);
    }
    subscription.pending.delete(nonce);
    subscription.nonce = nonce;
    if (error === undefined) {
      subscription.acks++;
      subscription.version = version;
    } else {
      subscription.nacks++;
      subscription.lastNack = error.message.slice(0, MAX_NACK_LENGTH);
    }
    this.#replies.push({ subscription, version: subscription.version, nonce, error });
  }

  /** Returns the status of each type, in request order. */
  status(): AdsTypeStatus[] {
    return [...this.#subscriptions.values()].map((subscription) => ({
      type: subscription.typeUrl,
      ...(subscription.names === undefined ? {} : { names: subscription.names.length }),
      asked: subscription.asked,
      answered: subscription.answered,
      ...(subscription.acks === 0 ? {} : { version: subscription.version }),
      pending: subscription.pending.size > 0,
      acks: subscription.acks,
      nacks: subscription.nacks,
      ...(subscription.lastNack === undefined ? {} : { lastNack: subscription.lastNack }),
    }));
  }

  #open(subscription: Subscription): AdsRequest {
    const { typeUrl, names = [] } = subscription;
    const { variant, initial } = this.#options;
    subscription.asked = true;
    subscription.sentNames = names;
    const node = this.#node(!this.#nodeSent);
    if (variant === "sotw") {
      // Pinnace sends empty stand-ins for missing names to a client that reports no version, and
      // they would look like real resources.
      const version = xdsTypeByUrl(typeUrl)?.wildcard === false ? { versionInfo: "unknown" } : {};
      return { variant, message: { ...node, ...version, typeUrl, resourceNames: names } };
    }
    const initialResourceVersions = initial?.(typeUrl) ?? {};
    return {
      variant,
      message: { ...node, typeUrl, resourceNamesSubscribe: names, initialResourceVersions },
    };
  }

  /** Returns the request that updates the subscribed names, if they have changed. */
  #namesUpdate(subscription: Subscription): AdsRequest | undefined {
    const { typeUrl, names, sentNames = [], version, nonce, pending } = subscription;
    if (names === undefined || sameNames(names, sentNames)) return undefined;
    const { variant } = this.#options;
    if (variant === "sotw") {
      // A request sent now could be taken as an ACK of the pending response. The real ACK or NACK
      // carries the new names anyway.
      if (pending.size > 0) return undefined;
      subscription.sentNames = names;
      const message = { versionInfo: version, resourceNames: names, typeUrl, responseNonce: nonce };
      return { variant, message };
    }
    subscription.sentNames = names;
    const [before, now] = [new Set(sentNames), new Set(names)];
    const message = {
      typeUrl,
      resourceNamesSubscribe: names.filter((name) => !before.has(name)),
      resourceNamesUnsubscribe: sentNames.filter((name) => !now.has(name)),
    };
    return { variant, message };
  }

  #reply({ subscription, version, nonce, error }: Reply): AdsRequest {
    const { typeUrl, names = [] } = subscription;
    const { variant } = this.#options;
    const errorField = error === undefined ? {} : { errorDetail: error };
    const node = this.#node(variant === "sotw");
    if (variant === "delta") {
      return { variant, message: { ...node, typeUrl, responseNonce: nonce, ...errorField } };
    }
    subscription.sentNames = names;
    return {
      variant,
      message: {
        ...node,
        versionInfo: version,
        resourceNames: names,
        typeUrl,
        responseNonce: nonce,
        ...errorField,
      },
    };
  }

  #node(due: boolean): { readonly node?: Node } {
    if (!due) return {};
    this.#nodeSent = true;
    return { node: this.#options.node as Node };
  }
}

function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a === b || a.length === b.length && a.every((name, i) => name === b[i]);
}

/** Maximum length of a nonce or version, in characters. Both are stored and echoed back. */
const MAX_TOKEN_LENGTH = 4096;

/** Maximum number of responses per type that are unsettled or whose reply is not yet written. */
const MAX_PENDING = 100;

/** The outstanding responses of one type. */
interface OutstandingResponses {
  readonly typeUrl: string;
  /** The versions of unsettled responses, by nonce. */
  readonly pending: ReadonlyMap<string, string>;
  /** The number of ACKs and NACKs not yet written. */
  readonly due: number;
}

/** Returns the reason why a response cannot be acknowledged, or undefined if it can. */
function checkResponse(
  { typeUrl, pending, due }: OutstandingResponses,
  nonce: string,
  version: string,
): string | undefined {
  const subject = `response for ${quote(typeUrl)}`;
  if (nonce === "") {
    return `${subject} has no nonce and cannot be acknowledged`;
  }
  if (nonce.length > MAX_TOKEN_LENGTH) {
    return `${subject} has a nonce of more than ${MAX_TOKEN_LENGTH} characters`;
  }
  if (version.length > MAX_TOKEN_LENGTH) {
    return `${subject} has a version of more than ${MAX_TOKEN_LENGTH} characters`;
  }
  if (pending.has(nonce)) {
    return `${subject} reuses the nonce ${quote(nonce)} of a pending response`;
  }
  if (pending.size + due >= MAX_PENDING) {
    return `server sent ${MAX_PENDING} responses for ${quote(typeUrl)} without waiting for an ACK`;
  }
  return undefined;
}
