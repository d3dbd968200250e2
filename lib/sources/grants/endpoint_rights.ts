/**
 * A source's endpoints decide where the mesh sends requests. This file finds the endpoint addresses
 * that a source may not use: those outside its `endpointRanges` and, for a confined source, those
 * that lead into the cluster or to the caller's own machine. The grant `allowEndpoints` makes
 * exceptions.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { matchesAny } from "../../base/util/pattern.ts";
import { bareHost } from "../../base/model/full_host.ts";
import { isTunnelStandIn } from "../../base/model/stand_in.ts";
import type { BackendAddress } from "../../core/snapshot/backends.ts";
import type { Claims } from "./claims.ts";
import { SERVICE_DOMAIN } from "./hosts.ts";
import { describeReservedName, type MeshNetwork, meshNetworkOf } from "./mesh_network.ts";
import { containsRange, parsePrefix, type Range } from "./ranges.ts";
import type { ExistingHosts, SourceGrants, Violation } from "./rights.ts";

export interface RefusedBackend {
  readonly backend: BackendAddress;
  readonly violation: Violation;
}

const NONE: readonly RefusedBackend[] = [];

/** Resolvers disagree on other spellings of IPv4 addresses, such as 010.1.0.1 and 0x7f.1. */
const PLAIN_ADDRESS = /^(?:(?:0|[1-9]\d{0,2})\.){3}(?:0|[1-9]\d{0,2})$|:/;

/** The grants under which each list of backends last passed. Every push checks all objects. */
const passedIn = cachedByIdentity((_: MeshNetwork) =>
  new WeakMap<readonly BackendAddress[], string>()
);

export class EndpointRights {
  readonly network: MeshNetwork;
  readonly #grants: SourceGrants;
  readonly #existing: ExistingHosts;
  readonly #allowed: readonly Range[];
  readonly #own: readonly Range[] | undefined;
  readonly #rules: string;

  constructor(grants: SourceGrants, existing: ExistingHosts) {
    const { confined, namespaces, allowEndpoints = [], endpointRanges } = grants;
    this.network = existing.network ?? meshNetworkOf({});
    this.#grants = grants;
    this.#existing = existing;
    this.#allowed = allowEndpoints.flatMap((text) => parsePrefix(text) ?? []);
    this.#own = endpointRanges?.flatMap((text) => parsePrefix(text) ?? []);
    const rules = [confined, namespaces, allowEndpoints, endpointRanges, existing.domain];
    this.#rules = JSON.stringify(rules);
  }

  refusedOf({ backends, namespace }: Claims): readonly RefusedBackend[] {
    const isChecked = this.#grants.confined || this.#own !== undefined;
    if (!isChecked || backends.length === 0) return NONE;
    const passed = passedIn(this.network);
    if (passed.get(backends) === this.#rules) return NONE;
    const refused: RefusedBackend[] = [];
    for (const backend of backends) {
      if (this.network.isJudged?.(backend)) continue;
      const violation = this.#check(backend.address, namespace);
      if (violation !== undefined) refused.push({ backend, violation });
    }
    if (refused.length === 0) passed.set(backends, this.#rules);
    return refused;
  }

  #check(address: string, namespace: string): Violation | undefined {
    if (address === "" || isTunnelStandIn(address)) return undefined;
    const isSocket = address.startsWith("unix://");
    const ip = !isSocket && PLAIN_ADDRESS.test(address) ? parsePrefix(address) : undefined;
    if (ip !== undefined) return this.#checkIp(ip);
    const name = isSocket ? address : bareHost(address);
    if (matchesAny(this.#grants.allowEndpoints ?? [], name)) return undefined;
    const description = isSocket ? "a Unix socket" : this.#describeName(name, namespace);
    return description === undefined ? undefined : violationFor(name, description);
  }

  #checkIp(ip: Range): Violation | undefined {
    const contains = (range: Range): boolean => containsRange(range, ip);
    if (this.#allowed.some(contains)) return undefined;
    if (this.#grants.confined) {
      const reserved = this.network.reserved.find(contains);
      if (reserved !== undefined) return violationFor(ip.text, reserved.description);
      if (this.network.isClusterIp?.(ip)) return violationFor(ip.text, "a Service's cluster IP");
    }
    if (this.#own === undefined || this.#own.some(contains)) return undefined;
    const reason = `its endpoint ${ip.text} is outside the source's ranges`;
    return { reason, grant: ["endpointRanges", ip.text] };
  }

  #describeName(name: string, namespace: string): string | undefined {
    if (this.#own !== undefined) return "a name, which can resolve outside the source's ranges";
    const { domain, holders } = this.#existing;
    const reserved = describeReservedName(name, domain, [namespace, ...this.#grants.namespaces]);
    if (reserved !== undefined) return reserved;
    const isService = holders.ofHost(`${name}.${SERVICE_DOMAIN}`).some((one) => one.isService);
    return isService ? "a cluster name" : undefined;
  }
}

function violationFor(address: string, description: string): Violation {
  return {
    reason: `its endpoint ${address} is ${description}`,
    grant: ["allowEndpoints", address],
  };
}
