/**
 * Writes and deletes single objects. Every request names the version that it replaces, so it fails
 * if anyone else has changed, created or deleted the object since the plan was made.
 */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { ApiError, hasStatus } from "../../api/errors.ts";
import type { ApiObject } from "../../api/resources.ts";
import type { Cluster } from "../live/cluster.ts";
import { problem, RULES, scopeProblem, type SinkProblem } from "../findings.ts";
import {
  DURING_HOLD_KEY,
  FIELD_MANAGER,
  isAsHandedOver,
  isGone,
  type LiveObject,
  manifestOf,
  ownerLabel,
  plannedOf,
  sharesSpec,
  summarizeDesired,
  summarizeLive,
} from "../live/objects.ts";
import type { Write } from "../plan/plan.ts";
import { TIMED_OUT } from "../../api/client.ts";
import type { ObjectName } from "../../../base/model/blocks.ts";
import { OBJECT } from "../../api/reply_shapes.ts";
import {
  type Entrance,
  entranceOf,
  place,
  type Placed,
  PLACEMENT_KEY,
  type PlannedObject,
  useOf,
} from "../live/placement.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { type Departure, handoverPatch } from "../plan/departure.ts";
import { KEPT_KEY, withKept } from "../live/kept_addresses.ts";
import { unmarking } from "../live/managers.ts";
import { serviceRangesOf } from "../live/service_ranges.ts";
import { inheritanceOf } from "./address_heirs.ts";
import { startLeaving } from "./last_workloads.ts";
import { EMPTIED_LABEL, labelIfEmptied, mustLoseLabel } from "../plan/emptied_entries.ts";

/** A failed request. */
export interface Failure {
  /**
   * - `rejected`: the server refuses this content.
   * - `scope`: it refuses this operation on the whole kind and namespace.
   * - `transient`: the same request may succeed soon.
   * - `slow`: it ran out of time, so one attempt is worth reporting.
   */
  readonly type: "rejected" | "scope" | "transient" | "slow";
  readonly problem: SinkProblem;
}

/** Undefined if the plan was outdated. */
export type DeleteResult = "deleted" | "tested" | Failure | undefined;

export type UpdateResult = "updated" | Failure | undefined;

interface WriteOptions {
  /** Replaces only the endpoints of the live object. */
  readonly endpoints?: readonly object[];
  /** https://kubernetes.io/docs/reference/using-api/api-concepts/#dry-run */
  readonly isDryRun?: boolean;
  readonly isDuringHold?: boolean;
  /** Routes to delete just before the write. Given time, their owners would restore them. */
  readonly evicts?: readonly LiveObject[];
}

/** An object as it is stored, with its kept addresses. */
interface Stored extends Placed {
  /** The value of {@link KEPT_KEY}. */
  readonly kept: string | undefined;
}

/** An apply with this version creates a missing object, and conflicts with an existing one. */
const CREATE_ONLY = { resourceVersion: "1" };

/** An apply rejects unknown fields anyway, and field validation would parse the body twice. */
const APPLY_OPTIONS = "&force=true&fieldValidation=Ignore";

/** Errors about the content that the server reports as a 500. */
const REJECTED_AS_500 = /not declared in schema|typed patch|too large|larger than max/;

/** RBAC's and the namespace lifecycle's 403. Admission webhooks and quotas also use that status. */
const SCOPE_FORBIDDEN = /cannot \w+ resource|being terminated/;

/** https://www.rfc-editor.org/rfc/rfc7386 */
export const MERGE_PATCH = "application/merge-patch+json";

export interface MergePatch {
  readonly metadata?: object;
  readonly spec?: object;
}

export class Writer {
  readonly #cluster: Cluster;
  readonly #owner: string;
  readonly #signal: AbortSignal;
  readonly #precondition: (() => Promise<void>) | undefined;
  readonly #isOutdated: (object: ObjectName) => boolean;

