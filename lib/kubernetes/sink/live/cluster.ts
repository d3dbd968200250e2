/**
 * A connection to one cluster, with a live index of its objects. A kind is watched from its first
 * use: in all namespaces if the account may, and otherwise namespace by namespace.
 */
import type { Clock } from "../../../base/util/clock.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { type ApiClient, MAX_IN_FLIGHT } from "../../api/client.ts";
import { ApiError, hasStatus } from "../../api/errors.ts";
import { type ApiObject, ApiResources, type Scope, SERVICE } from "../../api/resources.ts";
import { ObjectIndex } from "./object_index.ts";
import { ClusterHolders } from "./cluster_holders.ts";
import { lookupKeysOf } from "./index_keys.ts";
import { Readers } from "../../../base/util/indexes/readers.ts";
import { type LiveObject, OWNER_KEY, summarizeLive } from "./objects.ts";
import { LabelSearch } from "../../api/label_search.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import type { TunnelPlaces } from "./placement.ts";
import type { Recovery } from "./recovery.ts";

/** Gets the old and the new state of a changed object, each with the keys that find it. */
export type ChangeListener = (object: LiveObject, keys: readonly string[]) => void;

/** Why a scope cannot be watched. */
export type ScopeFailure = ApiError | "excluded" | "too many";

/** A watch that is starting, running, or has failed with `result`. */
interface Watch {
  readonly result: Promise<ApiError | undefined>;
  isRunning: boolean;
}

/** Each watch takes a connection. Services, which are optional, cannot use up the limit. */
const MAX_WATCHES = { istio: 2000, service: 1000 };

/** The time before a failed watch is tried again, in milliseconds. Services are optional. */
const RETRY_AFTER = { istio: 2000, service: 300_000 };

/** The interval of the check that notices an outage while there is nothing to write. */
const PROBE_INTERVAL = 10_000;

