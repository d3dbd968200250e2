/**
 * A tunnelled endpoint is stored under a placeholder address (a stand-in), which is a hash. To open
 * the endpoint's tunnel port, the receiver needs the backend's real IP address or DNS name, called
 * `host` here. This file remembers the real addresses that an edge has sent on its current
 * connection. They are not saved, because an edge sends all its tunnelled objects again when it
 * reconnects.
 */
import type { Resource } from "../../../../base/model/resource.ts";
import type { DeclaredEndpoints } from "../../../../sites/tunnel/targets.ts";
import { standInFor, withStandIns } from "./stand_ins.ts";

export interface SiteHost {
  readonly standIn: string;
  readonly site: string;
  readonly host: string;
}

interface SentPush {
  readonly kindName: string | undefined;
  readonly head: { readonly incremental: boolean };
  readonly resources: readonly { readonly resource: Resource }[];
  readonly refused?: SentPush["resources"];
  readonly removed: readonly string[];
}

export class SentHosts {
  readonly site: string;
  readonly #byKind = new Map<string, Map<string, readonly SiteHost[]>>();
  readonly #converted = new WeakMap<Resource, readonly SiteHost[]>();

  constructor(site: string) {
    this.site = site;
  }

  /**
   * Returns a tunnelled object with stand-ins in place of its addresses. The real addresses are
   * listed once the object's push is passed to {@link add}.
   */
  convert(kind: string, resource: Resource, found: DeclaredEndpoints): Resource {
    const { site } = this;
    const hosts = found.endpoints.map(({ address }) => address.toLowerCase())
      .map((host) => ({ standIn: standInFor(site, host), site, host }));
    this.#converted.set(resource, hosts);
    return withStandIns(kind, resource, found, site);
  }

  /** Takes a push as it was sent. Returns whether any of its objects is tunnelled. */
  add({ kindName: kind = "", head, resources, refused = [], removed }: SentPush): boolean {
    if (!head.incremental || !this.#byKind.has(kind)) this.#byKind.set(kind, new Map());
    const byName = this.#byKind.get(kind)!;
    for (const name of removed) byName.delete(name);
    const sent = [...resources, ...refused];
    for (const { resource } of sent) {
      const hosts = this.#converted.get(resource);
      if (hosts === undefined) byName.delete(resource.name);
      else byName.set(resource.name, hosts);
    }
    return sent.some(({ resource }) => byName.has(resource.name));
  }

  *[Symbol.iterator](): Generator<SiteHost, void> {
    for (const byName of this.#byKind.values()) {
      for (const hosts of byName.values()) yield* hosts;
    }
  }
}
