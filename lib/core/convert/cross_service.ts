/**
 * Checks that span several services: plain TCP ports that a sidecar cannot distinguish, aliases
 * that shadow other services, wildcard hosts that cover other services, and shared hosts.
 */
import { plural } from "../../base/util/text.ts";
import type { EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import { isAllocatedTo, shareHost } from "../../base/model/address_collision.ts";
import { checkCollisions, collision } from "./address_collisions.ts";
import { checkAliases } from "./aliases.ts";
import { audienceOf } from "../../base/model/audience.ts";
import { type AddressRange, toRange } from "./rules/syntax/addresses.ts";
import { isPlainTcp } from "../../base/model/auto_address.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";
import { checkSharedHosts } from "./shared_hosts.ts";
import { checkWildcards } from "./wildcards.ts";

/** Two entries use the same plain TCP port, and `address_collision.ts` does not forbid that. */
export const TCP_PORT_RULE: RuleInfo = { id: "pinnace/tcp-port-taken", severity: "warning" };

/** Maximum findings per port number. The last finding includes a count of the rest. */
export const FINDINGS_PER_PORT = 10;

/**
 * Returns findings about ports, aliases and hosts across services. Runs in O(n log n).
 *
 * A sidecar listens for a plain TCP port on the service's addresses, or on 0.0.0.0 if it has none.
 * If two services map to the same listener, one gets no traffic. Two services are compared only if
 * some namespace can see both.
 */
export function checkAcrossServices(services: readonly EntryOutline[]): ServiceFinding[] {
  const collisions = checkCollisions(services);
  const colliding = new Set(collisions.map(({ service }) => service));
  return [
    ...collisions,
    ...checkPorts(services).filter(({ service }) => !colliding.has(service)),
    ...checkAliases(services),
    ...checkWildcards(services),
    ...checkSharedHosts(services),
  ];
}

function checkPorts(services: readonly EntryOutline[]): ServiceFinding[] {
  const byPort = new Map<number, PortClaim[]>();
  services.forEach((service, index) => {
    service.ports.forEach((port, portIndex) => {
      if (!isPlainTcp(port)) return;
      const claim = { service, index, portIndex };
      const claims = byPort.get(port.number);
      if (claims === undefined) byPort.set(port.number, [claim]);
      else claims.push(claim);
    });
  });
  return [...byPort.values()].flatMap((claims) => claims.length < 2 ? [] : checkPort(claims));
}

interface PortClaim {
  readonly service: EntryOutline;
  readonly index: number;
  readonly portIndex: number;
}

/** A claim, the earlier claim that it conflicts with, and the address in conflict. */
interface PortConflict {
  readonly claim: PortClaim;
  readonly earlier: PortClaim;
  readonly address: string;
}

function checkPort(claims: readonly PortClaim[]): ServiceFinding[] {
  const ranges = claims.flatMap(rangesOf);
  const overlaps = rangeConflicts(ranges);
  const collisions = overlaps.length === 0 ? [] : listedCollisions(ranges);
  const colliding = new Set(collisions.map(({ claim }) => claim));
  const conflicts = [
    ...collisions,
    ...addresslessConflicts(claims.filter(({ service }) => service.addresses.length === 0)),
    ...overlaps.filter(({ claim }) => !colliding.has(claim)),
  ];
  const findings = conflicts.slice(0, FINDINGS_PER_PORT)
    .map((one) => colliding.has(one.claim) ? describeCollision(one) : describe(one));
  const more = conflicts.length - findings.length;
  if (more <= 0) return findings;
  const last = findings.pop()!;
  const message = `${last.finding.message} (and ${plural(more, "more conflict")} on this port)`;
  return [...findings, { ...last, finding: { ...last.finding, message } }];
}

/** With resolution NONE, a connection goes on to the address that it was made to. */
function listedCollisions(ranges: readonly RangeClaim[]): PortConflict[] {
  const listed = ranges.filter(({ address, claim: { service } }) =>
    !service.isManifest && service.resolution !== "NONE" && !isAllocatedTo(address, service)
  );
  return rangeConflicts(listed)
    .filter(({ claim, earlier }) => !shareHost(claim.service, earlier.service));
}

function describeCollision({ claim, earlier, address }: PortConflict): ServiceFinding {
  const port = claim.service.ports[claim.portIndex]!.number;
  return collision(claim.index, claim.service, { address, port }, earlier.service);
}

function describe({ claim, earlier, address }: PortConflict): ServiceFinding {
  const { service, index, portIndex } = claim;
  const other = `${earlier.service.namespace}/${earlier.service.name}`;
  const port = service.ports[portIndex]!.number;
  const finding = toFinding(TCP_PORT_RULE, `${service.namespace}/${service.name}`, [], {
    path: ["ports", portIndex],
    message: address === ""
      ? `TCP port ${port} without an address is also used by ${other}`
      : `TCP port ${port} on ${address} is also used by ${other}`,
    hint: "proxies send all connections to the one that had the port first; " +
      "give each its own addresses or port",
  });
  return { service: index, finding };
}

/** Pairs each claim on 0.0.0.0 with the first earlier claim visible from the same namespace. */
function addresslessConflicts(claims: readonly PortClaim[]): PortConflict[] {
  const visible = new VisibleClaims();
  return claims.flatMap((claim) => {
    const earlier = visible.findAndAdd(claim);
    return earlier === undefined ? [] : [{ claim, earlier, address: "" }];
  });
}

interface RangeClaim {
  readonly range: AddressRange;
  readonly address: string;
  readonly claim: PortClaim;
}

/**
 * Finds overlapping address ranges. Two CIDR prefixes are either nested or disjoint, so a short
 * stack holds all ranges that enclose the current one.
 */
function rangeConflicts(ranges: RangeClaim[]): PortConflict[] {
  ranges.sort(({ range: a, claim: { index: i } }, { range: b, claim: { index: j } }) =>
    compare(a.first, b.first) || compare(b.last, a.last) || i - j
  );
  const conflicts = new Map<number, PortConflict>();
  const enclosing: { range: AddressRange; visible: VisibleClaims }[] = [];
  for (const { range, address, claim } of ranges) {
    while (enclosing.length > 0 && enclosing.at(-1)!.range.last < range.first) enclosing.pop();
    const { first, last } = enclosing.at(-1)?.range ?? {};
    if (first !== range.first || last !== range.last) {
      enclosing.push({ range, visible: new VisibleClaims() });
    }
    const holders = enclosing.map(({ visible }, depth) =>
      depth === enclosing.length - 1 ? visible.findAndAdd(claim) : visible.find(claim)
    );
    const earlier = holders.find((holder) => holder !== undefined);
    if (earlier !== undefined && !conflicts.has(claim.index)) {
      conflicts.set(claim.index, { claim, earlier, address });
    }
  }
  return [...conflicts.values()];
}

function rangesOf(claim: PortClaim): RangeClaim[] {
  return claim.service.addresses.flatMap((address) => {
    const range = toRange(address);
    return range === undefined ? [] : [{ range, address, claim }];
  });
}

/** Records the first claim visible from each namespace. */
class VisibleClaims {
  /** The first claim visible from every namespace. */
  #everywhere: PortClaim | undefined;
  /** The first claim visible from any namespace. */
  #anywhere: PortClaim | undefined;
  readonly #byNamespace = new Map<string, PortClaim>();

  /** Returns a recorded claim by another service that shares a viewing namespace with this one. */
  find({ index, service }: PortClaim): PortClaim | undefined {
    const audience = audienceOf(service);
    const candidates = audience === "*"
      ? [this.#everywhere, this.#anywhere]
      : audience.map((namespace) => this.#everywhere ?? this.#byNamespace.get(namespace));
    return candidates.find((claim) => claim !== undefined && claim.index !== index);
  }

  /** Like {@link find}, but also records the claim. */
  findAndAdd(claim: PortClaim): PortClaim | undefined {
    const earlier = this.find(claim);
    const audience = audienceOf(claim.service);
    if (audience === "*") this.#everywhere ??= claim;
    if (audience.length > 0) this.#anywhere ??= claim;
    if (audience !== "*") {
      for (const namespace of audience) {
        if (!this.#byNamespace.has(namespace)) this.#byNamespace.set(namespace, claim);
      }
    }
    return earlier;
  }
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
