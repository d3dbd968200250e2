/** Converts a service's traffic settings to the model and validates them against its endpoints. */
import { didYouMean } from "../../../base/model/describe.ts";
import { hasLabels, isWithin } from "../../../base/model/in_service.ts";
import type { Endpoint, Service } from "../../../base/model/service.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { nearest } from "../../../base/util/nearest.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import type { ServiceInput } from "./schema.ts";
import { splitWeights } from "./split_weights.ts";
import { parseFraction } from "./traffic_schema.ts";

type Labels = Readonly<Record<string, string>>;

export type TrafficFields = Pick<
  Service,
  "subsets" | "split" | "failover" | "minHealthy" | "trafficPolicy"
>;

export interface NormalisedTraffic {
  readonly fields: TrafficFields;
  readonly problems: readonly Problem[];
}

/** The label that selects a subset that is named in `split` but not defined in `subsets`. */
const VERSION = "version";

/** Adds the subsets that `split` implies. `endpoints` is undefined if the key is absent. */
export function normaliseTraffic(
  input: ServiceInput,
  endpoints: readonly Endpoint[] | undefined,
): NormalisedTraffic {
  const { failover, minHealthy, trafficPolicy } = input;
  const split = input.split === undefined ? undefined : splitWeights(input.split);
  const subsets = subsetsOf(input);
  const fields = {
    ...(subsets.size === 0 ? {} : { subsets: Object.fromEntries(subsets) }),
    ...(split === undefined ? {} : { split: sorted(split.weights) }),
    ...(failover === undefined ? {} : { failover }),
    ...(minHealthy === undefined ? {} : { minHealthy: parseFraction(minHealthy) }),
    ...(trafficPolicy === undefined ? {} : { trafficPolicy: sortedDeeply(trafficPolicy) }),
  };
  return {
    fields,
    problems: [
      ...(split?.problems ?? []),
      ...checkSubsets(input, subsets, endpoints),
      ...checkFailover(input, endpoints ?? []),
      ...checkMinHealthy(input),
    ],
  };
}

