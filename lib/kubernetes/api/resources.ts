/** Lists and watches the objects of one kind, in a version that the cluster serves. */
import type { Clock } from "../../base/util/clock.ts";
import { truncate } from "../../base/util/text.ts";
import { kindByName } from "../../base/model/kind.ts";
import type { ApiClient, ApiRequest, ApiResponse } from "./client.ts";
import { ApiError, hasStatus, OutageError, ReplyError } from "./errors.ts";
import { EVENT, OBJECT, pageOf } from "./reply_shapes.ts";

/** An entry of `metadata.managedFields`. */
export interface ManagedFields {
  readonly manager?: string;
  readonly operation?: string;
  readonly fieldsV1?: object;
}

/** The fields of a Kubernetes object that the sink reads. */
export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly ownerReferences?: readonly { readonly uid: string }[];
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly ManagedFields[];
  };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: unknown;
  /** An EndpointSlice has these in place of a `spec`. */
  readonly addressType?: unknown;
  readonly endpoints?: unknown;
  readonly ports?: unknown;
}

/** The objects of one kind in one namespace, or in all if `namespace` is empty. */
export interface Scope {
  /** An Istio kind, {@link SERVICE}, {@link ENDPOINT_SLICE}, {@link CONFIG_MAP} or {@link LEASE}. */
  readonly kind: string;
  readonly namespace: string;
  readonly labelSelector?: string;
}

export type WatchEvent<T> =
  | { readonly type: "listed"; readonly objects: readonly T[] }
  | { readonly type: "changed" | "deleted"; readonly object: T };

/** The core kind, of which only the names, addresses, ports and selectors are read. */
export const SERVICE = "Service";
export const ENDPOINT_SLICE = "EndpointSlice";
export const LEASE = "Lease";
export const CONFIG_MAP = "ConfigMap";

const PAGE_SIZE = 250;

/** A page that is too large is requested again with this many times fewer objects. */
const PAGE_DIVISOR = 5;

/** Ends the list of a server that never stops paging. A short page counts as a full one. */
const MAX_OBJECTS = 250_000;

const PAGE = pageOf(OBJECT);

/** A list restarts this often if its continue token expires. */
const MAX_LIST_RESTARTS = 3;

/** The server ends each watch after this time, so a longer silence means a dead connection. */
const WATCH_SECONDS = 25;
const WATCH_GRACE = 5000;

/**
 * A proxy that buffers responses, as nginx does by default, withholds even the headers of a quiet
 * watch until it ends. If they take this many milliseconds, watches become short.
 */
const WATCH_HEADERS_TIMEOUT = 10_000;
const SHORT_WATCH_SECONDS = 2;

/** Headers that precede a watch's end by this many milliseconds were not withheld. */
const MIN_HEADERS_LEAD = 1000;

/** The shortest time between two watches of a scope, in milliseconds. */
const MIN_WATCH_INTERVAL = 1000;

interface Page {
  readonly metadata?: { readonly resourceVersion: string; readonly continue?: string };
  readonly items?: readonly ApiObject[] | null;
}

interface ObjectEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK";
  readonly object: ApiObject;
}

interface FailureEvent {
  readonly type: "ERROR";
  readonly object: { readonly code?: number; readonly message?: string };
}

export class ApiResources {
  readonly client: ApiClient;
  /** Called once, when a short watch first works where a long one got no answer. */
  onBuffered: (() => void) | undefined;
  /** The `apiVersion` that worked last, by kind. */
  readonly #served = new Map<string, string>();
  #isBuffered = false;

  constructor(client: ApiClient) {
    this.client = client;
  }

  /** The version in use for a kind. It is known to be served once the kind has been listed. */
  apiVersion(kind: string): string {
    return this.#served.get(kind) ?? apiVersions(kind)[0]!;
  }

  path({ kind, namespace }: Scope, apiVersion: string = this.apiVersion(kind)): string {
    const base = `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}`;
    return `${base}${namespace && `/namespaces/${encodeURIComponent(namespace)}`}/${
      pluralOf(kind)
    }`;
  }

