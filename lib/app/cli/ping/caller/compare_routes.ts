/** Compares a proxy's routes with the service's `split`, `timeout` and `retries`. Does no I/O. */
import { namespaceOf } from "../../../../base/model/resource.ts";
import { listFirst, sameStrings } from "../../../../base/util/text.ts";
import { switchWeightOf } from "../../../../core/convert/switch_route.ts";
import type { RouteRetries, RouteShare, ServedRoute } from "../../../daemon/ping/served_schema.ts";
import {
  type Comparison,
  differs,
  NOT_UPDATED,
  type Observation,
  overridden,
  remark,
} from "./comparison.ts";
import { describeRule, type ProxyRoute, type ProxyShare } from "./proxy_view.ts";

const KIND = "VirtualService";

const MAX_SHARES = 10;

export function compareRoutes(comparison: Comparison): Observation[] {
  const { served, found } = comparison;
  if (found.routes === undefined) {
    const text = "is a gateway, so its routes are its own, and were not compared";
    return [{ status: "unverified", text, remedy: "run ping with --from a pod with a sidecar" }];
  }
  const rerouted = found.otherRoutes.find((route) =>
    served.routes.some((one) => isFrom(route, one))
  );
  const routes = rerouted === undefined ? found.routes : [rerouted];
  const lost = lostRequests(routes, comparison);
  if (lost !== undefined) return [lost];
  if (routes.length === 0) return [withoutRoute(comparison)];
  const wanted = wantedRoutes(routes, comparison);
  const observations = routes.flatMap((route) => compareRoute(route, wanted, comparison));
  const last = routes.at(-1)!;
  if (last.isDefault) return [...refusals(last), ...observations];
  const text = "has no route for the requests that match no condition, so they get 404";
  const { rule } = routes[0]!;
  const own = served.routes.map((one) => one.rule);
  const unrouted = wanted.some(({ isDefault }) => isDefault)
    ? overridden(text, rule, { kind: KIND, own }, comparison)
    : remark(text, `add a route without a match to ${rule ? describeRule(rule) : `its ${KIND}`}`);
  return [...observations, unrouted];
}

/**
 * Finds a default route to a cluster that the proxy lacks. On a port without HTTP, any route that
 * has a rule may be the service's, so all of those must lead to one.
 */
function lostRequests(
  routes: readonly ProxyRoute[],
  { service, found: { otherRoutes, missingClusters } }: Comparison,
): Observation | undefined {
  const candidates = routes.length > 0
    ? routes.filter(({ isDefault }) => isDefault)
    : otherRoutes.filter(({ rule }) => rule !== undefined);
  // The comparison of that host says what the proxy lacks of it.
  const isCompared = ({ host, port }: ProxyShare): boolean =>
    service.targets.some((one) => one.host.toLowerCase() === host && one.port === port);
  const isLost = (share: ProxyShare): boolean =>
    missingClusters.includes(share.cluster) && !isCompared(share);
  const [route] = candidates;
  if (route === undefined || !candidates.every(({ shares }) => shares.some(isLost))) {
    return undefined;
  }
  const places = listFirst(route.shares.filter(isLost).map(describeDestination), MAX_SHARES);
  const source = route.rule === undefined ? "its route" : describeRule(route.rule);
  const text = `sends traffic to ${places}, as ${source} says, but has no such destination`;
  const remedy = `correct the destination in ${source}, where a short name means a host in the ` +
    "rule's own namespace; if it is right, check that it exists, and that `exportTo` and any " +
    "Sidecar resource show it to the caller";
  return differs(text, remedy);
}

function describeDestination({ host, port, subset }: ProxyShare): string {
  const place = port === 0 ? host : `${host}:${port}`;
  return subset === "" ? place : `the subset ${subset} of ${place}`;
}

/** Returns the routes of the served rule that the proxy names, or else of the service's own. */
function wantedRoutes(
  routes: readonly ProxyRoute[],
  { served, service }: Comparison,
): ServedRoute[] {
  const named = served.routes.find((one) => routes.some((route) => isFrom(route, one))) ??
    served.routes.find(({ rule }) => namespaceOf(rule) === service.namespace);
  return served.routes.filter(({ rule }) => rule === named?.rule);
}

