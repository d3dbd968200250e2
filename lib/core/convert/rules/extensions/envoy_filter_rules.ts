/**
 * EnvoyFilter rules: Istio's validation, plus warnings for settings that Istio accepts but ignores.
 * Patch values are validated in `envoy_patch_rules.ts`.
 */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import type {
  EnvoyFilter,
  EnvoyFilterEnvoyConfigObjectPatch,
} from "../../../../base/wire/istio.ts";
import {
  canonicalFilterName,
  DEPRECATED_HTTP_CONNECTION_MANAGER,
  HTTP_CONNECTION_MANAGER,
} from "./envoy_filter_names.ts";
import { ENVOY_PATCH_RULES } from "./envoy_patch_rules.ts";
import { goRegexError } from "../syntax/go_regex.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { formatNames, quote } from "../names.ts";
import { forParts, type Located, type PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Rule } from "../rule.ts";
import { selectorRules, workloadSelectorOf } from "../selectors.ts";

type ConfigPatch = EnvoyFilterEnvoyConfigObjectPatch;

const internals: Rule<EnvoyFilter> = {
  id: "istio/envoy-filter-internals",
  severity: "warning",
  check: (_subject, report) => {
    report({
      path: [],
      message: "an EnvoyFilter depends on how Istio configures Envoy, which any release may change",
      hint: "prefer another kind if one meets the need, and test the filter before upgrading",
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
        message: "`applyTo` is required",
        hint: "for example HTTP_FILTER or CLUSTER",
      });
    }
    if (patch === undefined) {
      report({
        path: ["patch"],
        message: "`patch` is required",
        hint: "add `operation` and `value`",
      });
    } else if (patch.operation === "INVALID") {
      report({
        path: ["patch", "operation"],
        message: "patch operation is required",
        hint: "for example MERGE or INSERT_BEFORE",
      });
    } else if (patch.operation !== "REMOVE" && patch.value === undefined) {
      report({
        path: ["patch", "value"],
        message: `${patch.operation} requires a value`,
        hint: "only REMOVE can omit the value",
      });
    }
  },
};

/** Istio ignores longer `proxyVersion` expressions. In bytes. */
const MAX_VERSION_BYTES = 1024;

function isLongVersion(version: string): boolean {
  return utf8Length(version) > MAX_VERSION_BYTES;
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
      message: `invalid regular expression ${quote(text)}: ${error}`,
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
      message: `a regular expression longer than ${MAX_VERSION_BYTES} bytes is ignored`,
      hint: "for example ^1\\.29.*",
    });
  },
};

const OBJECT_MATCHES = ["listener", "routeConfiguration", "cluster", "waypoint"] as const;

/** The match type allowed for each `applyTo`. Istio does not check the values missing here. */
const MATCH_TYPES: ReadonlyMap<ConfigPatch["applyTo"], typeof OBJECT_MATCHES[number]> = new Map([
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
    const wanted = MATCH_TYPES.get(applyTo);
    if (wanted === undefined) return;
    const found = OBJECT_MATCHES.find((name) => match?.[name] !== undefined);
    if (found === undefined || match?.[wanted] !== undefined) return;
    report({
      path: ["match", found],
      message: `${applyTo} does not support a \`${found}\` match`,
      hint: `use a \`${wanted}\` match`,
    });
  },
};

const FILTER_PATH: Path = ["match", "listener", "filterChain", "filter"];

/** Returns the filter that a listener patch matches, if any. */
function filterOf({ applyTo, match }: ConfigPatch) {
  return MATCH_TYPES.get(applyTo) === "listener" ? match?.listener?.filterChain?.filter : undefined;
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
        message: "filter name is required",
        hint: `for example ${HTTP_CONNECTION_MANAGER}`,
      });
    } else if (subFilter === undefined) return;
    else if (patch.applyTo !== "HTTP_FILTER") {
      report({
        path: [...FILTER_PATH, "subFilter"],
        message: `${patch.applyTo} does not support a subfilter match`,
        hint: "apply the patch to HTTP_FILTER, or remove `subFilter`",
      });
    } else if (name !== HTTP_CONNECTION_MANAGER && name !== DEPRECATED_HTTP_CONNECTION_MANAGER) {
      report({
        path: [...FILTER_PATH, "name"],
        message: `filter ${quote(name)} has no subfilters`,
        hint: `use ${HTTP_CONNECTION_MANAGER}`,
      });
    } else if (subFilter.name === "") {
      report({
        path: [...FILTER_PATH, "subFilter", "name"],
        message: "subfilter name is required",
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
      message: `the filter match is ignored when the patch applies to ${applyTo}`,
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
      const canonical = canonicalFilterName(name ?? "");
      if (canonical === undefined) continue;
      report({
        path,
        message: `filter name ${quote(name!)} is deprecated`,
        hint: `use ${canonical}`,
      });
    }
  },
};

type Operation = NonNullable<ConfigPatch["patch"]>["operation"];

const MERGES: readonly Operation[] = ["MERGE", "MERGE_AND_REPLACE_LIST"];

/** The effective operations for each `applyTo` that ignores some of them. */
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
    const effective = OPERATIONS.get(applyTo);
    const found = patch?.operation ?? "INVALID";
    if (effective === undefined || found === "INVALID" || effective.includes(found)) return;
    report({
      path: ["patch", "operation"],
      message: `Istio ignores ${found} when the patch applies to ${applyTo}`,
      hint: `use ${formatNames(effective.map(String))}`,
    });
  },
};

/**
 * Operations whose result depends on the order of EnvoyFilters. If Istio ignores the operation,
 * `pinnace/envoy-operation` reports it instead.
 */
const RELATIVE_OPERATIONS: readonly Operation[] = [
  "INSERT_BEFORE",
  "INSERT_AFTER",
  "REPLACE",
  "REMOVE",
];

/** Mirrors the `istioctl` analyzer IST0151. */
const order: Rule<EnvoyFilter> = {
  id: "pinnace/envoy-patch-order",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.priority !== 0) return;
    for (const [path, { applyTo, patch }] of patchesOf(spec)) {
      const found = patch?.operation ?? "INVALID";
      if (!RELATIVE_OPERATIONS.includes(found)) continue;
      if (OPERATIONS.get(applyTo)?.includes(found) === false) continue;
      report({
        path: [...path, "patch", "operation"],
        message: `${found} depends on what other EnvoyFilters add or remove, and their order ` +
          "is not specified",
        hint: "give the EnvoyFilter a `priority`, or use INSERT_FIRST or ADD",
      });
    }
  },
};

/** Yields the patches to validate. Istio does not validate waypoint patches. */
function* patchesOf({ configPatches }: EnvoyFilter): Iterable<Located<ConfigPatch>> {
  for (const [index, patch] of configPatches.entries()) {
    if (patch.match?.context !== "WAYPOINT") yield [["configPatches", index], patch];
  }
}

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
