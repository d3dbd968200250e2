/**
 * Proxies reach a tunnelled endpoint through a replica. This adds and removes the fields ("marks")
 * that make them use mutual TLS to that replica: the HBONE label and `subjectAltNames`. No I/O.
 *
 * Like the endpoint's address, these fields depend on which replica holds the tunnel. They are
 * therefore hidden from plans, from grants and from the comparison of sites that share a host.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ApiObject } from "../../api/resources.ts";
import { list, mappings } from "./spec_summary.ts";

/** Says that an endpoint accepts HBONE: https://istio.io/latest/docs/ambient/architecture/hbone/ */
const HBONE_LABEL = "networking.istio.io/tunnel";

type Spec = NonNullable<ApiObject["spec"]>;

export interface MeshMarks {
  /** The mesh identity of the replica to which the object's endpoints lead. */
  readonly identity?: string | undefined;
  /** The names that follow an entry's own `subjectAltNames`. */
  readonly addedNames?: readonly string[] | undefined;
}

/** `record` has what {@link unmark} needs. It is empty if the spec is unchanged. */
export function mark(
  kind: string,
  spec: Spec,
  { identity, addedNames = [] }: MeshMarks,
): { readonly spec: Spec; readonly record: Spec } {
  const record: Record<string, unknown> = {};
  if (identity !== undefined) {
    // A source may have set the label itself.
    const replaced: Record<number, unknown> = {};
    spec = mapLabels(kind, spec, (labels, index) => {
      if (HBONE_LABEL in labels) replaced[index] = labels[HBONE_LABEL];
      return { ...labels, [HBONE_LABEL]: "http" };
    });
    Object.assign(record, { identity, replaced });
  }
  if (addedNames.length > 0) {
    spec = { ...spec, subjectAltNames: [...list(spec.subjectAltNames), ...addedNames] };
    record.addedNames = addedNames;
  }
  return { spec, record };
}

/** Reverses {@link mark}. The result lists only the marks that nobody has removed since. */
export function unmark(kind: string, spec: Spec, record: Spec): MeshMarks & { spec: Spec } {
  let identity = typeof record.identity === "string" ? record.identity : undefined;
  if (identity !== undefined) {
    const replaced = isMapping(record.replaced) ? record.replaced : {};
    spec = mapLabels(kind, spec, ({ [HBONE_LABEL]: value, ...labels }, index) => {
      if (value !== "http") identity = undefined;
      return index in replaced ? { ...labels, [HBONE_LABEL]: replaced[index] } : labels;
    });
  }
  const { added, own = [] } = Object.groupBy(
    list(spec.subjectAltNames).map(String),
    (name) => list(record.addedNames).includes(name) ? "added" : "own",
  );
  if (added !== undefined) spec = withUnlessEmpty(spec, "subjectAltNames", own);
  return { spec, identity, addedNames: added };
}

function mapLabels(kind: string, spec: Spec, edit: (labels: Spec, index: number) => Spec): Spec {
  const editOne = (endpoint: Spec, index: number): Spec => {
    const labels = isMapping(endpoint.labels) ? endpoint.labels : {};
    return withUnlessEmpty(endpoint, "labels", edit(labels, index));
  };
  if (kind === WORKLOAD_ENTRY) return editOne(spec, 0);
  return { ...spec, endpoints: mappings(spec.endpoints).map(editOne) };
}

/** Planned objects leave out empty lists and maps. */
function withUnlessEmpty(spec: Spec, key: string, value: object): Spec {
  const { [key]: _, ...rest } = spec;
  return Object.keys(value).length === 0 ? rest : { ...spec, [key]: value };
}
