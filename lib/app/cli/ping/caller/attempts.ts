/** Tells from a proxy's counts whether a service's requests are failing now. Does no I/O. */
import { plural } from "../../../../base/util/text.ts";
import type { ServedService, ServedTarget } from "../../../daemon/ping/served_schema.ts";
import { placeOf } from "./compare_endpoints.ts";
import { type HostCounts, type ProxyHost, type ProxyTarget, totalsOf } from "./proxy_view.ts";

/** The requests or connections with which a proxy has tried to reach some endpoints. */
export interface Attempts {
  readonly unit: "request" | "connection";
  readonly succeeded: number;
  readonly failed: number;
}

export interface FailingPort {
  /** The first of the service's hosts, on that port. */
  readonly target: ServedTarget;
  readonly attempts: Attempts;
  /** Whether `attempts` are those between the two readings. Otherwise they are all so far. */
  readonly isRecent: boolean;
  /** Set if `attempts` are those of one endpoint, as `address:port`. Others work. */
  readonly endpoint?: string | undefined;
  /** Set if the cause is that this many connections are open, which is the proxy's limit. */
  readonly reachedLimit?: number | undefined;
}

/** A proxy's state for each of a service's targets, in their order. */
type Reading = readonly ProxyTarget[];

/** The time between the two readings, in milliseconds. */
export const COUNT_INTERVAL = 2000;

/** Fewer failures at one of several endpoints may be chance, where some requests always fail. */
const MIN_ENDPOINT_FAILURES = 5;

/** A proxy counts requests only where it speaks HTTP. */
export function attemptsOf(counts: HostCounts, { routeType }: ServedTarget): Attempts {
  const { requests, failedRequests, uses, failedConnections } = counts;
  if (routeType !== "http" && requests === 0) {
    return { unit: "connection", succeeded: uses, failed: failedConnections };
  }
  // If its caller gives up while the proxy connects, a request leaves only a failed connection.
  const failed = Math.max(failedRequests, failedConnections) + abandonedIn(counts);
  return { unit: "request", succeeded: requests - failedRequests, failed };
}

/** A request whose caller gives up before the response is neither a success nor an error to Envoy. */
export function abandonedIn({ uses, requests, active }: HostCounts): number {
  return Math.max(0, uses - requests - active);
}

/** A streamed response is still active after it has been counted. */
function waitingIn({ uses, requests, active }: HostCounts): number {
  return Math.max(0, Math.min(active, uses - requests));
}

/** Whether a second reading could show that a port is failing. */
export function mayBeFailing(service: ServedService, found: Reading): boolean {
  return portsOf(service).some((target) => {
    const hosts = [...hostsOn(target, service, found).values()];
    const totals = totalsOf(hosts);
    const { unit, failed } = attemptsOf(totals, target);
    return failed > 0 || (unit === "request" ? waitingIn(totals) > 0 : isAtLimit(hosts));
  });
}

/** Returns the attempts so far, for each port. */
export function attemptsSoFar(service: ServedService, found: Reading): Attempts[] {
  return portsOf(service).map((target) => {
    const hosts = hostsOn(target, service, found);
    return attemptsOf(totalsOf([...hosts.values()]), target);
  });
}

/** Continues a sentence about the proxy. Returns undefined if it has counted nothing. */
export function describeAttempts(all: readonly Attempts[]): string | undefined {
  const parts = [...Map.groupBy(all, ({ unit }) => unit)].flatMap(([unit, group]) => {
    const failed = group.reduce((sum, one) => sum + one.failed, 0);
    const total = group.reduce((sum, one) => sum + one.succeeded, failed);
    return total === 0 ? [] : [`${plural(total, unit)}, of which ${failed} failed`];
  });
  return parts.length === 0 ? undefined : `has counted ${parts.join(", and ")}`;
}

