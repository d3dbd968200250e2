/** Computes a client's scope from Sidecars, `exportTo` and rules on its namespace or labels. */
import { shortHostDomain } from "../../model/full_host.ts";
import { namespaceOf } from "../../model/resource.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { ClientWorkload } from "../client_workload.ts";
import { ClientRestrictions } from "../client_restrictions.ts";
import { Sidecars, type SidecarScope } from "./sidecars.ts";

/** Computes client scopes for the latest snapshot. */
export class SidecarScopes {
  readonly #sidecars = new Sidecars();
  readonly #restrictions = new ClientRestrictions();
  #collections: Snapshot["collections"] = new Map();
  /** The namespaces that have something for a Sidecar to import. Computed on first use. */
  #occupied: ReadonlySet<string> | undefined;

  update({ collections, settings }: Pick<Snapshot, "collections" | "settings">): void {
    if (collections !== this.#collections) this.#occupied = undefined;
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
    this.#occupied ??= new Set(
      ["ServiceEntry", "VirtualService"].flatMap((kind) =>
        Array.from(this.#collections.get(kind) ?? [], ({ name }) => namespaceOf(name))
      ),
    );
    return !this.#occupied.has(namespace);
  }
}
