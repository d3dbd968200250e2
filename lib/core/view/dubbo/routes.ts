/**
 * Builds the RouteConfiguration for Dubbo. Each service has a virtual host with one route, which
 * Dubbo finds by the provider's application name (a reference's `providedBy`).
 */
import { routeConfigurationCodec } from "../../../base/wire/messages.ts";
import type { Assembled, OwnedPart, ViewFinding } from "../translator.ts";
import { type Domain, resolveDomains } from "../shared/domains.ts";
import { viewResource } from "../shared/view_resource.ts";

/** A service's virtual host. */
export interface DubboHost {
  readonly name: string;
  readonly domains: readonly Domain[];
  readonly cluster: string;
}

/** grpc-java's default maximum message size in bytes, which Dubbo does not override. */
const MAX_MESSAGE = 4 * 1024 * 1024;

/** Assembles the RouteConfiguration from the virtual hosts of all services. */
export function dubboRoutes(
  name: string,
  parts: readonly OwnedPart<DubboHost>[],
  namespace: string,
): Assembled {
  const claims = parts.map(({ key, data: { domains } }) => ({ key, domains }));
  const { granted } = resolveDomains(claims, namespace, "");
  const virtualHosts = parts.flatMap(({ data }, index) => {
    const domains = granted[index]!;
    if (domains.length === 0) return [];
    const routes = [{ match: { prefix: "/" }, route: { cluster: data.cluster } }];
    return [{ name: data.name, domains, routes }];
  });
  const resource = viewResource(routeConfigurationCodec, name, { name, virtualHosts });
  const findings = domainTakenFindings(parts, granted);
  if (resource.bytes.length > MAX_MESSAGE) findings.push(tooLarge(parts, resource.bytes.length));
  return { resource, findings };
}

/** Returns a finding for each service that lost a name to another service. */
function domainTakenFindings(
  parts: readonly OwnedPart<DubboHost>[],
  granted: readonly (readonly string[])[],
): ViewFinding[] {
  const owners = new Map<string, string>();
  parts.forEach(({ key }, index) => {
    for (const text of granted[index]!) owners.set(text.toLowerCase(), key);
  });
  return parts.flatMap(({ key, data }) => {
    const lost = data.domains.filter(({ text }) => owners.get(text.toLowerCase()) !== key);
    if (lost.length === 0) return [];
    const names = lost.map(({ text }) => `${text} (${owners.get(text.toLowerCase())})`);
    const message =
      "a reference whose `providedBy` is one of these names reaches another service: " +
      `${names.join(", ")}; application names must be unique among the services that a ` +
      "client receives, so separate the clients with `namespaces` in a `peers` rule";
    return [{ key, rule: "view/domain-taken", message }];
  });
}

function tooLarge(parts: readonly OwnedPart<DubboHost>[], bytes: number): ViewFinding {
  const size = (bytes / 1024 / 1024).toFixed(1);
  return {
    key: parts[0]!.key,
    rule: "view/dubbo-size",
    message:
      `the routes of this service and ${parts.length - 1} others total ${size} MiB, but Dubbo ` +
      "rejects messages over 4 MiB; use `namespaces` or `labels` in a `peers` rule to " +
      "exclude services that the clients do not call",
  };
}
