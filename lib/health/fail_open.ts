/** Decides which unhealthy endpoints of a service are withdrawn, and which must stay. */
import { hasLabels, honoursDrain } from "../model/in_service.ts";
import type { Endpoint, Service } from "../model/service.ts";

export interface Decision {
  /** Indexes in `endpoints`. */
  readonly withdrawn: ReadonlySet<number>;
  /** Set if draining endpoints are in service, because too few others are left. */
  readonly ignoresDrain: boolean;
  /** The reason that unhealthy or draining endpoints get traffic, if health is the cause. */
  readonly failOpen: string | undefined;
}

/** Some endpoints of a service, of which `needed` must remain. */
interface Floor {
  readonly members: readonly number[];
  readonly needed: number;
  readonly reason: string;
}

/**
 * `failed` has the time of the last pass of each unhealthy endpoint, by index, in milliseconds.
 *
 * Where too few would remain, the endpoints that failed last stay, because they are the most likely
 * to work. If none is healthy, all that failed in the same round of checks stay too: the check or
 * our own network is then the likely fault, and one endpoint could not take the whole load.
 */
export function decide(service: Service, failed: ReadonlyMap<number, number>): Decision {
  const { endpoints, healthCheck } = service;
  const round = healthCheck === undefined ? 0 : 1.2 * healthCheck.interval + healthCheck.timeout;
  const withdrawn = new Set(failed.keys());
  const isDraining = (index: number) => endpoints[index]!.drain === true;
  let failOpen: string | undefined;
  for (const { members, needed, reason } of floorsOf(service)) {
    const out = members.filter((index) => withdrawn.has(index))
      .sort((a, b) => +isDraining(a) - +isDraining(b) || failed.get(b)! - failed.get(a)!);
    const lacking = needed - (members.length - out.length);
    if (lacking <= 0) continue;
    failOpen ??= reason;
    const isAllFailed = members.every((index) => failed.has(index));
    const together = isAllFailed ? failed.get(out[0]!)! - round : Infinity;
    for (const [rank, index] of out.entries()) {
      if (rank < lacking || failed.get(index)! >= together) withdrawn.delete(index);
    }
  }
  // A withdrawn endpoint counts like a draining one: both are out of service.
  const ignoresDrain = !honoursDrain({
    ...service,
    endpoints: endpoints.map((one, index) => withdrawn.has(index) ? { ...one, drain: true } : one),
  });
  if (ignoresDrain && honoursDrain(service)) {
    failOpen ??= "too few other endpoints are healthy, so draining endpoints get traffic";
  }
  return { withdrawn, ignoresDrain, failOpen };
}

function* floorsOf(service: Service): Iterable<Floor> {
  const { endpoints, minHealthy = 0, subsets = {}, split = {}, ports } = service;
  const indexes = (isMember: (endpoint: Endpoint) => boolean) =>
    endpoints.flatMap((endpoint, index) => isMember(endpoint) ? [index] : []);
  const last = (members: readonly number[], of: string): Floor => ({
    members,
    needed: Math.min(1, members.length),
    reason: `no endpoint${of} is healthy, so the last to fail stay in service`,
  });
  const all = indexes(() => true);
  yield last(all, "");
  for (const [name, labels] of Object.entries(subsets)) {
    if (!(split[name]! > 0)) continue;
    yield last(indexes((endpoint) => hasLabels(endpoint, labels)), ` of subset ${name}`);
  }
  for (const { name } of ports) {
    const serves = ({ ports }: Endpoint) =>
      Object.hasOwn(ports, name) || Object.keys(ports).length === 0;
    yield last(indexes(serves), ` of port ${name}`);
  }
  yield {
    members: all,
    // The margin absorbs rounding: 0.28 * 25 is slightly more than 7.
    needed: Math.ceil(minHealthy * all.length - 1e-9),
    reason: `fewer than \`minHealthy\` (${Number((minHealthy * 100).toFixed(2))}%) are healthy, ` +
      "so the last to fail stay in service",
  };
}
