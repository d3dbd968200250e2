/** Lists and watches the objects of one kind, in a version that the cluster serves. */
import type { Clock } from "../../../base/clock.ts";
import { kindByName } from "../../../model/kind.ts";
import type { ApiClient, ApiResponse } from "./client.ts";
import { ApiError, hasStatus, OutageError } from "./errors.ts";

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
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly ManagedFields[];
  };
  readonly spec?: Readonly<Record<string, unknown>>;
}

/** The objects of one kind in one namespace, or in all if `namespace` is empty. */
export interface Scope {
  /** An Istio kind, {@link SERVICE} or {@link LEASE}. */
  readonly kind: string;
  readonly namespace: string;
  readonly labelSelector?: string;
}

export type WatchEvent<T> =
  | { readonly type: "listed"; readonly objects: readonly T[] }
  | { readonly type: "changed" | "deleted"; readonly object: T };

/** The core kind, of which only the names and selectors are read. */
export const SERVICE = "Service";
export const LEASE = "Lease";

const PAGE_SIZE = 250;

/** Ends the list of a server that never stops paging. It allows 250,000 objects of a kind. */
const MAX_PAGES = 1000;

/** A list restarts this often if its continue token expires. */
const MAX_LIST_RESTARTS = 3;

/** The server ends each watch after this time, so a longer silence means a dead connection. */
const WATCH_SECONDS = 25;
const WATCH_GRACE = 5000;

/** The shortest time between two watches of a scope, in milliseconds. */
const MIN_WATCH_INTERVAL = 1000;

/** Maximum length of a watch event, in UTF-16 code units. The server stores at most 3 MiB. */
const MAX_EVENT = 16 * 1024 * 1024;

interface Page {
  readonly metadata?: { readonly resourceVersion: string; readonly continue?: string };
  readonly items?: readonly ApiObject[] | null;
}

export class Resources {
  readonly client: ApiClient;
  /** The `apiVersion` that worked last, by kind. */
  readonly #served = new Map<string, string>();

  constructor(client: ApiClient) {
    this.client = client;
  }

  /** The version in use for a kind. It is known to be served once the kind has been listed. */
  apiVersion(kind: string): string {
    return this.#served.get(kind) ?? apiVersions(kind)[0]!;
  }

  path({ kind, namespace }: Scope, apiVersion: string = this.apiVersion(kind)): string {
    const base = `/${kind === SERVICE ? "api" : "apis"}/${apiVersion}`;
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
        for await (const { type, object } of eventsOf(watch, this.client)) {
          version = object.metadata.resourceVersion;
          if (type === "BOOKMARK") continue;
          yield { type: type === "DELETED" ? "deleted" : "changed", object: read(object) };
        }
      } catch (error) {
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
    const search = new URLSearchParams({ ...query, limit: `${PAGE_SIZE}` });
    if (scope.labelSelector) search.set("labelSelector", scope.labelSelector);
    for (let page = 0; page < MAX_PAGES; page++) {
      const path = `${this.path(scope, apiVersion)}?${search}`;
      const { metadata, items } = await this.client.call<Page>({ path }, signal);
      if (metadata?.resourceVersion === undefined) {
        throw this.client.badResponse("it is not a Kubernetes API server");
      }
      objects.push(...(items ?? []).map(read));
      if (!metadata.continue) return { objects, resourceVersion: metadata.resourceVersion };
      search.set("continue", metadata.continue);
    }
    throw this.client.badResponse(
      `the list of ${pluralOf(scope.kind)} has over ${MAX_PAGES} pages`,
      "limit it with kubernetes.namespaces",
    );
  }

  #watch(scope: Scope, version: string, signal: AbortSignal): Promise<ApiResponse> {
    const search = new URLSearchParams({
      watch: "true",
      allowWatchBookmarks: "true",
      resourceVersion: version,
      timeoutSeconds: `${WATCH_SECONDS}`,
    });
    if (scope.labelSelector) search.set("labelSelector", scope.labelSelector);
    return this.client.open({
      path: `${this.path(scope)}?${search}`,
      idleTimeout: 1000 * WATCH_SECONDS + WATCH_GRACE,
    }, signal);
  }
}

/** Returns the name of a kind in URLs and RBAC rules. */
export function pluralOf(kind: string): string {
  if (kind === LEASE) return "leases";
  return kind === SERVICE ? "services" : kindByName(kind)!.collection.split("/").at(-1)!;
}

/** Returns the name of an Istio kind in kubectl and in messages, which is also that of its CRD. */
export function resourceNameOf(kind: string): string {
  return `${pluralOf(kind)}.${kindByName(kind)!.group}`;
}

function apiVersions(kind: string): readonly string[] {
  if (kind === SERVICE) return ["v1"];
  if (kind === LEASE) return ["coordination.k8s.io/v1"];
  const { group, versions } = kindByName(kind)!;
  return versions.map((version) => `${group}/${version}`);
}

/** Yields the events of a watch, one per line. Throws for an `ERROR` event, such as a 410. */
async function* eventsOf(
  { text }: ApiResponse,
  client: ApiClient,
): AsyncGenerator<{ readonly type: string; readonly object: ApiObject }, void, void> {
  let rest = "";
  for await (const piece of text) {
    const lines = piece.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    if (rest.length > MAX_EVENT) throw client.badResponse("a watch event is too large");
    for (const line of lines.filter(Boolean)) {
      const event = JSON.parse(line);
      if (event.type === "ERROR") throw new ApiError(event.object.code, event.object.message);
      yield event;
    }
  }
}
