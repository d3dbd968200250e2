/** Computes a client's scope from Sidecars, `exportTo` and rules on its namespace or labels. */
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { changedNames } from "../changed_names.ts";
import type { ClientWorkload } from "../client_workload.ts";
import { ClientRestrictions } from "../client_restrictions.ts";
import { Sidecars, type SidecarScope } from "./sidecars.ts";

/** Computes client scopes for the latest snapshot. */
export class SidecarScopes {
  readonly #sidecars = new Sidecars();
  readonly #restrictions: ClientRestrictions;
  #collections: Snapshot["collections"] = new Map();
  /** For each namespace, how many objects a Sidecar can import from it. Updated on use. */
  readonly #importable = new Map<string, number>();
  #counted: Snapshot["collections"] = new Map();

  constructor(restrictions: ClientRestrictions = new ClientRestrictions()) {
    this.#restrictions = restrictions;
  }

  update({ collections, settings }: Pick<Snapshot, "collections" | "settings">): void {
    this.#collections = collections;
    this.#sidecars.update(collections.get("Sidecar"));
    this.#restrictions.update(collections, shortHostDomain(settings.defaults));
  }

  /** Returns a client's scope, or undefined if it sees everything and no rule depends on it. */
  scopeOf(workload: ClientWorkload): SidecarScope | undefined {
    const sidecar = this.#sidecars.scopeOf(workload, (namespace) => this.#isEmpty(namespace));
    const client = this.#restrictions.normalize(workload);
    if (client === undefined) return sidecar;
    const { namespace, labels } = client;
    const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      sees: () => true,
      ...sidecar,
      key: JSON.stringify([sidecar?.key, namespace ?? null, sorted]),
      client,
    };
  }

  #isEmpty(namespace: string): boolean {
    for (const kind of ["ServiceEntry", "VirtualService"]) {
      const [now, before] = [this.#collections.get(kind), this.#counted.get(kind)];
      for (const name of changedNames(now, before)) {
        const added = (now?.get(name) ? 1 : 0) - (before?.get(name) ? 1 : 0);
        const count = (this.#importable.get(namespaceOf(name)) ?? 0) + added;
        if (count === 0) this.#importable.delete(namespaceOf(name));
        else this.#importable.set(namespaceOf(name), count);
      }
    }
    this.#counted = this.#collections;
    return !this.#importable.has(namespace);
  }
}
