/** Lists the Istio objects of a cluster once, as far as the account may. */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { listFirst } from "../../../base/util/text.ts";
import { KINDS } from "../../../base/model/kind.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { type ApiError, hasStatus } from "../../../kubernetes/api/errors.ts";
import type { ApiObject, Scope } from "../../../kubernetes/api/resources.ts";
import {
  type LiveObject,
  OWNER_KEY,
  ownerLabel,
  summarizeLive,
} from "../../../kubernetes/sink/live/objects.ts";
import { ClusterError, type Connection, MAX_NAMES } from "./connection.ts";

export interface Search {
  readonly objects: readonly LiveObject[];
  /** The scopes that were listed. An empty namespace stands for all. */
  readonly listed: readonly Scope[];
  /** The scopes that are forbidden (403), and the kinds without a CRD (404). */
  readonly failed: readonly (Scope & { readonly error: ApiError })[];
}

/**
 * Lists every kind in the target's namespaces, or else in all. If that is forbidden, it lists
 * `candidates` and the namespace of the context. `visit` is called with each object.
 */
export async function search(
  { target: { namespaces }, resources, signal }: Connection,
  candidates: readonly string[],
  visit?: (live: LiveObject, object: ApiObject) => void,
): Promise<Search> {
  const lists: LiveObject[][] = [];
  const listed: Scope[] = [];
  const failed: Search["failed"][number][] = [];
  /** Resolves with the HTTP status. A label selector would miss objects that lost their label. */
  const list = async (scope: Scope) => {
    const read = (object: ApiObject) => {
      const live = summarizeLive(scope.kind, object);
      visit?.(live, object);
      return live;
    };
    try {
      lists.push((await resources.list(scope, {}, read, signal)).objects);
      listed.push(scope);
      return 200;
    } catch (error) {
      if (!hasStatus(error, 403, 404)) throw error;
      failed.push({ ...scope, error });
      return error.status;
    }
  };
  const fallback = namespaces ?? new Set([...candidates, resources.client.access.namespace]);
  await forEachConcurrently(KINDS, MAX_IN_FLIGHT, async ({ kind }) => {
    if (namespaces === undefined && await list({ kind, namespace: "" }) !== 403) return;
    for (const namespace of fallback) if (await list({ kind, namespace }) === 404) return;
  });
  return { objects: lists.flat(), listed, failed };
}

/** Returns those of `names` that do not exist. One that the account may not get counts as existing. */
export async function missingNamespaces(
  { resources: { client }, signal }: Connection,
  names: readonly string[],
): Promise<string[]> {
  const missing: string[] = [];
  await forEachConcurrently(names, MAX_IN_FLIGHT, async (name) => {
    try {
      await client.call({ method: "GET", path: `/api/v1/namespaces/${name}` }, signal);
    } catch (error) {
      if (!hasStatus(error, 403, 404)) throw error;
      if (error.status === 404) missing.push(name);
    }
  });
  return missing.sort();
}

/** Returns the owner for which Pinnace wrote an object. A copy or a relabelled object has none. */
export function writtenFor({ isWritten, owner, annotations }: LiveObject): string | undefined {
  const name = annotations[OWNER_KEY];
  return isWritten && name !== undefined && ownerLabel(name) === owner ? name : undefined;
}

/** Throws a {@link ClusterError} if nothing could be listed, so that no result looks empty. */
export function requireListed({ listed, failed }: Search): void {
  if (listed.length > 0) return;
  const forbidden = failed.filter(({ error }) => error.status === 403);
  if (forbidden.length === 0) {
    throw new ClusterError("the cluster has none of Istio's CRDs; check the kubeconfig's context");
  }
  const namespaces = new Set(forbidden.map(({ namespace }) => namespace));
  throw new ClusterError(
    `no permission to list any Istio kind ${where([...namespaces], "or")}; grant list, ` +
      "or name the account's namespaces with --namespace",
  );
}

/** Describes the forbidden scopes, in one line for all kinds that have the same. */
export function describeGaps({ listed, failed }: Search): string[] {
  const forbidden = failed.filter(({ error }) => error.status === 403);
  const gapOf = (kind: string) => {
    const [searched = [], missed = []] = [listed, forbidden].map((scopes) =>
      scopes.filter((one) => one.kind === kind).map(({ namespace }) => namespace)
    );
    if (
      missed.length === 0 || failed.some((one) => one.kind === kind && one.error.status === 404)
    ) {
      return "";
    }
    if (searched.length === 0) return ": no permission to list them";
    const advice = missed.includes("") ? "; name others with --namespace" : "";
    return ` ${where(missed, "or")}: no permission; searched only ${
      where(searched, "and")
    }${advice}`;
  };
  return [...Map.groupBy(KINDS.map(({ kind }) => kind), gapOf)].filter(([gap]) => gap !== "")
    .map(([gap, kinds]) => `could not search ${kinds.join(", ")}${gap}`);
}

function where(namespaces: readonly string[], conjunction: string): string {
  const named = listFirst(namespaces.filter(Boolean).sort(), MAX_NAMES);
  return [namespaces.includes("") && "cluster-wide", named && `in ${named}`].filter(Boolean)
    .join(` ${conjunction} `);
}
