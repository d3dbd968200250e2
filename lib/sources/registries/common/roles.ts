/**
 * One service name may cover instances with different purposes, such as an API and its metrics
 * port. This groups them into roles, by their tags and ports, so that each role gets its own port.
 */
import { compare, type Instance } from "./instances.ts";

/** Instances that serve the same purpose. */
export interface InstanceRole {
  /** The tags of each sort of instance in it, joined. A port remembers the first. */
  readonly names: readonly string[];
  readonly instances: readonly Instance[];
}

/** Tags that name a port other than the one that clients usually call. */
const SIDE_PORT =
  /(?:^|[-_ ])(?:admin|debug|exporter|gossip|jmx|management|metrics|peer|raft|rpc|serf|stats)(?:$|[-_ ])/;

/** Tags of releases or replicas, such as `worker-a`, which are interchangeable. So are those with digits. */
const RELEASE =
  /^(?:alpha|beta|blue|canary|dev|green|latest|live|new|old|prod|production|stable|staging|test)$|[-_].$/;

/** More sorts than this have tags that identify instances. It also bounds the comparisons. */
const MAX_SORTS = 16;
const MAX_TAGS = 16;

interface Sort {
  readonly name: string;
  readonly instances: readonly Instance[];
}

export function isSidePort(roleName: string): boolean {
  return SIDE_PORT.test(roleName) || isNamedPort(roleName);
}

export function isNamedPort(roleName: string): boolean {
  return roleName.startsWith(":");
}

export function rolesOf(instances: readonly Instance[], isPooled = false): InstanceRole[] {
  const sorts = Array.from(Map.groupBy(instances, nameOf), ([name, instances]) => ({
    name,
    instances,
  }));
  sorts.sort((a, b) => compare(a.name, b.name));
  const named = sorts.filter(({ name }) => isNamedPort(name)).slice(0, MAX_SORTS);
  const tagged = sorts.filter(({ name }) => !isNamedPort(name));
  const pools = tagged.length > (isPooled ? 0 : MAX_SORTS) ? [tagged] : pool(tagged);
  return [...pools, ...named.map((one) => [one])].map((members) => ({
    names: members.map(({ name }) => name),
    instances: members.flatMap((one) => one.instances),
  }));
}

function nameOf({ portName, tags }: Instance): string {
  if (portName !== undefined) return `:${portName}`;
  if (tags === undefined || tags.length === 0) return "";
  const words = tags.filter((tag) => /^[a-z][-a-z_]{1,31}$/.test(tag) && !RELEASE.test(tag));
  return [...new Set(words)].sort().slice(0, MAX_TAGS).join(" ");
}

function pool(sorts: readonly Sort[]): Sort[][] {
  const pools: Sort[][] = [];
  for (const sort of sorts) {
    const alike = pools.find((members) => members.some((one) => share(one, sort, "port"))) ??
      pools.find((members) => !members.some((one) => areApart(one, sort)));
    if (alike === undefined) pools.push([sort]);
    else alike.push(sort);
  }
  return pools;
}

/** Needs two of three signs, because a scheduler gives equal instances different ports too. */
function areApart(a: Sort, b: Sort): boolean {
  const onlyInA = tagsOf(a).difference(tagsOf(b));
  const onlyInB = tagsOf(b).difference(tagsOf(a));
  const signs = [
    onlyInA.size > 0 && onlyInB.size > 0,
    [...onlyInA, ...onlyInB].some(isSidePort),
    share(a, b, "address"),
  ];
  return signs.filter(Boolean).length >= 2;
}

function tagsOf({ name }: Sort): Set<string> {
  return new Set(name === "" ? [] : name.split(" "));
}

function share(a: Sort, b: Sort, field: "address" | "port"): boolean {
  const values = new Set(a.instances.map((one) => one[field]));
  return b.instances.some((one) => values.has(one[field]));
}