/**
 * Which of a rule's conditions hold for this caller is not predicted: a route of the proxy may equal
 * any route of the rule that could have become it. Another rule's conditional route leaves the keys
 * intact for all other requests.
 */
function compareRoute(
  route: ProxyRoute,
  wanted: readonly ServedRoute[],
  comparison: Comparison,
): Observation[] {
  const last = wanted.findIndex(({ isDefault }) => isDefault);
  const isOwn = wanted.some((one) => isFrom(route, one));
  if (!isOwn && (!route.isDefault || last < 0)) return elsewhere(route, comparison);
  const reachable = last < 0 ? wanted : wanted.slice(0, last + 1);
  const candidates = isOwn ? reachable : [wanted[last]!];
  const differences = candidates.map((one) => differencesOf(route, one, comparison));
  if (differences.some(({ length }) => length === 0)) return [];
  const shown = route.isDefault
    ? differences.at(-1)!
    : differences.reduce((fewest, one) => one.length < fewest.length ? one : fewest);
  const rules = { kind: KIND, own: [wanted[0]!.rule] };
  return [overridden(shown.join("; it "), route.rule, rules, comparison)];
}

/** In its own rule, a setting that the file has dropped counts too. */
function differencesOf(route: ProxyRoute, wanted: ServedRoute, { served }: Comparison): string[] {
  const isOwn = isFrom(route, wanted);
  const host = served.host.toLowerCase();
  const differences: string[] = [];
  const isSplit = wanted.shares.some((one) => one.subset !== "" || !isSameHost(one.host, host));
  if ((isOwn || isSplit) && !hasShares(route.shares, wanted.shares)) {
    const its = describeShares(route.shares, host);
    const yours = describeShares(wanted.shares, host);
    differences.push(`sends ${its}, but the file says ${yours}`);
  }
  const weight = switchWeightIn(wanted.shares);
  if (weight !== undefined && switchWeightIn(route.shares) !== weight && differences.length === 0) {
    differences.push("lacks the route that ends the connections to a former primary");
  }
  if (wanted.shares.length === 0) return differences;
  const timeout = wanted.timeout ?? (isOwn ? 0 : route.timeout);
  if (route.timeout !== timeout) {
    const its = describeTimeout(route.timeout);
    const yours = describeTimeout(timeout);
    differences.push(`has ${its}, but the file says ${yours}`);
  }
  if (wanted.retries !== undefined && !hasRetries(route.retries, wanted.retries)) {
    const its = describeRetries(route.retries);
    const yours = describeRetries(wanted.retries);
    differences.push(`has ${its}, but the file says ${yours}`);
  }
  return differences;
}

/** The route of a service with `primary` has one destination twice, weighted by its last switch. */
function switchWeightIn(shares: readonly RouteShare[]): number | undefined {
  return switchWeightOf(
    shares.map(({ host, subset, weight }) => ({ destination: { host, subset }, weight })),
  );
}

function isFrom({ rule }: ProxyRoute, served: ServedRoute): boolean {
  return rule?.kind === KIND && rule.name === served.rule;
}

/** `served` ends with `.svc` if a rule has a short name. */
function isSameHost(served: string, found: string): boolean {
  return served === found || (served.endsWith(".svc") && found.startsWith(`${served}.`));
}

/** Weights are relative, and a route may name one destination twice. */
function hasShares(found: readonly RouteShare[], wanted: readonly RouteShare[]): boolean {
  if (found.length === 0 || wanted.length === 0) return found.length === wanted.length;
  return wanted.every(({ host, subset }) => {
    const isIt = (one: RouteShare): boolean => one.subset === subset && isSameHost(host, one.host);
    return totalOf(found.filter(isIt)) * totalOf(wanted) ===
      totalOf(wanted.filter(isIt)) * totalOf(found);
  });
}

function totalOf(shares: readonly RouteShare[]): number {
  return shares.reduce((total, { weight }) => total + weight, 0);
}

