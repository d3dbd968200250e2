/**
 * In ambient mode, one AuthorizationPolicy for each site says which namespaces may call its tunnel
 * ports. This builds that policy from the site's grants, and reads existing ones. No I/O.
 * https://istio.io/latest/docs/reference/config/security/authorization-policy/
 */
import { AUTHORIZATION_POLICY } from "../../../../base/model/kind.ts";
import { isMapping } from "../../../../base/util/is_mapping.ts";
import { matchesAny } from "../../../../base/util/pattern.ts";
import { hasLabels } from "../../../../base/model/in_service.ts";
import type { ApiObject } from "../../../api/resources.ts";
import { MANAGED_BY } from "../../../sink/live/objects.ts";
import { list, mappings } from "../../../sink/live/spec_summary.ts";
import type { SourceGrants } from "../../../../sources/grants/rights.ts";
import type { StringMap } from "../../../../base/wire/messages.ts";
import { ROLE_KEY } from "../../lease_rules.ts";

/** Istio allows one wildcard, at either end. */
const ISTIO_PATTERN = /^(?:\*?[^*]*|[^*]*\*)$/;

/** The content of a site's policy. Neither list may be empty, which would match everything. */
export interface Access {
  /** The `from` of its rule. */
  readonly from: readonly object[];
  readonly ports: readonly number[];
}

/** A policy in the receiver's namespace. */
export interface Policy extends Access {
  readonly name: string;
  readonly uid: string;
  readonly version: string;
  readonly spec: NonNullable<ApiObject["spec"]>;
  readonly ownerUid: string | undefined;
  readonly isOfSite: boolean;
  /** The labels of the pods for which it is an enforced ALLOW policy, if it is one. */
  readonly selector: StringMap | undefined;
  readonly allowsAnyPort: boolean;
}

export interface Callers extends Pick<Access, "from"> {
  /** The namespace patterns that a policy cannot express. They admit no caller. */
  readonly omitted: readonly string[];
}

/** A source's own namespaces may call, and those of its `callers` grant. */
export function callersOf(grants: SourceGrants | undefined): Callers {
  if (grants === undefined) return { from: [], omitted: [] };
  const { namespaces, exceptNamespaces = [], callers = [] } = grants;
  const own = namespaces.length === 0 ? ["*"] : namespaces;
  const { names = [], patterns = [], omitted = [] } = Object.groupBy(own, (one) => {
    if (!ISTIO_PATTERN.test(one)) return "omitted";
    return one.includes("*") ? "patterns" : "names";
  });
  const from: object[] = [];
  const named = [...new Set([...names, ...callers])].sort();
  if (named.length > 0) from.push({ source: { namespaces: named } });
  if (patterns.length > 0) {
    // An exception that Istio cannot express excludes all with its prefix.
    const notNamespaces = exceptNamespaces
      .map((one) => ISTIO_PATTERN.test(one) ? one : one.replace(/\*.*/, "*"));
    const exceptions = notNamespaces.length > 0 && { notNamespaces };
    from.push({ source: { namespaces: patterns, ...exceptions } });
  }
  const isReplaced = (pattern: string): boolean =>
    callers.some((caller) => matchesAny([pattern], caller));
  return { from, omitted: omitted.filter((one) => !isReplaced(one)) };
}

/** Returns the namespaces and patterns of `actual` that may admit more than `granted` does. */
export function excessCallers(
  actual: Pick<Access, "from">,
  granted: Pick<Access, "from">,
): string[] {
  const grants = granted.from.map(namespacesOf);
  const isGranted = (name: string, exceptions: readonly string[]): boolean =>
    grants.some(({ included, excluded }) => {
      const added = excluded.filter((one) => !exceptions.includes(one));
      const isExcluded = name.includes("*") ? added.length > 0 : matchesAny(added, name);
      return matchesAny(included, name) && !isExcluded;
    });
  // A rule without `from` admits everyone.
  const sources = actual.from.length === 0 ? [{}] : actual.from;
  return sources.map(namespacesOf)
    .flatMap(({ included, excluded }) => included.filter((name) => !isGranted(name, excluded)));
}

function namespacesOf(from: object): { included: string[]; excluded: string[] } {
  const source = isMapping(from) && isMapping(from.source) ? from.source : {};
  const included = list(source.namespaces).map(String);
  return {
    included: included.length === 0 ? ["*"] : included,
    excluded: list(source.notNamespaces).map(String),
  };
}

export function siteSpec(baseline: Policy, { from, ports }: Access): Policy["spec"] {
  return {
    ...(baseline.spec.selector !== undefined && { selector: baseline.spec.selector }),
    rules: [{ from, to: [{ operation: { ports: ports.map(String) } }] }],
  };
}

/**
 * Makes the receiver's own policy (the baseline) the owner, so that both are deleted together. Left
 * on its own, a site's policy would shut the edges out.
 */
export function siteMetadata(name: string, baseline: Policy, apiVersion: string): object {
  return {
    name,
    labels: { ...MANAGED_BY, [ROLE_KEY]: "tunnel" },
    ownerReferences: [{
      apiVersion,
      kind: AUTHORIZATION_POLICY,
      name: baseline.name,
      uid: baseline.uid,
    }],
  };
}

export function readPolicy({ metadata, spec = {} }: ApiObject): Policy {
  const rules = mappings(spec.rules);
  const portLists = rules.flatMap(({ to }) => list(to).length > 0 ? mappings(to) : [{}])
    .map(({ operation }) => isMapping(operation) ? list(operation.ports) : []);
  const isEnforced = (spec.action ?? "ALLOW") === "ALLOW" &&
    metadata.annotations?.["istio.io/dry-run"] !== "true" &&
    (spec.targetRef ?? spec.targetRefs) === undefined;
  const labels = isMapping(spec.selector) ? spec.selector.matchLabels : undefined;
  return {
    name: metadata.name,
    uid: metadata.uid,
    version: metadata.resourceVersion,
    spec,
    ownerUid: metadata.ownerReferences?.[0]?.uid,
    isOfSite: metadata.labels?.[ROLE_KEY] === "tunnel",
    selector: isEnforced ? (labels ?? {}) as StringMap : undefined,
    from: mappings(rules[0]?.from),
    ports: portLists.flat().map(Number),
    allowsAnyPort: portLists.some(({ length }) => length === 0),
  };
}

export function appliesTo({ selector }: Policy, labels: StringMap): boolean {
  return selector !== undefined && hasLabels({ labels }, selector);
}
