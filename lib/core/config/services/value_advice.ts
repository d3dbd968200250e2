/** Hints for the values that the schema of a service rejects. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { shorten } from "../../../base/model/describe.ts";
import { LOCATIONS } from "../../../base/model/service.ts";
import type { Advice } from "../settings/traits.ts";

/**
 * Returns the hint for invalid `endpoints`. Removing the key is no remedy, because traffic would
 * then go to the host itself.
 */
export function endpointsAdvice(value: unknown): string | undefined {
  const isList = typeof value === "string" && value !== "";
  return isList ? undefined : "list the endpoints, or write `endpoints: []` for none";
}

/** Shows an example for a list or scalar in place of a mapping. */
export function mappingAdvice(example: string): Advice {
  return (value) =>
    value === null || isMapping(value) ? undefined : `write a mapping such as \`${example}\``;
}

/** An unquoted `~` is null. Removing it would export the service to the default namespaces. */
export function exportAdvice(value: unknown): string | undefined {
  return value === null ? 'list namespaces, or write `"~"`, in quotes, for none' : undefined;
}

export function weightAdvice(value: unknown): string | undefined {
  if (typeof value === "string" && !value.endsWith("%")) return undefined;
  return "weights are relative whole numbers: write `80` and `20` for 80% and 20%";
}

export function locationAdvice(value: unknown): string | undefined {
  const location = LOCATIONS.find((one) => one === `MESH_${String(value).toUpperCase()}`);
  return location === undefined ? undefined : `write \`${location}\``;
}

export function selectorAdvice(): string {
  return "list the workloads' labels, as in `workloadSelector: { labels: { app: web } }`";
}

export function addressAdvice(value: unknown): string {
  const [only, ...others] = Array.isArray(value) ? value : [];
  if (typeof only === "string" && only.includes(":") && others.length === 0) {
    return `quote an address in brackets: \`${JSON.stringify(`[${shorten(only)}]`)}\``;
  }
  return Array.isArray(value)
    ? "write each address as its own endpoint"
    : "write an address such as `10.0.0.1` or `api.example.com:8080`";
}

export function portsAdvice(value: unknown): string | undefined {
  return typeof value === "string" ? undefined : "list the ports, as in `[80/HTTP, 5432]`";
}

export function shortPortAdvice(value: unknown): string | undefined {
  if (typeof value === "number") return "write a whole number such as `80`";
  if (typeof value !== "string" || value.length > 40) return undefined;
  if (/^\d+-\d+(?:\/|$)/.test(value)) return "ranges are not supported; list each port";
  if (/\d[^,]*,.*\d/.test(value)) return `write a list: \`[${value.split(/, */).join(", ")}]\``;
  const [, before, number, after] = /^([a-z][-a-z]*2?)?[-/: ]*(\d+)[-/: ]*([a-z][-\w]*)?$/i
    .exec(value) ?? [];
  if (!(Number(number) >= 1 && Number(number) <= 65535)) return undefined;
  const protocol = after ?? before?.replace(/-$/, "");
  return `write \`${number}${protocol === undefined ? "" : `/${protocol.toUpperCase()}`}\``;
}
