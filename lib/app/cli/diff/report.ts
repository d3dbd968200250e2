/**
 * Computes the differences between the resources of two sides. docs/api/diff.schema.json is
 * generated from the schema in this file.
 */
import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { DEFAULT_STATUS } from "../../../base/model/health_check.ts";
import type { ShownObject } from "../../../base/model/preview.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { type FieldChange, fieldChanges } from "../../../core/convert/field_changes.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { KINDS } from "../../../base/model/kind.ts";
import type { Json, JsonObject } from "../../../base/wire/proto_json.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  compareServices,
  type Comparison,
  type ServiceState,
} from "../../admin/description/compare.ts";
import type { ObjectFields } from "../../admin/description/describe.ts";
import { type ServiceChange, serviceChangeSchema } from "../../admin/description/schema.ts";
import { portsOf, type ServiceSpec } from "../../admin/service_spec.ts";
import { Secrets } from "../../../core/config/secrets.ts";
import { diffSettings } from "./settings.ts";
import type { DiffSide, SideObject } from "./side.ts";

const side = z.object({
  label: z.string().describe("The path or address that was compared."),
  snapshot: z.string().optional().describe("The snapshot ID. Absent for a configuration."),
  owner: z.string().optional().describe("For a cluster: the owner whose objects were compared."),
});

const totals = z.object({ objects: z.int(), bytes: z.int() });

const wholeObject = z.object({
  name: z.string().describe("namespace/name"),
  bytes: z.int(),
  spec: z.json().optional().describe("Set for every kind but ServiceEntry."),
});

const added = wholeObject.extend({
  service: z.object({
    hosts: z.array(z.string()).readonly(),
    ports: z.array(z.string()).readonly(),
    endpoints: z.array(z.string()).readonly().describe("Their addresses."),
    resolution: z.string(),
    selector: z.record(z.string(), z.string()).optional(),
  }).optional().describe("Set for a ServiceEntry."),
});

const fields = z.array(z.object({
  path: z.string(),
  old: z.json().optional().describe("Absent if the field was added."),
  new: z.json().optional().describe("Absent if the field was removed."),
}));

const changed = z.object({
  name: z.string(),
  oldBytes: z.int(),
  newBytes: z.int(),
  fields,
  problem: z.string().optional().describe("The reason that the fields cannot be compared."),
});

const collection = z.object({
  kind: z.string(),
  collection: z.string().optional().describe("The MCP collection name."),
  old: totals,
  new: totals,
  added: z.array(added),
  removed: z.array(wholeObject),
  changed: z.array(changed),
});

const skipped = z.object({ kind: z.string(), name: z.string(), reason: z.string() });

/** Schema of `pinnace diff --format json`. */
export const diffSchema = z.object({
  old: side,
  new: side,
  equal: z.boolean(),
  leftOut: z.int().describe("Objects from remote sources, ignored if a side is a configuration."),
  services: z.array(serviceChangeSchema).describe("The changes in the keys of the file."),
  collections: z.array(collection).describe("The collections that have objects on either side."),
  healthChecks: z.array(z.object({ name: z.string(), fields })).optional().describe(
    "The services on both sides whose check differs. Absent for a cluster.",
  ),
  settings: fields.optional().describe(
    "The settings that differ, as written, but without secrets. Set only for two configurations.",
  ),
  total: z.object({ old: totals, new: totals }),
  skipped: z.array(skipped).optional().describe(
    "For a cluster: the objects that a conflict keeps from being written or deleted.",
  ),
});

/** The result of a comparison. */
export type DiffReport = z.infer<typeof diffSchema>;

/** The differences within one collection. */
export type CollectionDiff = DiffReport["collections"][number];

export type ObjectChanges = Pick<CollectionDiff, "kind" | "added" | "removed" | "changed">;

/** An object on one side of a comparison. */
export interface ComparedObject {
  readonly kind: string;
  readonly name: string;
  /** Objects with the same version are considered equal. */
  readonly version: string;
  readonly bytes: number;
  /** Returns the fields to compare. May throw. */
  readonly toJson: () => JsonObject;
}

