/**
 * What clients see and go by, as Sidecars, `exportTo` and the rules that ask where a client is say it
 * together.
 *
 * @module
 */
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { ClientPlace } from "../client_place.ts";
import { Limits } from "../limits.ts";
import { Sidecars, type SidecarScope } from "./sidecars.ts";

/** Knows the reaches of the snapshot taken last. */
export class SidecarScopes {
  readonly #sidecars = new Sidecars();
  readonly #limits = new Limits();

  /** Takes a snapshot. */
  take({ collections, settings }: Pick<Snapshot, "collections" | "settings">): void {
    this.#sidecars.take(collections.get("Sidecar"));
    this.#limits.take(collections, settings.defaults.domain);
  }

  /** What a client at this place sees; undefined: everything, by rules that ask nothing of it. */
  reachOf(place: ClientPlace): SidecarScope | undefined {
    const sidecar = this.#sidecars.reachOf(place);
    const client = this.#limits.placeOf(place);
    if (client === undefined) return sidecar;
    const { namespace, labels } = client;
    const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      key: JSON.stringify([sidecar?.key, namespace ?? null, sorted]),
      sees: sidecar?.sees ?? (() => true),
      client,
    };
  }
}
