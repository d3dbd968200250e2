/** Computes a client's scope from Sidecars, `exportTo` and rules on its namespace or labels. */
import { shortHostDomain } from "../../model/full_host.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { ClientWorkload } from "../client_workload.ts";
import { ClientRestrictions } from "../client_restrictions.ts";
import { Sidecars, type SidecarScope } from "./sidecars.ts";

/** Computes client scopes for the latest snapshot. */
export class SidecarScopes {
  readonly #sidecars = new Sidecars();
  readonly #restrictions = new ClientRestrictions();

  update({ collections, settings }: Pick<Snapshot, "collections" | "settings">): void {
    this.#sidecars.update(collections.get("Sidecar"));
    this.#restrictions.update(collections, shortHostDomain(settings.defaults));
  }

  /** Returns a client's scope, or undefined if it sees everything and no rule depends on it. */
  scopeOf(workload: ClientWorkload): SidecarScope | undefined {
    const sidecar = this.#sidecars.scopeOf(workload);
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
}
