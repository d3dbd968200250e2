/** Puts descriptions and their changes into words. The results are not escaped. */
import type { Description, KeyValue } from "../../../base/model/description.ts";
import { listFirst, plural, truncate } from "../../../base/util/text.ts";
import type { KeyChange, ServiceChange } from "./schema.ts";

/** The keys that are lists, whose items are added and removed one by one. */
export const LIST_KEYS: readonly string[] = ["hosts", "endpoints"];

/** The keys whose items share a line, because they are read together. */
const JOINED_KEYS: readonly string[] = [...LIST_KEYS, "split", "drain"];

/** The items that are named for one key. The rest are counted. */
const MAX_ITEMS = 20;

/** In UTF-16 code units. */
const MAX_VALUE_LENGTH = 600;

const UNSET = "unset";

export function valueText(key: string, value: KeyValue): string {
  if (typeof value === "string") return value;
  const items = Object.entries(value);
  if (LIST_KEYS.includes(key)) return listFirst(items.map(withDetails), MAX_ITEMS);
  if (key === "split") return items.map((one) => one.join(" ")).join(", ");
  return items.length === 0 ? "true" : `{${items.map((one) => one.join(": ")).join(", ")}}`;
}

function withDetails([name, details]: readonly [string, string]): string {
  return details === "" ? name : `${name} (${details})`;
}

/** Says where a new service leads: `80:8080/HTTP at 192.0.2.1`. */
export function summaryOf(
  { ports = "no ports", endpoints, resolution, workloadSelector }: Description,
): string {
  if (endpoints !== undefined) return `${ports} at ${valueText("endpoints", endpoints)}`;
  if (workloadSelector !== undefined) return `${ports} at the workloads with ${workloadSelector}`;
  if (resolution === "STATIC") return `${ports}, without endpoints`;
  return `${ports} at ${resolution === "NONE" ? "the address that a caller dials" : "its hosts"}`;
}

/** Says what callers lose with a service. `keeperOf` names the service or site that has a host now. */
export function lossOf(keys: Description, keeperOf: (host: string) => string | undefined): string {
  const byKeeper = Map.groupBy(Object.keys(keys.hosts ?? {}), keeperOf);
  return Array.from(byKeeper, ([keeper, all]) => {
    const hosts = listFirst(all, MAX_ITEMS);
    if (keeper !== undefined) return `calls to ${hosts} go to ${keeper}`;
    if (keys.toCluster !== undefined) {
      return `the machines get no more calls to ${hosts}, which fail unless its Kubernetes Service has pods`;
    }
    // The mesh's `outboundTrafficPolicy` decides whether a name that DNS knows can still be called.
    return all.every((host) => /\.svc\./.test(host)) || keys.endpoints !== undefined
      ? `pods can no longer call ${hosts}`
      : `the mesh no longer knows ${hosts}, and blocks calls or passes them on as they are`;
  }).join("; ");
}

/** Returns the lines of one service, without its name. */
export function changeLines({ name, verb, summary, keys }: ServiceChange): string[] {
  if (verb === "removed") return [summary!];
  if (verb === "added") return [summary!, ...addedLines(name, keys)];
  return [...Map.groupBy(keys, ({ key }) => key)].flatMap(([key, all]) => {
    if (all[0]!.item === undefined) return [`${key}: ${fromTo(all[0]!)}`];
    if (!JOINED_KEYS.includes(key)) return all.map((one) => `${key}.${one.item}: ${fromTo(one)}`);
    // Removals come first, so that a long list cannot hide them.
    const sorted = all.toSorted((a, b) => Number("new" in a) - Number("new" in b));
    return [`${key}: ${listFirst(sorted.map(itemText), MAX_ITEMS)}`];
  });
}

/** Leaves out what the summary has, and the defaults. */
function addedLines(service: string, keys: readonly KeyChange[]): string[] {
  const [namespace, name] = service.split("/");
  const hosts = keys.filter(({ key }) => key === "hosts").map(({ item }) => item!);
  const isUsual = hosts.length === 1 && hosts[0]!.startsWith(`${name}.${namespace}.svc.`);
  const others = keys.filter(({ key }) =>
    !["ports", "resolution", "workloadSelector", ...LIST_KEYS].includes(key)
  );
  return [
    ...isUsual ? [] : [`hosts: ${listFirst(hosts, MAX_ITEMS)}`],
    ...others.map((one) => `${one.key}: ${shortText(one.new)}`),
  ];
}

function itemText(change: KeyChange): string {
  const { key, item = "", old, new: now } = change;
  if (old === undefined) return `+ ${withDetails([item, now!])}`;
  if (now === undefined) return `- ${withDetails([item, old])}`;
  return key === "endpoints"
    ? `${item} (${old || UNSET} → ${now || UNSET})`
    : `${item} ${fromTo(change)}`;
}

function fromTo({ old, new: now }: KeyChange): string {
  return `${shortText(old)} → ${shortText(now)}`;
}

function shortText(value = UNSET): string {
  return value === "" ? '""' : truncate(value, MAX_VALUE_LENGTH);
}

/**
 * Returns a text such as `1 service added, 2 changed, 1 removed`, or "" if nothing differs. A service
 * that several sites change counts once. `others` counts the objects that are shown themselves.
 */
export function headlineOf(changes: readonly ServiceChange[], others: number): string {
  const counts = (["added", "changed", "removed"] as const).map((verb) => {
    const names = changes.filter((one) => one.verb === verb).map(({ name }) => name);
    return [new Set(names).size, verb] as const;
  });
  const services = counts.filter(([count]) => count > 0)
    .map(([count, verb], index) => `${index === 0 ? plural(count, "service") : count} ${verb}`);
  const objects = `${plural(others, changes.length > 0 ? "other object" : "object")} changed`;
  return [services.join(", "), others > 0 && objects].filter(Boolean).join("; ");
}
