/** Finds the ports on which a user's VirtualServices leave some requests without a route. */
import { hasLabels } from "../../base/model/in_service.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { HTTPMatchRequest } from "../../base/wire/istio.ts";
import { isForPort, type Written } from "./written_routes.ts";

/** Which of a port's requests have a route. With `none`, proxies keep the host's default route. */
type Coverage = "all" | "some" | "none";

/** One VirtualService may route thousands of services, which have few distinct ports. */
const coverageByPort = cachedByIdentity((_: Written) => new Map<number, Coverage>());

/** Whether some requests to the port get 404. */
export function leavesRequests(rules: readonly Written[], port: number): boolean {
  const coverages = rules.map((rule) =>
    coverageByPort(rule).getOrInsertComputed(port, () => coverageOf(rule, port))
  );
  return coverages.includes("some") && !coverages.includes("all");
}

function coverageOf({ spec: { http } }: Written, port: number): Coverage {
  if (http.some(({ match }) => match.length === 0)) return "all";
  const matches = http.flatMap(({ match }) => match).filter((one) => isForPort(one, port));
  if (matches.length === 0) return "none";
  // A caller that the source conditions of all matches exclude keeps the default route.
  const general = matches.filter(matchesEveryRequest);
  const hasGeneral = (match: HTTPMatchRequest): boolean =>
    matchesEveryRequest(match) || general.some((other) => includesCallers(other, match));
  return matches.every(hasGeneral) ? "all" : "some";
}

const ANY_PATH = /^\^?\/?\.\*\$?$/;

/** `authority` is left out, because it usually tells the VirtualService's hosts apart. */
function matchesEveryRequest(match: HTTPMatchRequest): boolean {
  const { uri, scheme, method, headers, withoutHeaders, queryParams } = match;
  const isAnyPath = uri === undefined || uri.prefix === "/" || ANY_PATH.test(uri.regex ?? "");
  return isAnyPath && (scheme ?? method) === undefined &&
    [headers, withoutHeaders, queryParams].every((named) => Object.keys(named).length === 0);
}

function includesCallers(outer: HTTPMatchRequest, inner: HTTPMatchRequest): boolean {
  return ["", inner.sourceNamespace].includes(outer.sourceNamespace) &&
    hasLabels({ labels: inner.sourceLabels }, outer.sourceLabels);
}
