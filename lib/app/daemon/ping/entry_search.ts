/** Reads for `ping` those of Pinnace's ServiceEntries in a cluster that a request may mean. */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import type { ApiObject, Scope } from "../../../kubernetes/api/resources.ts";
import {
  type LiveObject,
  OWNER_KEY,
  summarizeLive,
} from "../../../kubernetes/sink/live/objects.ts";
import type { PingRequest } from "../../admin/ping_route.ts";
import { type Lister, listNamed } from "./narrow_lists.ts";

export interface EntrySearch {
  readonly resources: Lister;
  /** The namespaces to search if not all may be listed. */
  readonly namespaces: ReadonlySet<string>;
  readonly signal: AbortSignal;
}

/**
 * Lets the API server filter in its cache, instead of reading every object from etcd. The answer may
 * be old, so it only says which objects to read again.
 * https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list
 */
const FROM_CACHE = { resourceVersion: "0" };

const KEY = /^(?:([a-z0-9-]{1,63})\/)?([a-z0-9][a-z0-9.-]{0,252})$/;

/** Returns all entries, unless some have the requested name, which precedes every other match. */
export async function findEntries(
  { service, callerNamespace }: Pick<PingRequest, "service" | "callerNamespace">,
  search: EntrySearch,
): Promise<LiveObject[]> {
  const named = await entriesNamed(service, search);
  if (named.length === 0) return await listEverywhere({}, search);
  if (callerNamespace === undefined) return named;
  const siblings = await Promise.all(named.map((entry) => siblingsOf(entry, search)));
  return [...named, ...siblings.flat()];
}

async function entriesNamed(query: string, search: EntrySearch): Promise<LiveObject[]> {
  const [, namespace, name] = KEY.exec(query) ?? [];
  if (name === undefined) return [];
  if (namespace !== undefined) return await readCurrent([query], search);
  const cached = await listEverywhere(
    { ...FROM_CACHE, fieldSelector: `metadata.name=${name}` },
    search,
  );
  return await readCurrent(cached.map((live) => live.name), search);
}

/**
 * Returns the other entries of the same owner that add endpoints to one of its hosts. Those of other
 * owners are read with everyone else's, if a proxy has endpoints that these do not explain.
 */
async function siblingsOf(entry: LiveObject, search: EntrySearch): Promise<LiveObject[]> {
  const scope = {
    ...scopeOf(namespaceOf(entry.name)),
    labelSelector: `${OWNER_KEY}=${entry.owner}`,
  };
  const { objects } = await search.resources.list(scope, FROM_CACHE, summarize, search.signal);
  const siblings = objects.filter(({ name, hosts }) =>
    name !== entry.name && hosts.some((host) => entry.hosts.includes(host))
  );
  return await readCurrent(siblings.map(({ name }) => name), search);
}

async function readCurrent(
  keys: readonly string[],
  { resources, signal }: EntrySearch,
): Promise<LiveObject[]> {
  const entries: LiveObject[] = [];
  await forEachConcurrently(keys, MAX_IN_FLIGHT, async (key) => {
    const [namespace = "", name = ""] = key.split("/");
    const objects = await listNamed(resources, scopeOf(namespace), name, signal);
    entries.push(...objects.map(summarize));
  });
  return entries.sort((a, b) => a.name < b.name ? -1 : 1);
}

async function listEverywhere(
  query: Readonly<Record<string, string>>,
  { resources, namespaces, signal }: EntrySearch,
): Promise<LiveObject[]> {
  const entries: LiveObject[] = [];
  const list = async (namespace: string): Promise<void> => {
    const { objects } = await resources.list(scopeOf(namespace), query, summarize, signal);
    for (const one of objects) entries.push(one);
  };
  try {
    await list("");
  } catch (error) {
    if (!hasStatus(error, 403) || namespaces.size === 0) throw error;
    await forEachConcurrently(namespaces, MAX_IN_FLIGHT, list);
  }
  return entries;
}

function scopeOf(namespace: string): Scope {
  return { kind: SERVICE_ENTRY, namespace, labelSelector: OWNER_KEY };
}

function summarize(object: ApiObject): LiveObject {
  return summarizeLive(SERVICE_ENTRY, object);
}
