/** Lists Pinnace's objects for a command, whose account may have rights in only some namespaces. */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { MAX_IN_FLIGHT } from "../../api/client.ts";
import { hasStatus } from "../../api/errors.ts";
import type { ApiObject, ApiResources } from "../../api/resources.ts";
import { type LiveObject, OWNER_KEY, summarizeLive } from "./objects.ts";

export interface OwnedSearch {
  readonly resources: Pick<ApiResources, "list">;
  /** The namespaces to search if not all may be listed. */
  readonly namespaces: ReadonlySet<string>;
  readonly signal: AbortSignal;
}

/** `query` has further parameters of each request. */
export async function listOwned(
  kind: string,
  { resources, namespaces, signal }: OwnedSearch,
  query: Readonly<Record<string, string>> = {},
): Promise<LiveObject[]> {
  const found: LiveObject[] = [];
  const summarize = (object: ApiObject): LiveObject => summarizeLive(kind, object);
  const list = async (namespace: string): Promise<void> => {
    const scope = { kind, namespace, labelSelector: OWNER_KEY };
    const { objects } = await resources.list(scope, query, summarize, signal);
    for (const live of objects) found.push(live);
  };
  try {
    await list("");
  } catch (error) {
    if (!hasStatus(error, 403) || namespaces.size === 0) throw error;
    await forEachConcurrently(namespaces, MAX_IN_FLIGHT, list);
  }
  return found;
}
