/**
 * Someone else's VirtualService may route to an undefined subset of a host that Pinnace writes.
 * Pinnace cannot repair that, so this reports it as a warning. No I/O.
 */
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { type SinkProblem, undefinedSubset } from "../findings.ts";
import { ruleKey, splitKey } from "../live/index_keys.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";

type View = Pick<PlanInput, "objects" | "clusterDomain" | "isWatched">;

const MAX_WARNINGS = 50;

/** `owned` are the owner's objects. Only the routes to their hosts are read. */
export function findBrokenForeignRoutes(owned: readonly LiveObject[], view: View): SinkProblem[] {
  const problems = new Map<string, SinkProblem>();
  for (const entry of owned) {
    for (const host of entry.hosts) {
      for (const route of findFor(host, splitKey, view)) {
        if (route.owner === entry.owner || isGone(entry)) continue;
        for (const subset of undefinedSubsetsOf(route, host, entry, view)) {
          problems.set(
            `${route.name} ${host} ${subset}`,
            undefinedSubset(entry, route, host, subset),
          );
          if (problems.size === MAX_WARNINGS) return [...problems.values()];
        }
      }
    }
  }
  return [...problems.values()];
}

function undefinedSubsetsOf(
  route: LiveObject,
  host: string,
  entry: LiveObject,
  view: View,
): string[] {
  const seesRules = ({ name }: LiveObject): boolean =>
    view.isWatched({ kind: RULE, namespace: namespaceOf(name) });
  if (!seesRules(entry) || !seesRules(route)) return [];
  const labels = host.split(".");
  const wildcards = labels.map((_, at) => ["*", ...labels.slice(at + 1)].join("."));
  const rules = [host, ...wildcards].flatMap((one) => findFor(one, ruleKey, view));
  const defined = new Set(rules.flatMap(({ rule }) => rule!.subsets ?? []));
  return (route.routedSubsets ?? [])
    .filter((one) => fullHost(one.host, namespaceOf(route.name), view.clusterDomain) === host)
    .map(({ subset }) => subset)
    .filter((subset) => !defined.has(subset));
}

/** Includes the objects in a service's own namespace that use its short name. */
function findFor(
  host: string,
  keyOf: (host: string) => string,
  { objects, clusterDomain }: View,
): LiveObject[] {
  const found = [...objects.find(keyOf(host))];
  if (host.endsWith(clusterDomain)) {
    const short = host.slice(0, host.indexOf("."));
    for (const live of objects.find(keyOf(short))) {
      if (fullHost(short, namespaceOf(live.name), clusterDomain) === host) found.push(live);
    }
  }
  return found.filter((live) => !isGone(live));
}
