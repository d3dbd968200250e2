/**
 * The labels that tell who owns an object in the cluster, and the summaries by which a wanted
 * ("desired") object is compared with the one in the cluster ("live").
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { intern, internValues } from "../../../base/util/intern.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { type RenderedObject, renderResource } from "../../../core/convert/render.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { type ApiObject, type ManagedFields, SERVICE } from "../../api/resources.ts";
import { type IstiodAddresses, readIstiodAddresses } from "./kept_addresses.ts";
import { type Manager, managerOf } from "./managers.ts";
import { findInvalidMetadata } from "./metadata_limits.ts";
import { SELECTOR_KEY, type SpecSummary, summarizeSpec } from "./spec_summary.ts";
import { type Placement, PLACEMENT_KEY, type PlannedObject, unplace } from "./placement.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { outlineRule } from "./rule_outline.ts";
import { WAYPOINT_LABELS, type WaypointBinding, waypointBindingOf } from "./waypoint_binding.ts";

export const FIELD_MANAGER = "pinnace";

/** The key of both the label that holds {@link ownerLabel} and the annotation with the full name. */
export const OWNER_KEY = "pinnace/owner";

/** The annotation with the resource's version. It reveals a label that must be removed. */
export const VERSION_KEY = "pinnace/version";

/** Marks a policy while further changes of its owner's policies are still to be written. */
export const UNFINISHED_KEY = "pinnace/unfinished-edit";

/**
 * The annotation of an object that was created during a hold, until the hold ends. The guard of a
 * restarted process must not count such objects, or the held loss would look smaller.
 */
export const DURING_HOLD_KEY = "pinnace/created-during-hold";
export const MANAGED_BY = { "app.kubernetes.io/managed-by": "pinnace" } as const;

/** The annotation of a generated WorkloadEntry, with the `namespace/name` of its ServiceEntry. */
export const ENTRY_KEY = "pinnace-generated-for";

interface Content extends SpecSummary {
  readonly labels: StringMap;
  readonly annotations: StringMap;
}

/** The summary of a resource that is to be written. */
export interface DesiredObject extends Content {
  /** Set if the resource cannot be converted to JSON. */
  readonly problem?: string;
  /** The part of the metadata that Kubernetes does not allow, if any. */
  readonly invalid?: string | undefined;
}

/** The summary of an object in the cluster. */
export interface LiveObject extends Content, IstiodAddresses {
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  /** `spec` as JSON. Kept only for objects that have an owner. */
  readonly spec: string;
  /** The `RuleOutline` as JSON, for a DestinationRule or VirtualService without an owner. */
  readonly outline?: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation: number;
  /** RFC 3339, in whole seconds. */
  readonly createdAt: string;
  /** The value of the owner label. Undefined if the object is not Pinnace's. */
  readonly owner: string | undefined;
  /** For an Istio object without an owner, the program that has deployed it, if that is known. */
  readonly manager?: Manager;
  /** Whether Pinnace has written it. A copy that someone made has only the labels. */
  readonly isWritten: boolean;
  /** Whether a field of `spec` has another manager, in which case an apply cannot remove it. */
  readonly isShared: boolean;
  readonly isTerminating: boolean;
  readonly finalizers: readonly string[];
  /** Whether someone else created it while this process was watching. */
  readonly hasAppeared?: boolean;
  /** Set if its endpoints are tunnelled. All other fields then describe it as it was planned. */
  readonly tunnel?: Placement;
  /** The `subjectAltNames` that an entry has for its tunnels. `spec` leaves them out. */
  readonly addedNames?: readonly string[];
  /** The waypoint that istiod reports for an entry or Service. It changes without any write. */
  readonly waypoint?: WaypointBinding;
  /** The labels for an entry's waypoint that someone else has added. An apply leaves them in place. */
  readonly addedWaypointLabels?: StringMap;
}

const NONE: StringMap = {};
const NO_NAMES: readonly string[] = [];

/** A plan asks for the same owner several times for each object. */
let lastOwner: { readonly name: string; readonly label: string } | undefined;