/** `earlier` was read {@link COUNT_INTERVAL} before `found`. */
export function failingPorts(
  service: ServedService,
  earlier: Reading,
  found: Reading,
): FailingPort[] {
  return portsOf(service).flatMap((target): FailingPort[] => {
    const before = hostsOn(target, service, earlier);
    const now = hostsOn(target, service, found);
    const hosts = [...now.values()];
    const attempts = attemptsOf(totalsOf(hosts), target);
    const growth = totalsOf([...now].flatMap(([id, host]) => growthOf(before.get(id), host) ?? []));
    const recent = attemptsOf(growth, target);
    // At its limit, an HTTP proxy reuses connections, but a TCP proxy closes each new caller.
    const isFull = attempts.unit === "connection" && isAtLimit([...before.values(), ...hosts]);
    if (isFull && growth.uses === 0) {
      return [{ target, attempts: recent, isRecent: true, reachedLimit: hosts[0]!.reachedLimit }];
    }
    // During a move, one side that only answers with errors is what the user must learn of.
    const isBackendsOwn = !target.share && attempts.succeeded > 0 && areAllAnswered(growth);
    if (haveAllFailed(recent) && !isBackendsOwn) {
      return [{ target, attempts: recent, isRecent: true }];
    }
    if (haveAllFailed(attempts)) return [{ target, attempts, isRecent: false }];
    return [...now].flatMap(([id, host]) => failingEndpoint(target, before.get(id), host, recent))
      .slice(0, 1);
  });
}

/** `ofPort` are the recent attempts at all endpoints. If none succeeds, the requests may be at fault. */
function failingEndpoint(
  target: ServedTarget,
  before: HostCounts | undefined,
  host: ProxyHost,
  ofPort: Attempts,
): FailingPort[] {
  if (host.isEjected) return [];
  const growth = ofPort.succeeded > 0 ? growthOf(before, host) : undefined;
  return [growth, host].flatMap((counts) => {
    const attempts = counts && attemptsOf(counts, target);
    if (attempts?.succeeded !== 0 || attempts.failed < MIN_ENDPOINT_FAILURES) return [];
    return { target, attempts, isRecent: counts === growth, endpoint: placeOf(host) };
  });
}

function isAtLimit(hosts: readonly ProxyHost[]): boolean {
  return hosts.length > 0 && hosts.every(({ reachedLimit }) => reachedLimit !== undefined);
}

function areAllAnswered(counts: HostCounts): boolean {
  return counts.failedConnections + counts.timeouts + abandonedIn(counts) === 0;
}

function haveAllFailed({ succeeded, failed }: Attempts): boolean {
  return failed > 0 && succeeded === 0;
}

/** Returns undefined for an endpoint that is new, or that has come back and counts from 0 again. */
function growthOf(before: HostCounts | undefined, now: HostCounts): HostCounts | undefined {
  if (before === undefined) return undefined;
  const growth = {
    requests: now.requests - before.requests,
    failedRequests: now.failedRequests - before.failedRequests,
    uses: now.uses - before.uses,
    failedConnections: now.failedConnections - before.failedConnections,
    timeouts: now.timeouts - before.timeouts,
    // New requests may just be on their way, unless earlier ones were waiting already.
    active: waitingIn(before) > 0 ? 0 : now.active,
  };
  return Object.values(growth).some((count) => count < 0) ? undefined : growth;
}

function portsOf({ targets }: ServedService): ServedTarget[] {
  return Array.from(Map.groupBy(targets, countedAs).values(), ([first]) => first!);
}

/** The hosts of a port are counted together, but the two shares of `toCluster` apart. */
export function countedAs({ port, share }: ServedTarget): string {
  return `${port} ${share?.of}`;
}

/** Returns the endpoints of a port by their cluster and address. */
function hostsOn(
  first: ServedTarget,
  service: ServedService,
  found: Reading,
): Map<string, ProxyHost> {
  const hosts = service.targets
    .flatMap((target, at) =>
      countedAs(target) === countedAs(first) ? routedHosts(target, found[at]!) : []
    );
  return new Map(hosts.map((host) => [`${host.cluster} ${placeOf(host)}`, host]));
}

/** No new request could change the counts of a subset to which no route leads any more. */
function routedHosts(
  { host, port, share }: ServedTarget,
  { clusters, routes, synonymHosts }: ProxyTarget,
): ProxyHost[] {
  if (share !== undefined) return share.percent > 0 ? clusters.flatMap(({ hosts }) => hosts) : [];
  const shares = routes?.flatMap((route) => route.shares)
    .filter((one) => one.host === host.toLowerCase() && one.port === port);
  const routed = clusters
    .filter(({ subset }) => shares?.some((one) => one.subset === subset) ?? true);
  return [...routed.flatMap(({ hosts }) => hosts), ...synonymHosts];
}