/** Returns the explicit and implied subsets, sorted by name. */
function subsetsOf({ subsets = {}, split = {} }: ServiceInput): ReadonlyMap<string, Labels> {
  const implied = Object.keys(split).filter((name) => !Object.hasOwn(subsets, name));
  const all: [string, Labels][] = [
    ...Object.entries(subsets).map(([name, labels]): [string, Labels] => [name, sorted(labels)]),
    ...implied.map((name): [string, Labels] => [name, { [VERSION]: name }]),
  ];
  return new Map(all.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Rejects empty subsets, because their traffic would fail. Skipped for a workload selector, whose
 * endpoints are not known here.
 */
function checkSubsets(
  input: ServiceInput,
  subsets: ReadonlyMap<string, Labels>,
  endpoints: readonly Endpoint[] | undefined,
): Problem[] {
  if (endpoints === undefined && input.workloadSelector !== undefined) return [];
  const populated = new Set(
    subsets.keys().filter((name) => endpoints?.some((one) => hasLabels(one, subsets.get(name)!))),
  );
  return [...subsets].flatMap(([name, labels]) => {
    if (populated.has(name)) return [];
    const isWritten = input.subsets !== undefined && Object.hasOwn(input.subsets, name);
    const path: Path = isWritten ? ["subsets", name] : ["split", name];
    return [emptySubset(name, labels, path, { isWritten, populated, endpoints: endpoints ?? [] })];
  });
}

interface SubsetContext {
  readonly isWritten: boolean;
  /** Names of the subsets that have endpoints. */
  readonly populated: ReadonlySet<string>;
  readonly endpoints: readonly Endpoint[];
}

function emptySubset(name: string, labels: Labels, path: Path, known: SubsetContext): Problem {
  const { endpoints, isWritten, populated } = known;
  if (endpoints.length === 0) {
    const message = `subset ${name} is empty because the service has no endpoints`;
    return problem("pinnace/empty-subset", path, message, "add `endpoints` that have its labels");
  }
  const labelList = Object.entries(labels).map(([key, value]) => `${key}: ${value}`).join(", ");
  const plural = Object.keys(labels).length === 1 ? "label" : "labels";
  const message = `no endpoint has the ${plural} ${labelList}`;
  const unmatchedKey = Object.keys(labels).find((key) =>
    !endpoints.some((endpoint) => endpoint.labels[key] === labels[key])
  );
  const values = valuesOf(endpoints, unmatchedKey);
  const names = isWritten ? values : [...new Set([...values, ...populated])];
  const closest = unmatchedKey === undefined
    ? undefined
    : nearest(labels[unmatchedKey]!, names.filter((one) => one !== labels[unmatchedKey]));
  const hint = closest !== undefined
    ? `did you mean ${closest}?`
    : values.length > 0
    ? `endpoints have ${unmatchedKey}: ${values.slice(0, 8).join(", ")}${
      values.length > 8 ? ", …" : ""
    }`
    : isWritten
    ? "add the labels to an endpoint"
    : `add the label to an endpoint, or define ${name} in \`subsets\``;
  return problem("pinnace/empty-subset", path, message, hint);
}

/** The maximum number of candidates for a spelling suggestion. */
const MAX_COMPARED = 100;

/** Returns the first {@link MAX_COMPARED} values of an endpoint label, sorted. */
function valuesOf(endpoints: readonly Endpoint[], key: string | undefined): readonly string[] {
  if (key === undefined) return [];
  const values = new Set(endpoints.flatMap(({ labels }) => labels[key] ?? []));
  return [...values].sort().slice(0, MAX_COMPARED);
}

function checkFailover(
  { failover = [], workloadSelector }: ServiceInput,
  endpoints: readonly Endpoint[],
): Problem[] {
  if (failover.length === 0) return [];
  if (endpoints.length === 0) {
    const reason = workloadSelector === undefined
      ? "the service has none"
      : "this service uses `workloadSelector`";
    const message = `\`failover\` applies only to inline endpoints, but ${reason}`;
    return [noEffect(["failover"], message)];
  }
  const localities = [...new Set(endpoints.map(({ locality }) => locality))].filter(Boolean);
  const known = [...new Set(localities.flatMap(withParents))].slice(0, MAX_COMPARED);
  return failover.flatMap((one, index) => {
    const path = ["failover", index];
    const wider = failover.slice(0, index).find((earlier) => isWithin(one, earlier));
    if (wider !== undefined) {
      const message = `${one} has no effect: the earlier entry ${wider} covers it`;
      return [
        noEffect(
          path,
          message,
          one === wider ? "remove the duplicate" : "move it before the broader entry",
        ),
      ];
    }
    if (localities.some((locality) => isWithin(locality, one))) return [];
    const hint = didYouMean(one, known) ?? "set `locality` on an endpoint, or remove the entry";
    return [noEffect(path, `no endpoint has locality ${one}`, hint)];
  });
}

function checkMinHealthy({ minHealthy, endpoints = [] }: ServiceInput): Problem[] {
  if (minHealthy === undefined || endpoints.length > 0) return [];
  return [
    noEffect(
      ["minHealthy"],
      "`minHealthy` applies only to inline endpoints, but the service has none",
    ),
  ];
}

function withParents(locality: string): string[] {
  const parts = locality.split("/");
  return parts.map((_part, index) => parts.slice(0, index + 1).join("/"));
}

function noEffect(path: Path, message: string, hint?: string): Problem {
  return warning("config/never", path, message, hint);
}

function sortedDeeply<Value>(value: Value): Value {
  if (Array.isArray(value)) return value.map(sortedDeeply) as Value;
  if (!isMapping(value)) return value;
  const entries = Object.entries(sorted(value)).map(([key, one]) => [key, sortedDeeply(one)]);
  return Object.fromEntries(entries);
}

/** Returns the map with its keys in sorted order. */
export function sorted<V>(
  map: Readonly<Record<string, V>> | undefined,
): Readonly<Record<string, V>> {
  if (map === undefined) return {};
  const keys = Object.keys(map);
  if (keys.length < 2) return map;
  return Object.fromEntries(keys.sort().map((key) => [key, map[key]!]));
}