/** Returns the owner's name if that is a valid label value, and otherwise a unique substitute. */
export function ownerLabel(owner: string): string {
  if (lastOwner?.name !== owner) {
    const isValid = /^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/.test(owner);
    lastOwner = { name: owner, label: isValid ? owner : ownerSlug(owner) };
  }
  return lastOwner.label;
}

/** Returns a unique DNS label for an owner. It keeps the end of the name, which differs most. */
export function ownerSlug(owner: string): string {
  const words = owner.toLowerCase().replace(/[^a-z0-9]+/g, "-").slice(-38);
  return `${words}-${contentHash([owner])}`.replace(/^-+/, "").replace(/-+/g, "-");
}

/** Returns the full name of an object's owner, if it has one. */
export function ownerNameOf({ owner, annotations }: LiveObject): string | undefined {
  const name = annotations[OWNER_KEY];
  return name !== undefined && ownerLabel(name) === owner ? name : owner;
}

export function summarizeLive(kind: string, object: ApiObject): LiveObject {
  const { metadata } = object;
  const { managedFields = [] } = metadata;
  const labels = internValues(metadata.labels ?? NONE);
  const annotations = internValues(metadata.annotations ?? NONE);
  const isWritten = managedFields.some(({ manager }) => manager === FIELD_MANAGER);
  const named = isWritten ? annotations[OWNER_KEY] : undefined; // survives removal of the label
  const owner = kind === SERVICE ? undefined : labels[OWNER_KEY] ?? (named && ownerLabel(named));
  const annotation = owner && annotations[PLACEMENT_KEY];
  const { spec: stored, ...istiodAddresses } = kind === SERVICE_ENTRY && owner !== undefined
    ? readIstiodAddresses(object)
    : { spec: object.spec ?? {} };
  const { spec, tunnel, addedNames, labels: planned } = unplace(kind, {
    spec: stored,
    labels,
    annotation,
  });
  const isForeignRule = owner === undefined && RULE_KINDS.includes(kind);
  const waypoint = kind === SERVICE_ENTRY || kind === SERVICE
    ? waypointBindingOf(object.status)
    : undefined;
  const added = kind === SERVICE_ENTRY && owner !== undefined
    ? WAYPOINT_LABELS.filter((key) => key in labels && !isAppliedLabel(key, managedFields))
    : NO_NAMES;
  const manager = owner === undefined && kind !== SERVICE ? managerOf(metadata) : undefined;
  return {
    kind,
    name: intern(`${metadata.namespace}/${metadata.name}`),
    spec: JSON.stringify(owner === undefined ? {} : spec),
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    generation: metadata.generation ?? 0,
    createdAt: intern(metadata.creationTimestamp ?? ""),
    owner,
    isWritten,
    isShared: !isWritten || managedFields.some(sharesSpec),
    isTerminating: metadata.deletionTimestamp !== undefined,
    finalizers: metadata.finalizers ?? NO_NAMES,
    labels: owner === undefined ? NONE : planned,
    annotations: owner === undefined ? NONE : annotations,
    ...summarizeSpec(kind, spec),
    ...(isForeignRule && { outline: JSON.stringify(outlineRule(spec)) }),
    ...(manager && { manager }),
    ...(tunnel && { tunnel }),
    ...(addedNames && { addedNames }),
    ...(waypoint && { waypoint }),
    ...(added.length > 0 &&
      { addedWaypointLabels: Object.fromEntries(added.map((key) => [key, labels[key]!])) }),
    ...istiodAddresses,
  };
}

function isAppliedLabel(key: string, managedFields: readonly ManagedFields[]): boolean {
  return managedFields.some(({ manager, operation, fieldsV1 }) => {
    const metadata = isMapping(fieldsV1) && fieldsV1["f:metadata"];
    const labels = isMapping(metadata) && metadata["f:labels"];
    return manager === FIELD_MANAGER && operation === "Apply" && isMapping(labels) &&
      `f:${key}` in labels;
  });
}