export class Cluster implements Disposable {
  readonly resources: ApiResources;
  readonly objects: ObjectIndex = new ObjectIndex((object) => this.#notify(object));
  readonly holders: ClusterHolders = new ClusterHolders(this.objects);
  /** The listeners that are called only for the objects that have certain index keys. */
  readonly readers: Readers<ChangeListener> = new Readers();
  readonly clock: Clock;
  /** The value of `kubernetes.namespaces`. */
  readonly namespaces: readonly string[] | undefined;
  /** Aborted on disposal, and with the error as its reason on an outage. */
  readonly signal: AbortSignal;
  /** Set by a replica that has tunnels. */
  tunnels: TunnelPlaces | undefined;
  /** Set if the connection follows an outage. */
  recovery: Recovery | undefined;
  readonly #abort = new AbortController();
  readonly #owners: LabelSearch;
  readonly #watches = new Map<string, Watch>();
  readonly #listeners = new Set<ChangeListener>();

  constructor(
    client: ApiClient,
    namespaces: readonly string[] | undefined,
    clock: Clock,
    signal: AbortSignal,
  ) {
    this.resources = new ApiResources(client);
    this.namespaces = namespaces;
    this.clock = clock;
    this.signal = AbortSignal.any([signal, this.#abort.signal]);
    this.#owners = new LabelSearch(this.resources, OWNER_KEY, clock, this.signal);
  }

  /** Ends all use of the connection. The sink then reports `error` and starts again. */
  fail(error: unknown): void {
    this.#abort.abort(error);
  }

  /** Resolves once `check` has succeeded, and repeats it from then on. */
  async monitor(check: () => Promise<void>, interval?: number): Promise<void> {
    await check();
    this.repeat(check, interval);
  }

  /** Calls `check` every `interval` milliseconds, and fails if it rejects. */
  repeat(check: () => Promise<void>, interval: number = PROBE_INTERVAL): void {
    const loop = async () => {
      while (true) {
        await this.clock.sleep(interval, this.signal);
        if (this.signal.aborted) return;
        await check();
      }
    };
    loop().catch((error) => this.fail(error));
  }

  /** Calls the listener for every change. A listener per site belongs in {@link readers}. */
  subscribe(listener: ChangeListener): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** Whether the index has the objects of this scope. */
  isWatched({ kind, namespace }: Scope): boolean {
    return ["", namespace].some((one) => this.#watches.get(`${kind}/${one}`)?.isRunning);
  }

  /** Resolves once the scope is watched, or with the reason why it cannot be. */
  async watch(scope: Scope): Promise<ScopeFailure | undefined> {
    if (this.isWatched(scope)) return undefined;
    if (this.namespaces?.includes(scope.namespace) === false) return "excluded";
    if (this.namespaces === undefined) {
      const failure = await this.#start({ kind: scope.kind, namespace: "" });
      if (!hasStatus(failure, 403)) return failure;
    }
    return await this.#start(scope);
  }

  /**
   * Finds the scopes in which an owner has objects. Looks in `candidates` if the account cannot
   * list all namespaces. Skips kinds that are not installed or not allowed, and resolves with
   * undefined if every list was forbidden.
   */
  async findScopes(
    label: string,
    kinds: readonly string[],
    candidates: readonly string[],
    signal: AbortSignal,
  ): Promise<Scope[] | undefined> {
    const found: Scope[] = [];
    let isAllowed = false;
    /** Resolves with false if the list is forbidden. */
    const search = async (scope: Scope) => {
      try {
        const namespaces = this.isWatched(scope)
          ? [...this.objects.ownedBy(label)].filter(({ kind }) => kind === scope.kind)
            .map(({ name }) => namespaceOf(name))
          : await untilAborted(this.#owners.namespacesOf(scope, label), signal);
        for (const namespace of new Set(namespaces)) found.push({ kind: scope.kind, namespace });
      } catch (error) {
        if (!hasStatus(error, 403, 404)) throw error;
        if (error.status === 403) return false;
      }
      return isAllowed = true;
    };
    await forEachConcurrently(kinds, MAX_IN_FLIGHT, async (kind) => {
      if (this.namespaces === undefined && await search({ kind, namespace: "" })) return;
      for (const namespace of candidates) await search({ kind, namespace });
    });
    return isAllowed ? found : undefined;
  }

  /** Reads one object again, after a write has shown that the index is outdated. */
  async refresh(kind: string, name: string, signal: AbortSignal): Promise<void> {
    const before = this.objects.get(kind, name);
    const [namespace, shortName] = name.split("/") as [string, string];
    const query = { fieldSelector: `metadata.name=${shortName}` }; // needs no `get` permission
    const read = (object: ApiObject) => summarizeLive(kind, object);
    const [found] = (await this.resources.list({ kind, namespace }, query, read, signal)).objects;
    if (found !== undefined) this.objects.observe(found);
    else if (before !== undefined) this.objects.deleted(before);
  }

  [Symbol.dispose](): void {
    this.#abort.abort();
  }

  #start(scope: Scope): Promise<ScopeFailure | undefined> {
    const key = `${scope.kind}/${scope.namespace}`;
    const known = this.#watches.get(key);
    if (known !== undefined) return known.result;
    const limit = scope.kind === SERVICE ? MAX_WATCHES.service : MAX_WATCHES.istio;
    if (this.#watches.size >= limit) return Promise.resolve("too many");
    const { promise: result, resolve, reject } = Promise.withResolvers<ApiError | undefined>();
    const watch = { result, isRunning: false };
    this.#watches.set(key, watch);
    this.#follow(scope, () => {
      watch.isRunning = true;
      resolve(undefined);
    }).catch(async (error) => {
      const isOptional = scope.kind === SERVICE && error instanceof ApiError;
      if (!isOptional && !hasStatus(error, 403, 404)) {
        this.fail(error);
        return reject(error);
      }
      resolve(error);
      if (watch.isRunning) {
        watch.isRunning = false;
        this.#watches.set(key, { result: Promise.resolve(error), isRunning: false });
        this.objects.listed(scope, [], false);
      }
      await this.clock.sleep(isOptional ? RETRY_AFTER.service : RETRY_AFTER.istio, this.signal);
      this.#watches.delete(key);
    });
    return result;
  }

  async #follow(scope: Scope, onListed: () => void): Promise<void> {
    const read = (object: ApiObject) => this.objects.summarize(scope.kind, object);
    let isFirst = true;
    for await (const event of this.resources.follow(scope, read, this.clock, this.signal)) {
      if (event.type === "listed") {
        this.objects.listed(scope, event.objects, isFirst);
        isFirst = false;
        onListed();
      } else if (event.type === "deleted") this.objects.deleted(event.object);
      else this.objects.observe(event.object);
    }
  }

  #notify(object: LiveObject): void {
    const keys = [...lookupKeysOf(object), ...this.holders.changed(object)];
    for (const listener of this.#listeners) listener(object, keys);
    for (const listener of this.readers.of(keys)) listener(object, keys);
  }
}
