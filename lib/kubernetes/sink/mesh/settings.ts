/**
 * The settings of a mesh that decide whether clients can call a ServiceEntry:
 * https://istio.io/latest/docs/reference/config/istio.mesh.v1alpha1/#MeshConfig
 */
import * as z from "zod";
import type { StringMap } from "../../../base/wire/messages.ts";

/** Istio also takes the unquoted booleans of YAML. */
export const stringMap = z.record(z.string(), z.coerce.string());

const selector = z.object({
  matchLabels: stringMap.nullish(),
  matchExpressions: z.array(z.object({
    key: z.string(),
    operator: z.enum(["In", "NotIn", "Exists", "DoesNotExist"]),
    values: z.array(z.coerce.string()).nullish(),
  })).nullish(),
});

const exportTo = z.array(z.string().nullable()).nullish();

const serviceEntryVisibility = z.object({
  defaultVisibility: z.coerce.string().nullish(),
  applyToSidecars: z.boolean().nullish(),
  policies: z.array(z.object({
    visibility: z.coerce.string().nullish(),
    matchingRules: z.array(z.object({ namespaceSelector: selector.nullish() })).nullish(),
  })).nullish(),
});

export const meshConfig = z.object({
  rootNamespace: z.string().nullish(),
  discoverySelectors: z.array(selector).nullish(),
  defaultServiceExportTo: exportTo,
  defaultDestinationRuleExportTo: exportTo,
  defaultVirtualServiceExportTo: exportTo,
  serviceEntryVisibility: serviceEntryVisibility.nullish(),
  configSources: z.array(z.object({ address: z.string().nullish() })).nullish(),
  defaultConfig: z.object({ proxyMetadata: stringMap.nullish() }).nullish(),
});

const policy = z.object({ tls: z.object({ mode: z.string().optional() }).optional() });

export const ruleSpec = z.object({
  host: z.string().default(""),
  exportTo: z.array(z.string()).default([]),
  workloadSelector: z.unknown().optional(),
  trafficPolicy: policy.extend({ portLevelSettings: z.array(policy).optional() }).optional(),
});

export interface MeshRule extends z.output<typeof ruleSpec> {
  readonly namespace: string;
  readonly name: string;
}

/** One revision of istiod. */
export interface Revision {
  /** The `namespace/name` of its ConfigMap. */
  readonly name: string;
  readonly config: z.output<typeof meshConfig>;
  readonly proxyMetadata: StringMap;
  readonly hasNetworks: boolean;
}

/** Whatever could not be read is left out. */
export interface Mesh {
  readonly revisions: readonly Revision[];
  readonly rootNamespaces: readonly string[];
  /** The variables of each Deployment of istiod, by its `namespace/name`. */
  readonly environments: ReadonlyMap<string, StringMap>;
  /** The pods of those Deployments, by the same keys. */
  readonly istiodPods: ReadonlyMap<string, { readonly wanted: number; readonly available: number }>;
  readonly namespaceLabels: ReadonlyMap<string, StringMap>;
  readonly rules: readonly MeshRule[];
}

/** This and {@link isFalse} take the spellings of Go's `strconv.ParseBool`. */
export function isTrue(variable: string = ""): boolean {
  return /^(?:1|t|true)$/i.test(variable);
}

export function isFalse(variable: string = ""): boolean {
  return /^(?:0|f|false)$/i.test(variable);
}

/** https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors */
export function selects(
  { matchLabels, matchExpressions }: z.output<typeof selector>,
  labels: StringMap,
): boolean {
  if (Object.entries(matchLabels ?? {}).some(([key, value]) => labels[key] !== value)) return false;
  return (matchExpressions ?? []).every(({ key, operator, values }) => {
    const exists = Object.hasOwn(labels, key);
    const isIn = exists && (values ?? []).includes(labels[key]!);
    return { In: isIn, NotIn: !isIn, Exists: exists, DoesNotExist: !exists }[operator];
  });
}