type ByName = ReadonlyMap<string, ComparedObject>;

/** Compares two sides. */
export function diffReport(before: DiffSide, after: DiffSide): DiffReport {
  const localOnly = before.localOnly || after.localOnly;
  const isCompared = ({ source }: SideObject) => !localOnly || source === undefined;
  const compared = ({ objects }: DiffSide) => objects.filter(isCompared).map(toCompared);
  const [oldObjects, newObjects] = [compared(before), compared(after)];
  const secrets = new Secrets();
  const { equal, ...changes } = diffObjects(oldObjects, newObjects, secrets);
  const described = diffServices({
    before: sideState(before, oldObjects),
    after: sideState(after, newObjects),
    objects: changedIn(changes.collections),
    edited: new Set([before, after].flatMap(({ fileKeys }) => [...fileKeys?.keys() ?? []])),
    secrets,
  });
  const leftOut = [...before.objects, ...after.objects].filter((one) => !isCompared(one)).length;
  const healthChecks = diffChecks(before, after);
  const services = before.fileKeys && after.fileKeys
    ? described
    : withChecks(described, healthChecks);
  const settings = before.configuration && after.configuration &&
    diffSettings(before.configuration, after.configuration).map(toSchemaChange);
  return {
    old: sideOf(before),
    new: sideOf(after),
    equal: equal && services.length + healthChecks.length === 0 && !settings?.length,
    leftOut,
    services,
    ...changes,
    healthChecks,
    ...(settings && { settings }),
  };
}

/** An instance of 0.10.0 lists its health checks, but no other keys. */
function withChecks(
  services: readonly ServiceChange[],
  healthChecks: NonNullable<DiffReport["healthChecks"]>,
): ServiceChange[] {
  const byName = new Map(services.map((one) => [one.name, one]));
  for (const { name, fields } of healthChecks) {
    const keys = fields.map(({ path, old, new: now }) => (
      { key: path, old: JSON.stringify(old), new: JSON.stringify(now) }
    ));
    const known = byName.get(name) ?? { name, verb: "changed", keys: [], objects: [] };
    byName.set(name, { ...known, keys: [...known.keys, ...keys] });
  }
  return [...byName.values()];
}

function sideState(side: DiffSide, compared: readonly ComparedObject[]): ServiceState {
  const objects = new Map(side.objects.map((one) => [`${one.kind} ${one.resource.name}`, one]));
  const { fileKeys } = side;
  return {
    object: readerOf(compared, ({ toJson }) => toJson()),
    isManifest: (object) => objects.get(keyOf(object))?.isManifest,
    fileKeys: (name) =>
      objects.get(keyOf({ kind: SERVICE_ENTRY, name }))?.source === undefined
        ? fileKeys && (fileKeys.get(name) ?? {})
        : undefined,
  };
}

export function readerOf<One extends ObjectName>(
  objects: readonly One[],
  fieldsOf: (object: One) => ObjectFields,
): ServiceState["object"] {
  const byKey = new Map(objects.map((one) => [keyOf(one), one]));
  return (name) => {
    const object = byKey.get(keyOf(name));
    return object && fieldsOf(object);
  };
}

/** Lists the objects that are added, removed or changed. */
export function changedIn(collections: readonly ObjectChanges[]): ObjectName[] {
  return collections.flatMap(({ kind, added, removed, changed }) =>
    [...added, ...removed, ...changed].map(({ name }) => ({ kind, name }))
  );
}

export function diffServices(comparison: Comparison): ServiceChange[] {
  const work = compareServices(comparison);
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
}