export function plannedOf({ kind, name, spec, labels }: LiveObject): PlannedObject {
  return { kind, name, spec: JSON.parse(spec), labels };
}

/**
 * Whether an object is deleted, and only its watch event is outstanding. One with finalizers stays
 * in the cluster, where Istio serves it and it can be updated.
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/
 */
export function isGone({ isTerminating, finalizers }: LiveObject): boolean {
  return isTerminating && finalizers.length === 0;
}

/** Returns the name of the ServiceEntry that a WorkloadEntry was generated for, if any. */
export function parentOf({ kind, annotations }: LiveObject): string | undefined {
  return kind === WORKLOAD_ENTRY ? annotations[ENTRY_KEY] : undefined;
}

export function selectsGenerated(live: LiveObject): boolean {
  return live.selector?.[SELECTOR_KEY] !== undefined && !isGone(live);
}

/** Whether an object has its owner's label, but is otherwise as someone else wrote it. */
export function isAsHandedOver({ owner, annotations }: LiveObject): boolean {
  return owner !== undefined && !Object.hasOwn(annotations, OWNER_KEY);
}

export function isCreatedDuringHold({ annotations }: LiveObject): boolean {
  return Object.hasOwn(annotations, DURING_HOLD_KEY);
}

/** Whether an entry of `managedFields` claims a part of `spec` for anything but our own apply. */
export function sharesSpec({ manager, operation, fieldsV1 = {} }: ManagedFields): boolean {
  return "f:spec" in fieldsV1 && (manager !== FIELD_MANAGER || operation !== "Apply");
}

const summaries = new WeakMap<Resource, DesiredObject>();

/** Whether {@link summarizeDesired} has its result cached. */
export function isSummarized(resource: Resource): boolean {
  return summaries.has(resource);
}

export function summarizeDesired(resource: Resource): DesiredObject {
  let summary = summaries.get(resource);
  if (summary !== undefined) return summary;
  try {
    const { kind, spec, metadata: { labels = NONE, annotations = NONE } } = renderResource(
      resource,
    );
    const invalid = findInvalidMetadata(resource.name, labels, annotations);
    summary = {
      labels: internValues(labels),
      annotations: internValues(annotations),
      invalid,
      ...summarizeSpec(kind, spec),
    };
  } catch (error) {
    const problem = errorMessage(error);
    summary = { ...summarizeSpec("", {}), labels: NONE, annotations: NONE, problem };
  }
  summaries.set(resource, summary);
  return summary;
}

/** Returns the object to apply for a resource. The server assigns the creation time. */
export function manifestOf(resource: Resource, owner: string): RenderedObject {
  const { metadata: { creationTimestamp: _, ...metadata }, ...object } = renderResource(resource);
  return { ...object, metadata: { ...metadata, ...metadataOf(resource, owner) } };
}

/** Whether the live object has the resource's labels and annotations. It may have others too. */
export function hasMetadata(live: LiveObject, resource: Resource, owner: string): boolean {
  if (!live.isWritten || live.annotations[VERSION_KEY] !== resource.version) return false;
  const { labels, annotations } = metadataOf(resource, owner);
  return contains(live.labels, labels) && contains(live.annotations, annotations);
}

/** Whether the live object still has everything that the server made of a write. */
export function isAsStored(live: LiveObject, stored: LiveObject): boolean {
  return live.isWritten && live.digest === stored.digest && contains(live.labels, stored.labels) &&
    contains(live.annotations, stored.annotations);
}

function metadataOf(resource: Resource, owner: string): Pick<Content, "labels" | "annotations"> {
  const { labels, annotations } = summarizeDesired(resource);
  return {
    labels: { ...MANAGED_BY, ...labels, [OWNER_KEY]: ownerLabel(owner) },
    annotations: { ...annotations, [OWNER_KEY]: owner, [VERSION_KEY]: resource.version },
  };
}

function contains(all: StringMap, part: StringMap): boolean {
  for (const key in part) if (all[key] !== part[key]) return false;
  return true;
}
