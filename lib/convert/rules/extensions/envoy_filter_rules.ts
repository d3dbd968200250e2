/**
 * Rules for EnvoyFilters: what Istio's validation says of them, and what it takes and then ignores. What is in
 * the patches themselves is judged in `envoy_patch_rules.ts`.
 *
 * @module
 */
import type { EnvoyFilter, EnvoyFilterEnvoyConfigObjectPatch } from "../../../wire/istio.ts";
import {
  HTTP_CONNECTION_MANAGER,
  newFilterName,
  OLD_HTTP_CONNECTION_MANAGER,
} from "./envoy_filter_names.ts";
import { ENVOY_PATCH_RULES } from "./envoy_patch_rules.ts";
import { goRegexError } from "../syntax/go_regex.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { enumerate, quote } from "../names.ts";
import { forParts, type PartRule, type Placed } from "../part_rules.ts";
import type { Path, Rule } from "../rule.ts";
import { selectorRules, workloadSelectorOf } from "../selectors.ts";

type ConfigPatch = EnvoyFilterEnvoyConfigObjectPatch;

const internals: Rule<EnvoyFilter> = {
  id: "istio/envoy-filter-internals",
  severity: "warning",
  check: (_subject, report) => {
    report({
      path: [],
      message: "an EnvoyFilter depends on how Istio configures Envoy, which any release may change",
      hint: "prefer another kind where one does it, and try the filter out before an upgrade",
    });
  },
};

const incomplete: PartRule<ConfigPatch> = {
  id: "istio/envoy-patch-incomplete",
  severity: "error",
  check: ({ applyTo, patch }, report) => {
    if (applyTo === "INVALID") {
      report({
        path: ["applyTo"],
        message: "a patch says what it applies to",
        hint: "for example HTTP_FILTER or CLUSTER",
      });
    }
    if (patch === undefined) {
      report({
        path: ["patch"],
        message: "there is no patch",
        hint: "add `operation` and `value`",
      });
    } else if (patch.operation === "INVALID") {
      report({
        path: ["patch", "operation"],
        message: "a patch has an operation",
        hint: "for example MERGE or INSERT_BEFORE",
      });
    } else if (patch.operation !== "REMOVE" && patch.value === undefined) {
      report({
        path: ["patch", "value"],
        message: `${patch.operation} needs a value`,
        hint: "REMOVE alone needs none",
      });
    }
  },
};

/** Istio does not read longer ones. In bytes. */
const LONGEST_VERSION = 1024;

function isLongVersion(version: string): boolean {
  return new TextEncoder().encode(version).length > LONGEST_VERSION;
}

const version: PartRule<ConfigPatch> = {
  id: "istio/envoy-proxy-version",
  severity: "error",
  check: ({ match }, report) => {
    const text = match?.proxy?.proxyVersion ?? "";
    if (isLongVersion(text)) return;
    const error = goRegexError(text);
    if (error === undefined) return;
    report({
      path: ["match", "proxy", "proxyVersion"],
      message: `${quote(text)} is not a regular expression: ${error}`,
      hint: "for example ^1\\.29.*",
    });
  },
};

const longVersion: PartRule<ConfigPatch> = {
  id: "istio/envoy-proxy-version-length",
  severity: "warning",
  check: ({ match }, report) => {
    if (!isLongVersion(match?.proxy?.proxyVersion ?? "")) return;
    report({
      path: ["match", "proxy", "proxyVersion"],
      message: `an expression of more than ${LONGEST_VERSION} bytes is ignored`,
      hint: "for example ^1\\.29.*",
    });
  },
};

const OBJECT_MATCHES = ["listener", "routeConfiguration", "cluster", "waypoint"] as const;

/** What may be matched, by what a patch applies to. Where nothing is said, Istio looks at none. */
const MATCH_OF: ReadonlyMap<ConfigPatch["applyTo"], typeof OBJECT_MATCHES[number]> = new Map([
  ["LISTENER", "listener"],
  ["FILTER_CHAIN", "listener"],
  ["NETWORK_FILTER", "listener"],
  ["HTTP_FILTER", "listener"],
  ["ROUTE_CONFIGURATION", "routeConfiguration"],
  ["VIRTUAL_HOST", "routeConfiguration"],
  ["HTTP_ROUTE", "routeConfiguration"],
  ["CLUSTER", "cluster"],
]);

const objectMatch: PartRule<ConfigPatch> = {
  id: "istio/envoy-match-object",
  severity: "error",
  check: ({ applyTo, match }, report) => {
    const wanted = MATCH_OF.get(applyTo);
    if (wanted === undefined) return;
    const found = OBJECT_MATCHES.find((name) => match?.[name] !== undefined);
    if (found === undefined || match?.[wanted] !== undefined) return;
    report({
      path: ["match", found],
      message: `${applyTo} has no \`${found}\` to match`,
      hint: `match by \`${wanted}\``,
    });
  },
};

const FILTER_PATH: Path = ["match", "listener", "filterChain", "filter"];

/** The filter that a patch of listeners looks for. */
function filterOf({ applyTo, match }: ConfigPatch) {
  return MATCH_OF.get(applyTo) === "listener" ? match?.listener?.filterChain?.filter : undefined;
}

