/**
 * Watches and writes the AuthorizationPolicies that protect the tunnel ports, in the receiver's
 * namespace. During an outage of the API server, the policies last read stay available.
 */
import { AUTHORIZATION_POLICY } from "../../../../base/model/kind.ts";
import { canonicalJson } from "../../../../base/util/canonical_json.ts";
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import { hasStatus } from "../../../api/errors.ts";
import { OBJECT } from "../../../api/reply_shapes.ts";
import type { ApiObject } from "../../../api/resources.ts";
import type { TunnelContext } from "../context.ts";
import { type Access, type Policy, readPolicy, siteMetadata, siteSpec } from "./policy.ts";

export class PolicyStore {
  isListed = false;
  readonly #byName = new Map<string, Policy>();
  /** The names of the sites' policies, by port. */
  readonly #byPort = new Multimap<string>();

  get(name: string): Policy | undefined {
    return this.#byName.get(name);
  }

  all(): Policy[] {
    return [...this.#byName.values()];
  }

  /** Whether this site's policy has the port, and no other site's still does. */
  isExclusive(name: string, port: number): boolean {
    const names = [...this.#byPort.get(`${port}`)];
    return names.length === 1 && names[0] === name;
  }

  /** Ends only by rejecting. */
  async follow({ cluster, leases: { namespace } }: TunnelContext): Promise<void> {
    const { resources, clock, signal } = cluster;
    const events = resources.follow(
      { kind: AUTHORIZATION_POLICY, namespace },
      readPolicy,
      clock,
      signal,
    );
    for await (const event of events) {
      if (event.type === "listed") {
        for (const { name } of this.all()) this.#delete(name);
        for (const policy of event.objects) this.#put(policy);
        this.isListed = true;
      } else if (event.type === "deleted") this.#delete(event.object.name);
      else this.#put(event.object);
    }
  }

  /**
   * Makes a site's policy allow exactly this access. Resolves with false if `known` was outdated,
   * which the watch then corrects.
   */
  async write(
    { cluster: { resources, signal }, leases: { namespace } }: TunnelContext,
    { name, known, baseline }: { name: string; known: Policy | undefined; baseline: Policy },
    access: Access,
  ): Promise<boolean> {
    const collection = resources.path({ kind: AUTHORIZATION_POLICY, namespace });
    const path = known ? `${collection}/${name}` : collection;
    const version = known && { resourceVersion: known.version };
    try {
      if (access.from.length === 0 || access.ports.length === 0) {
        const request = { method: "DELETE", path, body: { preconditions: version } };
        if (known !== undefined) await resources.client.call(request, signal);
        return true;
      }
      const spec = siteSpec(baseline, access);
      const isIntact = known?.isOfSite && known.selector && known.ownerUid === baseline.uid;
      if (isIntact && canonicalJson(known.spec) === canonicalJson(spec)) return true;
      const apiVersion = resources.apiVersion(AUTHORIZATION_POLICY);
      const metadata = { ...siteMetadata(name, baseline, apiVersion), ...version };
      const body = { apiVersion, kind: AUTHORIZATION_POLICY, metadata, spec };
      const request = { method: known ? "PUT" : "POST", path, body, shape: OBJECT };
      this.#put(readPolicy(await resources.client.call<ApiObject>(request, signal)));
      return true;
    } catch (error) {
      if (hasStatus(error, 409) || (known && hasStatus(error, 404))) return false;
      throw error;
    }
  }

  #put(policy: Policy): void {
    const { name, version, isOfSite, ports } = policy;
    if (Number(version) <= Number(this.get(name)?.version)) return;
    this.#delete(name);
    this.#byName.set(name, policy);
    if (!isOfSite) return;
    for (const port of ports) this.#byPort.add(`${port}`, name);
  }

  #delete(name: string): void {
    for (const port of this.get(name)?.ports ?? []) this.#byPort.delete(`${port}`, name);
    this.#byName.delete(name);
  }
}
