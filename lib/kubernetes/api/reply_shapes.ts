/**
 * Checks the fields that are read from the API server's replies.
 * https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/object-meta/
 */
import { isMapping } from "../../base/util/is_mapping.ts";

/** Returns the path of the first invalid part, which is empty for the value itself. */
export type Shape = (value: unknown) => readonly string[] | undefined;

const TEXT: Shape = (value) => typeof value === "string" ? undefined : [];
const NUMBER: Shape = (value) => typeof value === "number" ? undefined : [];
const TEXTS = listOf(TEXT);
const TEXT_MAP: Shape = (value) => isMapping(value) ? TEXTS(Object.values(value)) : [];

export const MAPPING: Shape = fields({});

const METADATA = fields({
  name: TEXT,
  namespace: optional(TEXT),
  uid: optional(TEXT),
  resourceVersion: optional(TEXT),
  generation: optional(NUMBER),
  creationTimestamp: nullable(TEXT),
  deletionTimestamp: optional(TEXT),
  finalizers: optional(TEXTS),
  labels: optional(TEXT_MAP),
  annotations: optional(TEXT_MAP),
  managedFields: optional(listOf(fields({ manager: optional(TEXT), fieldsV1: optional(MAPPING) }))),
});

export const OBJECT: Shape = fields({ metadata: METADATA, spec: nullable(MAPPING) });

export const LEASE: Shape = fields({
  metadata: METADATA,
  spec: optional(fields({
    holderIdentity: nullable(TEXT),
    renewTime: nullable(TEXT),
    leaseDurationSeconds: nullable(NUMBER),
  })),
});

export const DISCOVERY: Shape = fields({ resources: nullable(listOf(fields({ name: TEXT }))) });

export function pageOf(item: Shape): Shape {
  return fields({
    metadata: optional(fields({ resourceVersion: optional(TEXT), continue: optional(TEXT) })),
    items: nullable(listOf(item)),
  });
}

const CHANGE = fields({ object: OBJECT });

/** https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes */
const EVENTS: ReadonlyMap<unknown, Shape> = new Map([
  ["ADDED", CHANGE],
  ["MODIFIED", CHANGE],
  ["DELETED", CHANGE],
  ["BOOKMARK", fields({ object: fields({ metadata: fields({ resourceVersion: TEXT }) }) })],
  ["ERROR", fields({ object: fields({ code: optional(NUMBER), message: optional(TEXT) }) })],
]);

export const EVENT: Shape = (value) => {
  if (!isMapping(value)) return [];
  const shape = EVENTS.get(value.type);
  return shape === undefined ? ["type"] : shape(value);
};

function optional(shape: Shape): Shape {
  return (value) => value === undefined ? undefined : shape(value);
}

/** Go writes an empty list or an unset time as null. */
function nullable(shape: Shape): Shape {
  return optional((value) => value === null ? undefined : shape(value));
}

function listOf(shape: Shape): Shape {
  return (value) => Array.isArray(value) ? value.values().map(shape).find(Boolean) : [];
}

function fields(shapes: Readonly<Record<string, Shape>>): Shape {
  const entries = Object.entries(shapes);
  return (value) => {
    if (!isMapping(value)) return [];
    for (const [key, shape] of entries) {
      const path = shape(value[key]);
      if (path !== undefined) return [key, ...path];
    }
    return undefined;
  };
}