/** Only the fields that the file sets count. */
function hasRetries(found: RouteRetries, wanted: RouteRetries): boolean {
  if (found.attempts !== wanted.attempts) return false;
  if (wanted.attempts === 0) return true;
  return (wanted.perTryTimeout ?? found.perTryTimeout) === found.perTryTimeout &&
    (wanted.backoff ?? found.backoff) === found.backoff &&
    (wanted.retryOn.length === 0 || sameStrings(wanted.retryOn, found.retryOn));
}

/** For a route that contradicts no key. It may be meant, as one through an egress gateway is. */
function elsewhere(route: ProxyRoute, { served }: Comparison): Observation[] {
  const { isDefault, shares, rule, refused } = route;
  const host = served.host.toLowerCase();
  if (!isDefault || refused === 1 || shares.some((one) => served.synonyms.includes(one.host))) {
    return [];
  }
  const text = `sends ${describeShares(shares, host)}, and nothing to the service's endpoints`;
  return rule === undefined
    ? [differs(text, "look for another service with this host, or for an EnvoyFilter")]
    : [remark(`${text}; it follows ${describeRule(rule)}`, "check that this route is meant")];
}

/** For a route with a `fault` or a `directResponse`. */
function refusals({ refused, rule }: ProxyRoute): Observation[] {
  if (refused === 0) return [];
  const source = rule === undefined ? "an EnvoyFilter" : describeRule(rule);
  const text = `answers ${
    percent(refused)
  } of the requests with an error itself, as ${source} says`;
  const remedy = `remove the \`fault\` or \`directResponse\` from ${source}`;
  return [(refused === 1 ? differs : remark)(text, remedy)];
}

function withoutRoute({ served, found: { otherRoutes } }: Comparison): Observation {
  const text = "has the service, but no route that leads to it";
  const { rule } = otherRoutes.find((one) => one.rule !== undefined) ?? {};
  if (rule !== undefined) {
    // A connection has no host, so that rule may be for this service or for another.
    const remedy = `check whether ${describeRule(rule)} is for this host, and is meant`;
    const isSplit = served.routes.some(({ shares }) => shares.some(({ subset }) => subset !== ""));
    return (isSplit ? differs : remark)(`${text}; ${describeRule(rule)} routes this port`, remedy);
  }
  if (served.routeType === "http") {
    const remedy =
      `look for a service that uses the port for another protocol; otherwise ${NOT_UPDATED}`;
    return differs(text, remedy);
  }
  const remedy = "services share a TCP port only if each has an address: give this one " +
    `\`addresses\`, or turn on DNS capture; otherwise ${NOT_UPDATED}`;
  return differs(text, remedy);
}

function describeShares(shares: readonly RouteShare[], own: string): string {
  const parts = shares.map(({ host, subset, weight }) => {
    const whole = host === own ? "all endpoints" : host;
    const place = subset === "" ? whole : host === own ? subset : `${subset} of ${host}`;
    return `${percent(weight / totalOf(shares))} to ${place}`;
  });
  return listFirst(parts, MAX_SHARES) || "its own response";
}

function percent(share: number): string {
  return `${Number((100 * share).toFixed(2))}%`;
}

function describeTimeout(timeout: number): string {
  return timeout === 0 ? "no timeout" : `timeout: ${describeTime(timeout)}`;
}

function describeRetries({ attempts, perTryTimeout, retryOn, backoff }: RouteRetries): string {
  const fields = [
    ...perTryTimeout === undefined ? [] : [`perTryTimeout: ${describeTime(perTryTimeout)}`],
    ...retryOn.length === 0 ? [] : [`retryOn: "${retryOn.join()}"`],
    ...backoff === undefined ? [] : [`backoff: ${describeTime(backoff)}`],
  ];
  if (attempts === 0 || fields.length === 0) return `retries: ${attempts}`;
  return `retries: { attempts: ${attempts}, ${fields.join(", ")} }`;
}

/** Does not round, so that two different values never look alike. */
function describeTime(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}