  /**
   * `precondition` is awaited before each request, and rejects if it must not be sent. `isOutdated`
   * tells whether other objects have changed so that a write or deletion must be planned again.
   */
  constructor(
    cluster: Cluster,
    owner: string,
    signal: AbortSignal,
    precondition: (() => Promise<void>) | undefined,
    isOutdated: (object: ObjectName) => boolean = () => false,
  ) {
    this.#isOutdated = isOutdated;
    this.#cluster = cluster;
    this.#owner = owner;
    this.#signal = signal;
    this.#precondition = precondition;
  }

  /** Resolves with the stored object, or with undefined if the plan was outdated. */
  async write(write: Write & WriteOptions): Promise<LiveObject | "tested" | Failure | undefined> {
    const { kind, name, resource, endpoints, isDryRun, isDuringHold } = write;
    let { live } = write;
    const manifest = manifestOf(resource, this.#owner);
    const apiVersion = this.#cluster.resources.apiVersion(kind);
    try {
      if (!await this.#isStillDue(write)) return undefined;
      for (const route of write.evicts ?? []) await this.delete(route);
      if (live !== undefined && isGone(live)) return await this.#awaitDeletion(live);
      const spec = endpoints ? { ...JSON.parse(live!.spec), endpoints } : manifest.spec;
      const { labels = {} } = manifest.metadata;
      const planned = { kind, name, spec, labels };
      const entrance = this.#entranceFor(planned, live);
      if (endpoints) {
        return await this.#replaceSpec(live!, this.#place(planned, entrance, live!.kept));
      }
      const placed = this.#place(planned, entrance, await this.#inherit(planned, live, isDryRun));
      if (!isDryRun && live && isAsHandedOver(live)) live = await this.#unmark(live);
      if (live && needsReplace(live, resource, placed)) {
        // Without the replacement, an apply would be judged together with the fields of others.
        const replaced = { ...live, isDryRun };
        live = await this.#replaceSpec(replaced, placed);
        if (isDryRun) return "tested";
      }
      const { objects } = this.#cluster;
      if (!isDryRun && live && mustLoseLabel(live, objects)) {
        live = await this.#edit(live, [{
          op: "remove",
          path: `/metadata/labels/${EMPTIED_LABEL}`,
        }]);
      }
      const version = live === undefined ? CREATE_ONLY : versionOf(live);
      const annotations = {
        ...manifest.metadata.annotations,
        ...(isDuringHold && { [DURING_HOLD_KEY]: "true" }),
        [PLACEMENT_KEY]: placed.annotation,
        [KEPT_KEY]: placed.kept,
      };
      const allLabels = { ...placed.labels, ...(live && labelIfEmptied(live, placed, objects)) };
      const applied = await this.#patch(write, APPLY_OPTIONS, "application/apply-patch+yaml", {
        ...manifest,
        apiVersion,
        spec: placed.spec,
        metadata: { ...manifest.metadata, labels: allLabels, annotations, ...version },
      });
      return isDryRun ? "tested" : await this.#dropOtherManagers(kind, applied);
    } catch (error) {
      if (isUnknownPath(error) && await this.#servesOtherVersion(write, apiVersion)) {
        return undefined;
      }
      if (!hasStatus(error, 409)) return failureOf(error, write);
      return void await this.#cluster.refresh(kind, name, this.#signal);
    }
  }

  async delete(
    live: LiveObject,
    isDryRun = false,
  ): Promise<DeleteResult> {
    const { resources, objects } = this.#cluster;
    try {
      if (!await this.#isStillDue(live)) return undefined;
      using leave = isDryRun ? undefined : startLeaving(live, objects);
      const suspension = await this.#suspend(leave?.emptied);
      if (suspension !== "updated") return suspension;
      await resources.client.call({
        method: "DELETE",
        path: this.#pathOf(live),
        body: { preconditions: versionOf(live), ...(isDryRun && { dryRun: ["All"] }) },
        precondition: this.#precondition,
      }, this.#signal);
      if (isDryRun) return "tested";
      // The index keeps the object until the watch reports it, or an earlier event could restore
      // it.
      const known = objects.get(live.kind, live.name);
      if (known?.uid === live.uid) objects.written({ ...known, isTerminating: true });
      return "deleted";
    } catch (error) {
      if (!hasStatus(error, 404, 409)) return failureOf(error, live);
      return void await this.#cluster.refresh(live.kind, live.name, this.#signal);
    }
  }

  /**
   * Deletes a rule because another site owns `entry`. Watches of different kinds are not ordered,
   * so a site that inherits both can see the rule first. The entry is therefore read again.
   */
  async evict(rule: LiveObject, entry: LiveObject, isDryRun = false): Promise<DeleteResult> {
    try {
      await this.#cluster.refresh(entry.kind, entry.name, this.#signal);
    } catch (error) {
      return failureOf(error, rule);
    }
    if (this.#cluster.objects.get(entry.kind, entry.name)?.owner !== entry.owner) return undefined;
    return await this.delete(rule, isDryRun);
  }

  async depart(departure: Departure, isDryRun = false): Promise<DeleteResult> {
    if (isDryRun) return "tested";
    for (const live of departure.handedOver) {
      const result = await this.update(live, handoverPatch(live, departure));
      if (result !== "updated") return result;
    }
    for (const live of departure.workloads) {
      const result = await this.delete(live);
      if (result !== "deleted") return result;
    }
    return "deleted";
  }

  /** Changes single fields. Resolves with undefined if the plan was outdated. */
  update(live: LiveObject, fields: MergePatch): Promise<UpdateResult> {
    const metadata = { ...fields.metadata, ...versionOf(live) };
    return this.#resultOf(live, this.#patch(live, "", MERGE_PATCH, { ...fields, metadata }));
  }

  /** Gives tunnelled endpoints another entrance, or removes them. Also updates `addedNames`. */
  async move(live: LiveObject, entrance: Entrance | undefined): Promise<UpdateResult> {
    using leave = entrance ? undefined : startLeaving(live, this.#cluster.objects);
    const suspension = await this.#suspend(leave?.emptied);
    if (suspension !== "updated") return suspension;
    return await this.#resultOf(
      live,
      this.#replaceSpec(live, this.#place(plannedOf(live), entrance, live.kept)),
    );
  }

  /** Takes a `spec` in the form that {@link LiveObject} has. Tunnelled endpoints keep their entrance. */
  replace(live: LiveObject, spec: PlannedObject["spec"]): Promise<UpdateResult> {
    const placed = this.#place({ ...plannedOf(live), spec }, entranceOf(live.tunnel), live.kept);
    return this.#resultOf(live, this.#replaceSpec(live, placed));
  }

  async #suspend(entries: readonly LiveObject[] = []): Promise<UpdateResult> {
    for (const entry of entries) {
      const result = await this.update(entry, { spec: { resolution: "STATIC" } });
      if (result !== "updated") return result;
    }
    return "updated";
  }

  /** The precondition may take a request of its own, during which the cluster can change. */
  async #isStillDue(object: ObjectName): Promise<boolean> {
    await this.#precondition?.();
    return !this.#isOutdated(object);
  }

  /** Resolves with the addresses from istiod that an entry keeps, once it may have them. */
  async #inherit(
    planned: PlannedObject,
    live: LiveObject | undefined,
    isDryRun = false,
  ): Promise<readonly string[]> {
    const { objects, resources } = this.#cluster;
    const { kept, from } = inheritanceOf(planned, live, {
      objects,
      owner: ownerLabel(this.#owner),
      hasIpv6: () =>
        resources.client.access.server.includes("//[") ||
        serviceRangesOf(this.#cluster).known.some((range) => range.includes(":")),
    });
    if (from !== undefined && kept.length > 0 && !isDryRun) {
      await this.#replaceSpec(from, this.#place(plannedOf(from), entranceOf(from.tunnel), kept));
    }
    return kept;
  }

  #place(
    planned: PlannedObject,
    entrance: Entrance | undefined,
    kept: readonly string[] = [],
  ): Stored {
    const { address, identity, detours } = entrance ?? {};
    const addedNames = planned.kind === SERVICE_ENTRY
      ? this.#cluster.tunnels?.namesFor(planned, identity)
      : undefined;
    const placed = place(planned.kind, planned, () => address, { identity, addedNames, detours });
    return { ...placed, spec: withKept(placed.spec, kept), kept: kept.join() || undefined };
  }

  /** Only {@link move} removes an address, because its caller has verified that the tunnel is down. */
  #entranceFor(planned: PlannedObject, live: LiveObject | undefined): Entrance | undefined {
    const use = useOf(planned.kind, planned.spec);
    if (use === undefined) return undefined;
    const isSame = live?.tunnel?.receiver === use.receiver && live.tunnel.source === use.source;
    const current = isSame ? entranceOf(live.tunnel) : undefined;
    const located = this.#cluster.tunnels?.locate(use, planned);
    if (located === undefined) return current;
    // Only the tunnel's holder knows its detours, so they stay as it has written them.
    return located.address === current?.address
      ? { ...located, detours: current.detours }
      : located;
  }

  async #resultOf(live: LiveObject, request: Promise<unknown>): Promise<UpdateResult> {
    try {
      await request;
      return "updated";
    } catch (error) {
      if (!hasStatus(error, 404, 409)) return failureOf(error, live);
      await this.#cluster.refresh(live.kind, live.name, this.#signal);
      return undefined;
    }
  }

  /** An upgrade of the CRDs may have retired the version. A list finds another. */
  async #servesOtherVersion({ kind, name }: Write, apiVersion: string): Promise<boolean> {
    await this.#cluster.refresh(kind, name, this.#signal).catch((error) => {
      if (!hasStatus(error, 404)) throw error;
    });
    return this.#cluster.resources.apiVersion(kind) !== apiVersion;
  }

  async #awaitDeletion(live: LiveObject): Promise<Failure | undefined> {
    await this.#cluster.refresh(live.kind, live.name, this.#signal);
    if (this.#cluster.objects.get(live.kind, live.name)?.uid !== live.uid) return undefined;
    const message = `the ${live.kind} cannot be created again while its deletion is pending`;
    const hint = "it is retried";
    return { type: "transient", problem: problem(RULES.blocked, live, message, hint) };
  }

  /**
   * An apply removes only the fields and labels that nobody else manages. It has just claimed all
   * that are desired, so the claims of others to `spec` are no longer needed.
   */
  async #dropOtherManagers(kind: string, applied: ApiObject): Promise<LiveObject> {
    const live = this.#cluster.objects.summarize(kind, applied);
    const { managedFields = [] } = applied.metadata;
    if (!managedFields.some(sharesSpec)) return live;
    const kept = managedFields.filter((entry) => !sharesSpec(entry));
    return await this.#edit(live, [{ op: "add", path: "/metadata/managedFields", value: kept }]);
  }

  /** The apply that follows restores the labels that the owner has chosen too. */
  async #unmark(live: LiveObject): Promise<LiveObject> {
    const removals = unmarking(live);
    if (removals === undefined) return live;
    const metadata = { ...removals, ...versionOf(live) };
    return summarizeLive(live.kind, await this.#patch(live, "", MERGE_PATCH, { metadata }));
  }

  /** Unlike an apply, this also removes what others have added. */
  #replaceSpec(live: LiveObject, placed: Stored): Promise<LiveObject> {
    const { spec, labels, annotation, kept } = placed;
    const operations = [{ op: "add", path: "/spec", value: spec }];
    if (annotation !== live.annotations[PLACEMENT_KEY] || kept !== live.annotations[KEPT_KEY]) {
      const value = { ...live.annotations, [PLACEMENT_KEY]: annotation, [KEPT_KEY]: kept };
      operations.push({ op: "add", path: "/metadata/annotations", value });
    }
    if (live.kind === WORKLOAD_ENTRY && (annotation ?? live.tunnel)) {
      operations.push({ op: "add", path: "/metadata/labels", value: labels });
    }
    const emptied = labelIfEmptied(live, placed, this.#cluster.objects);
    if (emptied) {
      operations.push({
        op: "add",
        path: "/metadata/labels",
        value: { ...live.labels, ...emptied },
      });
    }
    return this.#edit(live, operations);
  }

  async #edit(live: LiveObject, operations: readonly object[]): Promise<LiveObject> {
    const stored = await this.#patch(
      live,
      "&fieldValidation=Strict",
      "application/json-patch+json",
      [
        { op: "replace", path: "/metadata/resourceVersion", value: live.resourceVersion },
        ...operations,
      ],
    );
    return summarizeLive(live.kind, stored);
  }

  async #patch(
    object: ObjectName & WriteOptions,
    query: string,
    contentType: string,
    body: unknown,
  ): Promise<ApiObject> {
    const dryRun = object.isDryRun ? "&dryRun=All" : "";
    const response = await this.#cluster.resources.client.call<ApiObject>({
      method: "PATCH",
      path: `${this.#pathOf(object)}?fieldManager=${FIELD_MANAGER}${query}${dryRun}`,
      contentType,
      body,
      shape: OBJECT,
      precondition: this.#precondition,
    }, this.#signal);
    if (object.isDryRun) return response;
    const { objects } = this.#cluster;
    const { hasAppeared: _, ...stored } = objects.summarize(object.kind, response);
    objects.written(stored);
    return response;
  }

  #pathOf({ kind, name }: Pick<LiveObject, "kind" | "name">): string {
    const [namespace, shortName] = name.split("/") as [string, string];
    return `${this.#cluster.resources.path({ kind, namespace })}/${encodeURIComponent(shortName)}`;
  }
}

