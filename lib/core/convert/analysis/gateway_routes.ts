/** The rule for routes of a gateway that cannot reach their service. */
import { audienceOf, isVisibleTo } from "../../../base/model/audience.ts";
import { formatNames, quote } from "../rules/names.ts";
import type { RuleViolation } from "../rules/rule.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { type Facts, fullName } from "./facts.ts";
import { type Flow, MESH, namespacesOfGateway } from "./route_index.ts";

const unreachable: AnalysisRule = {
  id: "pinnace/gateway-cannot-reach",
  severity: "warning",
  reads: ["route", "entry", "gateway"],
  check: (objects, report) => {
    for (const member of objects.members) {
      const problem = hiddenRoutes(objects, member.facts);
      if (problem !== undefined) report(member, () => problem);
    }
    const listeners = new Map<Facts, ReadonlySet<number>>();
    for (const flow of objects.routes.flows) {
      if (flow.gateway === MESH) continue;
      const problem = hiddenService(objects, flow) ?? missingPort(objects, flow, listeners);
      if (problem !== undefined) report(flow.member, () => problem);
    }
  },
};

/**
 * Whether a gateway that may run in `namespaces` does not see an object. If it is uncertain where
 * it runs, an export to any other namespace is taken to name the right one.
 */
function isHidden(object: Facts, namespaces: readonly string[]): boolean {
  if (isVisibleTo(object, namespaces[0]!)) return false;
  if (namespaces.length === 1) return true;
  return [...audienceOf(object)].every((namespace) => namespace === object.namespace);
}

function describeHidden(object: Facts, gateway: string, namespaces: readonly string[]) {
  const exportTo = [...object.exportTo.filter((one) => one !== "~"), namespaces[0]!];
  return {
    where: `Gateway ${gateway} ${namespaces.length === 1 ? "" : "probably "}` +
      `runs in namespace ${namespaces[0]}`,
    edit: `\`exportTo: [${exportTo.map((one) => JSON.stringify(one)).join(", ")}]\``,
  };
}

function hiddenRoutes({ byName }: AnalysisIndex, facts: Facts): RuleViolation | undefined {
  for (const { text } of facts.route?.gateways ?? []) {
    if (text === MESH) continue;
    const namespaces = namespacesOfGateway(text, byName);
    if (!isHidden(facts, namespaces)) continue;
    const { where, edit } = describeHidden(facts, text, namespaces);
    return {
      path: ["exportTo"],
      message: `${where}, to which these routes are not exported, so it ignores them`,
      hint: `write ${edit}`,
    };
  }
  return undefined;
}

function hiddenService(
  { entries, byName }: AnalysisIndex,
  { member, target, gateway }: Flow,
): RuleViolation | undefined {
  // `pinnace/unknown-host` reports a service that the VirtualService itself does not see.
  const service = entries.visibleFrom(target.host, member.facts.namespace)[0]?.first;
  const namespaces = namespacesOfGateway(gateway, byName);
  if (service === undefined || !isHidden(service, namespaces)) return undefined;
  if (entries.visibleFrom(target.host, namespaces[0]!).length > 0) return undefined;
  const { where, edit } = describeHidden(service, gateway, namespaces);
  return {
    path: [...target.path, "host"],
    message: `${where}, to which ${quote(target.written)} is not exported, so the route fails`,
    hint: `write ${edit} in ${fullName(service)}`,
  };
}

/** For a service with several ports, a route that names none uses the port of the gateway. */
function missingPort(
  { entries, byName }: AnalysisIndex,
  { member, target, gateway }: Flow,
  listeners: Map<Facts, ReadonlySet<number>>,
): RuleViolation | undefined {
  const facts = byName.get(`Gateway ${gateway}`);
  if (target.port !== undefined || facts === undefined) return undefined;
  const ports = entries.visibleFrom(target.host, member.facts.namespace)[0]?.ports;
  if (ports === undefined || ports.size < 2) return undefined;
  const own = listeners.getOrInsertComputed(
    facts,
    ({ gateway }) => new Set(gateway!.servers.map(({ port }) => port)),
  );
  if (!ports.isDisjointFrom(own)) return undefined;
  return {
    path: target.path,
    message: `${quote(target.written)} has several ports, and none is a port of Gateway ` +
      `${gateway}, so the route fails`,
    hint: `add \`port: { number: ${ports.values().next().value} }\`; ` +
      `its ports are ${formatNames(Array.from(ports, String))}`,
  };
}

export const GATEWAY_ROUTE_RULES: readonly AnalysisRule[] = [unreachable];
