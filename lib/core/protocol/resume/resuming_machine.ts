/**
 * The source's side of the short resume. It expands the short forms to the full list of versions
 * before the wrapped machine sees the request, so both kinds of resume have the same outcome.
 */
import { kindByCollection, kindByTypeUrl } from "../../../base/model/kind.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { quote } from "../quote.ts";
import type { ServedType } from "../resolve.ts";
import type {
  Event,
  Push,
  Received,
  ReplySummary,
  StreamMachine,
  SubscriptionStatus,
} from "../stream.ts";
import type { Failure, MachineOptions } from "../subscriptions.ts";
import {
  BUCKETS_KEY,
  describeBuckets,
  DIGEST_KEY,
  expandDifferences,
  type ResourceVersions,
  versionsOf,
} from "./digest.ts";
import { Blocks } from "../../../base/model/blocks.ts";

/** A request of MCP or of delta xDS. */
type ResumeRequest =
  & { readonly initialResourceVersions: ResourceVersions; readonly node?: unknown }
  & ({ readonly collection: string } | { readonly typeUrl: string });

/** A first request that the wrapped machine has not seen yet. */
interface Resume<Request> {
  readonly request: Request;
  readonly served: ServedType;
  /** The collection whose buckets were sent. */
  described?: Collection;
}

/** Wraps the machine of a peer that subscribes only to whole Istio kinds, as Pinnace does. */
export class ResumingMachine<Request extends ResumeRequest> implements StreamMachine<Request> {
  readonly #inner: StreamMachine<Request>;
  readonly #options: MachineOptions;
  /** The Istio types requested so far. Only the first request of each may have a digest. */
  readonly #requested = new Set<string>();
  readonly #resumes = new Map<string, Resume<Request>>();
  /** The outcome of requests that were passed on late. It is reported with the next request. */
  readonly #events: Event[] = [];
  #failure: Failure | undefined;
  #snapshot: Snapshot | undefined;
  /** Only the first xDS request has a node, and a later one may be passed on before it. */
  #node: unknown;
  #nonces = 0;

  /** `options` are those of `inner`. */
  constructor(inner: StreamMachine<Request>, options: MachineOptions) {
    this.#inner = inner;
    this.#options = options;
  }

  receive(request: Request): Received {
    this.#node ??= request.node;
    const type = "collection" in request ? request.collection : request.typeUrl;
    const versions = request.initialResourceVersions;
    const described = this.#resumes.get(type)?.described;
    this.#resumes.delete(type);
    if (!this.#requested.has(type) && (kindByCollection(type) ?? kindByTypeUrl(type))) {
      this.#requested.add(type);
      this.#open(type, request);
    } else if (described === undefined || !Object.hasOwn(versions, BUCKETS_KEY)) {
      this.#pass(request, versions);
    } else {
      const all = expandDifferences(versions, described);
      if (all !== undefined) this.#pass(request, all);
      else {
        const message = `${quote(type)}: ${BUCKETS_KEY} must have a 0 or 1 for each bucket`;
        this.#failure ??= { ok: false, code: "INVALID_ARGUMENT", message };
      }
    }
    return this.#failure ?? { ok: true, events: this.#events.splice(0) };
  }

  retarget(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
    this.#inner.retarget(snapshot);
    for (const [type, resume] of this.#resumes) this.#passIfEqual(type, resume);
  }

  next(): Push | undefined {
    for (const [type, resume] of this.#resumes) {
      const collection = this.#undescribed(resume);
      if (collection === undefined) continue;
      const { empty } = resume.served;
      resume.described = collection;
      const nonce = `${this.#options.prefix}buckets-${++this.#nonces}`;
      const content = { kind: "delta", diff: empty.diff(empty) } as const;
      return { type, nonce, version: describeBuckets(collection), content };
    }
    return this.#inner.next();
  }

  status(): readonly SubscriptionStatus[] {
    const resuming = Array.from(this.#resumes, ([type, { described }]) => (
      { type, pending: described !== undefined, acks: 0, nacks: 0, parked: 0 }
    ));
    return [...this.#inner.status(), ...resuming].sort((a, b) => (a.type < b.type ? -1 : 1));
  }

  replySummary(): ReplySummary {
    const summary = this.#inner.replySummary();
    return this.#resumes.size === 0 ? summary : { ...summary, complete: false };
  }

  get blocks(): Blocks | undefined {
    return this.#inner.blocks;
  }

  names(type: string): ReadonlySet<string> | undefined {
    return this.#inner.names?.(type);
  }

  accepted(type: string): Collection | undefined {
    return this.#inner.accepted?.(type);
  }

  #open(type: string, request: Request): void {
    const versions = request.initialResourceVersions;
    const found = Object.hasOwn(versions, DIGEST_KEY) && this.#options.resolver.resolve(type);
    if (!found || found.kind !== "served") return this.#pass(request, versions);
    const resume = { request, served: found.type };
    this.#resumes.set(type, resume);
    this.#passIfEqual(type, resume);
  }

  #passIfEqual(type: string, resume: Resume<Request>): void {
    const collection = this.#undescribed(resume);
    if (collection?.version !== resume.request.initialResourceVersions[DIGEST_KEY]) return;
    this.#resumes.delete(type);
    this.#pass(resume.request, versionsOf(collection!));
  }

  /** Returns the current collection, unless there is none or the peer's answer is awaited. */
  #undescribed({ served, described }: Resume<Request>): Collection | undefined {
    return described === undefined
      ? this.#snapshot && served.collection(this.#snapshot)
      : undefined;
  }

  #pass(request: Request, initialResourceVersions: ResourceVersions): void {
    const received = this.#inner.receive({ ...request, node: this.#node, initialResourceVersions });
    if (received.ok) this.#events.push(...received.events);
    else this.#failure ??= received;
  }
}