const filterMatch: PartRule<ConfigPatch> = {
  id: "istio/envoy-filter-match",
  severity: "error",
  check: (patch, report) => {
    const filter = filterOf(patch);
    if (filter === undefined) return;
    const { name, subFilter } = filter;
    if (name === "") {
      report({
        path: [...FILTER_PATH, "name"],
        message: "a filter is matched by its name",
        hint: `for example ${HTTP_CONNECTION_MANAGER}`,
      });
    } else if (subFilter === undefined) return;
    else if (patch.applyTo !== "HTTP_FILTER") {
      report({
        path: [...FILTER_PATH, "subFilter"],
        message: `${patch.applyTo} has no filters within a filter`,
        hint: "apply it to HTTP_FILTER, or remove `subFilter`",
      });
    } else if (name !== HTTP_CONNECTION_MANAGER && name !== OLD_HTTP_CONNECTION_MANAGER) {
      report({
        path: [...FILTER_PATH, "name"],
        message: `${quote(name)} has no filters within it`,
        hint: `name ${HTTP_CONNECTION_MANAGER}`,
      });
    } else if (subFilter.name === "") {
      report({
        path: [...FILTER_PATH, "subFilter", "name"],
        message: "a filter is matched by its name",
        hint: "for example envoy.filters.http.router",
      });
    }
  },
};

const filterUnused: PartRule<ConfigPatch> = {
  id: "istio/envoy-filter-match-unused",
  severity: "warning",
  check: (patch, report) => {
    const { applyTo } = patch;
    if (filterOf(patch) === undefined || (applyTo !== "LISTENER" && applyTo !== "FILTER_CHAIN")) {
      return;
    }
    report({
      path: FILTER_PATH,
      message: `a filter is not looked at where a patch applies to ${applyTo}`,
      hint: "remove `filter`, or apply the patch to NETWORK_FILTER or HTTP_FILTER",
    });
  },
};

const filterName: PartRule<ConfigPatch> = {
  id: "istio/envoy-filter-name",
  severity: "warning",
  check: (patch, report) => {
    const filter = filterOf(patch);
    const names = [
      [[...FILTER_PATH, "name"], filter?.name],
      [[...FILTER_PATH, "subFilter", "name"], filter?.subFilter?.name],
    ] as const;
    for (const [path, name] of names) {
      const now = newFilterName(name ?? "");
      if (now === undefined) continue;
      report({
        path,
        message: `${quote(name!)} is an old name of the filter`,
        hint: `write ${now}`,
      });
    }
  },
};

type Operation = NonNullable<ConfigPatch["patch"]>["operation"];

const MERGES: readonly Operation[] = ["MERGE", "MERGE_AND_REPLACE_LIST"];

/** Operations that do something, by what the patch applies to, where some do not. */
const OPERATIONS: ReadonlyMap<ConfigPatch["applyTo"], readonly Operation[]> = new Map([
  ["CLUSTER", [...MERGES, "ADD", "REMOVE"]],
  ["LISTENER", [...MERGES, "ADD", "REMOVE"]],
  ["FILTER_CHAIN", [...MERGES, "ADD", "REMOVE"]],
  ["ROUTE_CONFIGURATION", MERGES],
  ["VIRTUAL_HOST", [...MERGES, "ADD", "REMOVE", "REPLACE"]],
  ["EXTENSION_CONFIG", ["ADD"]],
]);

const operation: PartRule<ConfigPatch> = {
  id: "pinnace/envoy-operation",
  severity: "warning",
  check: ({ applyTo, patch }, report) => {
    const useful = OPERATIONS.get(applyTo);
    const found = patch?.operation ?? "INVALID";
    if (useful === undefined || found === "INVALID" || useful.includes(found)) return;
    report({
      path: ["patch", "operation"],
      message: `Istio ignores ${found} where a patch applies to ${applyTo}`,
      hint: `write ${enumerate(useful.map(String))}`,
    });
  },
};

/** Operations whose outcome depends on which filter came before, unless they do nothing (`envoy-operation`). */
const RELATIVE: readonly Operation[] = ["INSERT_BEFORE", "INSERT_AFTER", "REPLACE", "REMOVE"];

/** As the analyzer of `istioctl` (IST0151). */
const order: Rule<EnvoyFilter> = {
  id: "pinnace/envoy-patch-order",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.priority !== 0) return;
    for (const [path, { applyTo, patch }] of patchesOf(spec)) {
      const found = patch?.operation ?? "INVALID";
      if (!RELATIVE.includes(found)) continue;
      if (OPERATIONS.get(applyTo)?.includes(found) === false) continue;
      report({
        path: [...path, "patch", "operation"],
        message: `${found} needs what other filters may add or take away, and nothing says which ` +
          "comes first",
        hint: "give the EnvoyFilter a `priority`, or use INSERT_FIRST or ADD",
      });
    }
  },
};

/** The patches that are judged: of those for waypoints, Istio says nothing. */
function* patchesOf({ configPatches }: EnvoyFilter): Iterable<Placed<ConfigPatch>> {
  for (const [index, patch] of configPatches.entries()) {
    if (patch.match?.context !== "WAYPOINT") yield [["configPatches", index], patch];
  }
}

/** Rules for an EnvoyFilter. */
export const ENVOY_FILTER_RULES: readonly Rule<EnvoyFilter>[] = [
  ...METADATA_RULES,
  internals,
  ...selectorRules<EnvoyFilter>(workloadSelectorOf),
  ...forParts(
    [
      incomplete,
      version,
      longVersion,
      objectMatch,
      filterMatch,
      filterUnused,
      filterName,
      operation,
      ...ENVOY_PATCH_RULES,
    ],
    patchesOf,
  ),
  order,
];