function diffChecks(before: DiffSide, after: DiffSide): NonNullable<DiffReport["healthChecks"]> {
  const secrets = new Secrets();
  const [oldEntries, newEntries] = [entriesOf(before), entriesOf(after)];
  const settingsOf = ({ checks }: DiffSide, entry: SideObject): JsonObject => {
    const check = checks.get(entry.resource.name);
    if (check === undefined) return {};
    const healthCheck = withoutDefaults(check, entry);
    if (typeof healthCheck.http !== "string") return { healthCheck };
    return { healthCheck: { ...healthCheck, http: secrets.hideInQuery(healthCheck.http) } };
  };
  const common = [...oldEntries.keys()].filter((name) => newEntries.has(name));
  return common.sort().flatMap((name) => {
    const changes = fieldChanges(
      settingsOf(before, oldEntries.get(name)!),
      settingsOf(after, newEntries.get(name)!),
    );
    return changes.length === 0 ? [] : [{ name, fields: changes.map(toSchemaChange) }];
  });
}

function entriesOf({ objects }: DiffSide): ReadonlyMap<string, SideObject> {
  const entries = objects.filter(({ kind }) => kind === SERVICE_ENTRY);
  return new Map(entries.map((one) => [one.resource.name, one]));
}

/** A check's other defaults are filled in when its service is loaded. */
function withoutDefaults(check: JsonObject, entry: SideObject): JsonObject {
  const rest = { ...check };
  if (isDeepStrictEqual(check.status, DEFAULT_STATUS)) delete rest.status;
  if (check.host !== undefined && check.host === checkedHostOf(entry)) delete rest.host;
  return rest;
}

/** Without endpoints, each host is checked under its own name. */
function checkedHostOf(entry: SideObject): string | undefined {
  const { hosts = [], endpoints = [] } = (specOf(toCompared(entry)) ?? {}) as ServiceSpec;
  return endpoints.length > 0 || hosts.length === 1 ? hosts[0] : undefined;
}

/** Compares two sets of objects, kind by kind. */
export function diffObjects(
  before: readonly ComparedObject[],
  after: readonly ComparedObject[],
  secrets: Secrets,
): Pick<DiffReport, "equal" | "collections" | "total"> {
  const [oldObjects, newObjects] = [byKind(before), byKind(after)];
  const kinds = new Set([
    ...KINDS.map(({ kind }) => kind),
    ...oldObjects.keys(),
    ...newObjects.keys(),
  ]);
  const collections = [...kinds].filter((kind) => oldObjects.has(kind) || newObjects.has(kind))
    .map((kind) =>
      diffCollection(kind, oldObjects.get(kind) ?? NONE, newObjects.get(kind) ?? NONE, secrets)
    );
  return {
    equal: collections.every(isEqual),
    collections,
    total: {
      old: sum(collections.map((one) => one.old)),
      new: sum(collections.map((one) => one.new)),
    },
  };
}

/** Whether a collection is the same on both sides. */
export function isEqual({ added, removed, changed }: CollectionDiff): boolean {
  return added.length + removed.length + changed.length === 0;
}

const NONE: ByName = new Map();

function sideOf({ label, snapshot }: DiffSide): DiffReport["old"] {
  return { label, ...(snapshot === undefined ? {} : { snapshot }) };
}

function toCompared({ kind, resource }: SideObject): ComparedObject {
  const { name, version, bytes } = resource;
  const toJson = () => renderResource(resource) as unknown as JsonObject;
  return { kind, name, version, bytes: bytes.length, toJson };
}

export function comparedOf({ kind, name, metadata, spec }: ShownObject): ComparedObject {
  const fields = { metadata, spec } as JsonObject;
  const version = canonicalJson(fields);
  const bytes = new TextEncoder().encode(version).length;
  return { kind, name, version, bytes, toJson: () => fields };
}

function byKind(objects: readonly ComparedObject[]): ReadonlyMap<string, ByName> {
  const kinds = new Map<string, Map<string, ComparedObject>>();
  for (const object of objects) {
    const named = kinds.get(object.kind) ?? new Map();
    kinds.set(object.kind, named.set(object.name, object));
  }
  return kinds;
}

