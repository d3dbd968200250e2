/**
 * Decides which service serves a host that several declare. As in Istio, the clients' own namespace
 * is preferred. The first service by key then owns the host, and others in its namespace add the
 * port numbers that it lacks.
 */
import type { Service, ServicePort } from "../../base/model/service.ts";
import { isHidden } from "./shared/served_parts.ts";

/** The ports on which one service serves a host. */
export interface HostOwner {
  /** `namespace/name`. */
  readonly key: string;
  /** The service as it was declared. */
  readonly service: Service;
  readonly ports: readonly ServicePort[];
}

/** Which hosts the clients see. */
export interface HostVisibility {
  /** The clients' namespace, if it matters. */
  readonly namespace: string | undefined;
  /** Whether the clients import the host from this namespace. */
  sees(namespace: string, host: string): boolean;
  /** Whether one of their routes leads to the host, which gives them its clusters. */
  isDestination(host: string): boolean;
}

/** Indexes services by the hosts that they declare. */
export class HostOwners {
  /** Sorted by key. */
  readonly #byHost = new Map<string, readonly HostOwner[]>();
  readonly #visibility: HostVisibility | undefined;

  /** Without `visibility`, clients see every host. */
  constructor(visibility?: HostVisibility) {
    this.#visibility = visibility;
  }

  add(key: string, service: Service): void {
    const claim = { key, service, ports: service.ports };
    for (const host of new Set(service.hosts)) {
      const claims = [...this.#byHost.get(host) ?? [], claim];
      this.#byHost.set(host, claims.sort((a, b) => (a.key < b.key ? -1 : 1)));
    }
  }

  remove(key: string, service: Service): void {
    for (const host of new Set(service.hosts)) {
      const left = this.#byHost.get(host)!.filter((claim) => claim.key !== key);
      if (left.length === 0) this.#byHost.delete(host);
      else this.#byHost.set(host, left);
    }
  }

  /** Returns the declared hosts that a wildcard matches. */
  matching(wildcard: string): IteratorObject<string> {
    const end = wildcard.slice(1);
    return this.#byHost.keys().filter((host) => host.endsWith(end));
  }

  /** Whether the clients can call the host itself, and not only reach it through a route. */
  isCallable(host: string): boolean {
    return (this.#byHost.get(host) ?? []).some(({ service }) =>
      this.#visibility?.sees(service.namespace, host) ?? true
    );
  }

  /** Returns all services that declare the host, whether or not they serve it. */
  declaring(host: string): readonly HostOwner[] {
    return this.#byHost.get(host) ?? [];
  }

  /** Returns the services that serve the host, sorted by key. No port number is in two of them. */
  of(host: string): readonly HostOwner[] {
    const visible = this.#visibleClaims(host);
    if (visible.length < 2) return visible;
    const exported = visible.filter(({ service }) => !isHidden(service));
    const near = exported.filter(({ service }) =>
      service.namespace === this.#visibility?.namespace
    );
    const [first = visible[0]!, ...others] = near.length > 0 ? near : exported;
    const owners = [first];
    const taken = new Set(first.ports.map(({ number }) => number));
    for (const claim of others) {
      if (claim.service.namespace !== first.service.namespace) continue;
      const ports = claim.ports.filter(({ number }) => !taken.has(number));
      for (const { number } of ports) taken.add(number);
      if (ports.length > 0) owners.push({ ...claim, ports });
    }
    return owners;
  }

  #visibleClaims(host: string): readonly HostOwner[] {
    const claims = this.#byHost.get(host) ?? [];
    const visibility = this.#visibility;
    if (visibility === undefined) return claims;
    const seen = claims.filter(({ service }) => visibility.sees(service.namespace, host));
    return seen.length === 0 && visibility.isDestination(host) ? claims : seen;
  }
}