  /**
   * Lists a scope page by page, keeping only what `read` returns. Rejects with a 404 if the cluster
   * serves no version of the kind.
   */
  async list<T>(
    scope: Scope,
    query: Readonly<Record<string, string>>,
    read: (object: ApiObject) => T,
    signal: AbortSignal,
  ): Promise<{ readonly objects: T[]; readonly resourceVersion: string }> {
    const versions = [...new Set([this.apiVersion(scope.kind), ...apiVersions(scope.kind)])];
    for (let restarts = 0;;) {
      try {
        const list = await this.#listPages(scope, versions[0]!, query, read, signal);
        this.#served.set(scope.kind, versions[0]!);
        return list;
      } catch (error) {
        if (hasStatus(error, 404) && versions.length > 1) versions.shift();
        else if (!hasStatus(error, 410) || ++restarts > MAX_LIST_RESTARTS) throw error;
      }
    }
  }

  /**
   * Yields the objects of a scope, then its changes. Lists again whenever events may have been
   * lost. Ends only by rejecting: when the signal is aborted, or a list or a new watch fails.
   */
  async *follow<T>(
    scope: Scope,
    read: (object: ApiObject) => T,
    clock: Clock,
    signal: AbortSignal,
  ): AsyncGenerator<WatchEvent<T>, never, void> {
    let version: string | undefined;
    while (true) {
      const startedAt = clock.now();
      const list = version === undefined ? await this.list(scope, {}, read, signal) : undefined;
      version = list?.resourceVersion ?? version!;
      using watch = await this.#watch(scope, version, signal).catch((error) => {
        // After a 404, the list finds another version of the kind, or rejects.
        if (hasStatus(error, 410) || (hasStatus(error, 404) && list === undefined)) {
          return undefined;
        }
        throw error;
      });
      // Only now, because the account may be allowed to list but not to watch.
      if (list !== undefined) yield { type: "listed", objects: list.objects.splice(0) };
      try {
        if (watch === undefined) throw new ApiError(410, "the watch cannot be resumed");
        const openedAt = clock.now();
        let isQuiet = true;
        for await (const { type, object } of eventsOf(watch, this.client)) {
          version = object.metadata.resourceVersion;
          if (type === "BOOKMARK") continue;
          isQuiet = false;
          yield {
            type: type === "DELETED" ? "deleted" : "changed",
            object: this.#read(object, read),
          };
        }
        // Events prove nothing, because they may have filled the proxy's buffer.
        if (isQuiet && clock.now() - openedAt >= MIN_HEADERS_LEAD) this.#isBuffered = false;
      } catch (error) {
        if (error instanceof ReplyError) throw error;
        if (!(error instanceof ApiError || error instanceof OutageError)) throw error;
        version = undefined;
      }
      await clock.sleep(Math.max(0, startedAt + MIN_WATCH_INTERVAL - clock.now()), signal);
    }
  }

  async #listPages<T>(
    scope: Scope,
    apiVersion: string,
    query: Readonly<Record<string, string>>,
    read: (object: ApiObject) => T,
    signal: AbortSignal,
  ) {
    const objects: T[] = [];
    const search = new URLSearchParams(query);
    if (scope.labelSelector) search.set("labelSelector", scope.labelSelector);
    let limit = PAGE_SIZE;
    let count = 0;
    while (count < MAX_OBJECTS) {
      search.set("limit", `${limit}`);
      const path = `${this.path(scope, apiVersion)}?${search}`;
      let page: Page;
      try {
        page = await this.client.call<Page>({ path, shape: PAGE }, signal);
      } catch (error) {
        const isTooLarge = error instanceof ReplyError && error.code === "tooLarge";
        if (!isTooLarge || limit === 1) throw error;
        limit = Math.ceil(limit / PAGE_DIVISOR);
        continue;
      }
      const { metadata, items } = page;
      if (metadata?.resourceVersion === undefined) {
        throw this.client.badResponse("it is not a Kubernetes API server");
      }
      count += Math.max(limit, items?.length ?? 0);
      if (count > MAX_OBJECTS) break;
      for (const item of items ?? []) objects.push(this.#read(item, read));
      if (!metadata.continue) return { objects, resourceVersion: metadata.resourceVersion };
      search.set("continue", metadata.continue);
      // The token has a version of its own, and the server refuses a second one.
      search.delete("resourceVersion");
    }
    throw this.client.badResponse(
      `the list of ${pluralOf(scope.kind)} does not end within ${MAX_OBJECTS} objects`,
      "limit it with kubernetes.namespaces",
    );
  }

  /** The shape of a spec depends on its kind, so only `read` finds a field of the wrong type. */
  #read<T>(object: ApiObject, read: (object: ApiObject) => T): T {
    try {
      return read(object);
    } catch (cause) {
      if (!(cause instanceof TypeError)) throw cause;
      const { namespace, name } = object.metadata;
      const label = JSON.stringify(truncate(`${namespace}/${name}`, 320));
      const error = this.client.replies.malformed(`the object ${label} has an invalid spec`);
      throw Object.assign(error, { cause });
    }
  }

  async #watch(scope: Scope, version: string, signal: AbortSignal): Promise<ApiResponse> {
    if (!this.#isBuffered) {
      const long = this.#watchRequest(scope, version, WATCH_SECONDS);
      try {
        return await this.client.open({ ...long, timeout: WATCH_HEADERS_TIMEOUT }, signal);
      } catch (error) {
        const isTimeout = error instanceof OutageError && error.outage.step === undefined;
        if (!isTimeout) throw error;
        this.#isBuffered = true;
      }
    }
    const short = this.#watchRequest(scope, version, SHORT_WATCH_SECONDS);
    // In the queue, watches that wait for their headers would leave no room for writes.
    const response = await this.client.open({ ...short, urgent: true }, signal);
    this.onBuffered?.();
    this.onBuffered = undefined;
    return response;
  }

  #watchRequest(scope: Scope, version: string, seconds: number): ApiRequest {
    const search = new URLSearchParams({
      watch: "true",
      allowWatchBookmarks: "true",
      resourceVersion: version,
      timeoutSeconds: `${seconds}`,
    });
    if (scope.labelSelector) search.set("labelSelector", scope.labelSelector);
    return {
      path: `${this.path(scope)}?${search}`,
      idleTimeout: 1000 * WATCH_SECONDS + WATCH_GRACE,
    };
  }
}