function diffCollection(
  kind: string,
  oldObjects: ByName,
  newObjects: ByName,
  secrets: Secrets,
): CollectionDiff {
  const name = KINDS.find((one) => one.kind === kind)?.collection;
  const both = [...newObjects.keys()].filter((name) => oldObjects.has(name));
  return {
    kind,
    ...(name === undefined ? {} : { collection: name }),
    old: totalsOf(oldObjects),
    new: totalsOf(newObjects),
    added: wholeObjects(
      [...newObjects.values()].filter(({ name }) => !oldObjects.has(name)),
      secrets,
    )
      .map((one) => ({ ...one, ...serviceOf(newObjects.get(one.name)!) })),
    removed: wholeObjects(
      [...oldObjects.values()].filter(({ name }) => !newObjects.has(name)),
      secrets,
    ),
    changed: both.filter((name) => oldObjects.get(name)!.version !== newObjects.get(name)!.version)
      .sort()
      .flatMap((name) => diffResource(oldObjects.get(name)!, newObjects.get(name)!, secrets) ?? []),
  };
}

type WholeObject = z.infer<typeof wholeObject>;

function wholeObjects(objects: readonly ComparedObject[], secrets: Secrets): WholeObject[] {
  return objects.map((one) => ({ name: one.name, bytes: one.bytes, ...ruleOf(one, secrets) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function specOf({ toJson }: ComparedObject): Json | undefined {
  try {
    return toJson().spec ?? {};
  } catch {
    return undefined; // An object from a newer release may not decode. It is still reported.
  }
}

function ruleOf(object: ComparedObject, secrets: Secrets): Pick<WholeObject, "spec"> {
  const spec = object.kind === SERVICE_ENTRY ? undefined : specOf(object);
  return spec === undefined ? {} : { spec: secrets.hideInRule(spec) as WholeObject["spec"] };
}

function serviceOf(object: ComparedObject): Pick<z.infer<typeof added>, "service"> {
  if (object.kind !== SERVICE_ENTRY) return {};
  const spec = specOf(object) as ServiceSpec | undefined;
  if (spec === undefined) return {};
  const { hosts = [], endpoints = [], resolution = "NONE", workloadSelector } = spec;
  const service = {
    hosts,
    ports: portsOf(spec),
    endpoints: endpoints.map(({ address = "" }) => address),
    resolution,
    ...(workloadSelector && { selector: workloadSelector.labels ?? {} }),
  };
  return { service };
}

function totalsOf(resources: ByName) {
  const bytes = [...resources.values()].reduce((sum, { bytes }) => sum + bytes, 0);
  return { objects: resources.size, bytes };
}

function sum(amounts: readonly z.infer<typeof totals>[]) {
  return amounts.reduce(
    (all, one) => ({ objects: all.objects + one.objects, bytes: all.bytes + one.bytes }),
    { objects: 0, bytes: 0 },
  );
}

/** A manifest that was exported from a cluster has a creation time, and a service has none. */
function isLoneTime({ path, old, new: now }: FieldChange): boolean {
  return path === "metadata.creationTimestamp" && (old === undefined || now === undefined);
}

/** Returns undefined if the objects differ only in that one of them has a creation time. */
function diffResource(
  before: ComparedObject,
  after: ComparedObject,
  secrets: Secrets,
): CollectionDiff["changed"][number] | undefined {
  const head = { name: after.name, oldBytes: before.bytes, newBytes: after.bytes };
  try {
    const shown = ({ toJson }: ComparedObject) => secrets.hideInRule(toJson()) as JsonObject;
    const all = fieldChanges(shown(before), shown(after));
    const fields = all.filter((one) => !isLoneTime(one)).map(toSchemaChange);
    return fields.length === 0 && all.length > 0 ? undefined : { ...head, fields };
  } catch (error) {
    // An object from a newer release may not decode. It is still reported as changed.
    const problem = errorMessage(error);
    return { ...head, fields: [], problem };
  }
}

/** Casts to the schema's type, whose arrays are mutable. They are never modified. */
function toSchemaChange(change: FieldChange): CollectionDiff["changed"][number]["fields"][number] {
  return change as CollectionDiff["changed"][number]["fields"][number];
}
