/** Writes the values of a service's keys as a file would have them. */
import type { Description, KeyItems, KeyValue } from "../../../base/model/description.ts";
import { FAILOVER_LABEL } from "../../../base/model/generated_names.ts";
import { UNHEALTHY_LABEL } from "../../../base/model/shared_hosts.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { Fields } from "../../../core/safety/rule_policies.ts";
import type { EndpointSpec, ServiceSpec } from "../service_spec.ts";

/** Leaves out the keys that have no value. */
export function present(keys: Readonly<Record<string, KeyValue | undefined>>): Description {
  return Object.fromEntries(
    Object.entries(keys).filter((entry): entry is [string, KeyValue] => entry[1] !== undefined),
  );
}

export function listText(items: readonly string[] | undefined): string | undefined {
  return items?.length ? items.join(", ") : undefined;
}

/** Returns the values below a mapping, by their paths. Returns undefined if there are none. */
export function itemsOf(mapping: Fields | undefined): KeyItems | undefined {
  const leaves = Object.entries(mapping ?? {}).flatMap(([key, value]) => leavesOf(key, value));
  return leaves.length === 0 ? undefined : Object.fromEntries(leaves);
}

function leavesOf(path: string, value: unknown): (readonly [path: string, text: string])[] {
  if (value === undefined) return [];
  if (Array.isArray(value)) {
    return value.some(isMapping)
      ? value.flatMap((item, index) => leavesOf(`${path}[${index}]`, item))
      : [[path, value.join(", ")]];
  }
  if (!isMapping(value)) return [[path, String(value)]];
  const leaves = Object.entries(value).flatMap(([key, field]) => leavesOf(`${path}.${key}`, field));
  return leaves.length === 0 ? [[path, "{}"]] : leaves;
}

/** Takes milliseconds, or a duration of Istio's JSON such as `1.500s`. */
export function durationText(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  const ms = typeof value === "number" ? value : Math.round(parseFloat(String(value)) * 1e6) / 1e3;
  return ms < 1000 ? `${ms}ms` : `${ms / 1000}s`;
}

/** Takes a service or an HTTP route. */
export function limitKeys(
  { timeout, retries }: { readonly timeout?: unknown; readonly retries?: object | undefined },
): Description {
  const { perTryTimeout, backoff } = (retries ?? {}) as Fields;
  const durations = { perTryTimeout: durationText(perTryTimeout), backoff: durationText(backoff) };
  return present({
    timeout: durationText(timeout || undefined),
    retries: retries && itemsOf({ attempts: 0, ...retries, ...durations }),
  });
}

export function labelsText(labels: Fields = {}): string {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`).sort().join(" ");
}

/** Returns an endpoint's address, with the ports in which it differs from its service. */
export function endpointName(
  { address = "", ports: own = {} }: EndpointSpec,
  ports: ServiceSpec["ports"] = [],
): string {
  const other = ports.filter(({ name = "", number, targetPort }) =>
    Object.hasOwn(own, name) && own[name] !== (targetPort || number)
  );
  if (other.length === 0) return address;
  if (ports.length === 1) return formatHostPort(address, own[other[0]!.name!]!);
  return `${address} [${other.map(({ number, name }) => `${number}:${own[name!]}`).join(" ")}]`;
}

/** Returns the details of each endpoint by its name, without the labels that Pinnace adds. */
export function endpointItems(
  endpoints: readonly EndpointSpec[],
  ports: ServiceSpec["ports"],
): KeyItems | undefined {
  if (endpoints.length === 0) return undefined;
  const byName = Map.groupBy(endpoints, (one) => endpointName(one, ports));
  return Object.fromEntries(
    Array.from(byName, ([name, all]) => [name, all.map(detailsOf).sort().join("; again ")]),
  );
}

function detailsOf({ address: _, ports: __, labels = {}, ...fields }: EndpointSpec): string {
  const written = Object.entries(labels)
    .filter(([key]) => key !== UNHEALTHY_LABEL && !key.startsWith(FAILOVER_LABEL));
  const texts = Object.entries(fields).filter(([key, value]) => value && key !== "drain")
    .map(([key, value]) => `${key} ${value}`).sort();
  return [...texts, labelsText(Object.fromEntries(written))].filter(Boolean).join(", ");
}

/** Takes the details of an endpoint, which end with its labels. */
export function withoutLabels(details: string): string {
  return details.replace(/(?:^|, )\S+=.*/, "");
}