/** Whether an apply could leave fields behind that it does not manage. */
function needsReplace(live: LiveObject, resource: Resource, { annotation, kept }: Stored): boolean {
  if (kept === undefined && KEPT_KEY in live.annotations) return true;
  if (annotation ?? live.annotations[PLACEMENT_KEY]) return live.isShared || !annotation;
  return live.isShared && live.digest !== summarizeDesired(resource).digest;
}

function versionOf({ uid, resourceVersion }: LiveObject) {
  return { uid, resourceVersion };
}

/** Whether the server does not know the kind in that version. It then answers in plain text. */
function isUnknownPath(error: unknown): boolean {
  return hasStatus(error, 404) && error.message.startsWith("404 page");
}

/** Rethrows any error that is not the server's answer to this request. */
export function failureOf(error: unknown, object: Pick<LiveObject, "kind" | "name">): Failure {
  if (!(error instanceof ApiError)) throw error;
  const { status, message } = error;
  const { kind, name } = object;
  if (status === TIMED_OUT) {
    const text = `the API server did not store the ${kind} in time: ${message}`;
    const hint = "it is retried; look for admission webhooks that are slow or unreachable";
    return { type: "slow", problem: problem(RULES.blocked, object, text, hint) };
  }
  const isScopeMissing = status === 404 && !message.includes(`"${name.split("/")[1]}" not found`);
  if (
    isScopeMissing || message.startsWith("namespaces ") ||
    (status === 403 && SCOPE_FORBIDDEN.test(message))
  ) {
    return { type: "scope", problem: scopeProblem({ kind, namespace: namespaceOf(name) }, error) };
  }
  if (status === 404 || (status >= 500 && !REJECTED_AS_500.test(message))) {
    const text = `the API server cannot store the ${kind}: ${message}`;
    const hint = "it is retried; check the cluster's admission webhooks and etcd";
    return { type: "transient", problem: problem(RULES.blocked, object, text, hint) };
  }
  const hint = /not declared in schema|unknown field/.test(message)
    ? "remove the field, or upgrade Istio's CRDs"
    : "correct the object, or the cluster's admission policy";
  const text = `the API server rejected the ${kind}: ${message}`;
  return { type: "rejected", problem: problem(RULES.rejected, object, text, hint) };
}