/** Returns the name of a kind in URLs and RBAC rules. */
export function pluralOf(kind: string): string {
  if (kind === LEASE) return "leases";
  if (kind === ENDPOINT_SLICE) return "endpointslices";
  if (kind === CONFIG_MAP) return "configmaps";
  return kind === SERVICE ? "services" : kindByName(kind)!.collection.split("/").at(-1)!;
}

/** Returns the name of an Istio kind in kubectl and in messages, which is also that of its CRD. */
export function resourceNameOf(kind: string): string {
  return `${pluralOf(kind)}.${kindByName(kind)!.group}`;
}

function apiVersions(kind: string): readonly string[] {
  if (kind === SERVICE || kind === CONFIG_MAP) return ["v1"];
  if (kind === ENDPOINT_SLICE) return ["discovery.k8s.io/v1"];
  if (kind === LEASE) return ["coordination.k8s.io/v1"];
  const { group, versions } = kindByName(kind)!;
  return versions.map((version) => `${group}/${version}`);
}

/** Yields the events of a watch, one per line. Throws for an `ERROR` event, such as a 410. */
async function* eventsOf(
  { text }: ApiResponse,
  { replies }: ApiClient,
): AsyncGenerator<ObjectEvent, void, void> {
  for await (const line of replies.lines(text)) {
    const event = replies.parse<ObjectEvent | FailureEvent>(line, EVENT);
    if (event.type === "ERROR") {
      const { code = 500, message = "the watch failed" } = event.object;
      throw new ApiError(code, message);
    }
    yield event;
  }
}
