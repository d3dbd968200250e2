/** Gives the newest instances of a registry's services to the waves that lag or are pinned. */
import type { Resource } from "../../base/model/resource.ts";
import { outlineOf, registryOf } from "../snapshot/instances.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type EndpointEditor, entriesOf, type OverlayInput, type ServiceEdit } from "./overlay.ts";
import { withInstancesOf } from "../snapshot/endpoints.ts";

export class NewestInstances implements EndpointEditor {
  #newest: Snapshot | undefined;
  /** The last published form of the removed services that some wave still has. */
  readonly #removed = new Map<string, Resource>();

  follow({ newest, served }: OverlayInput, names: ReadonlySet<string>): void {
    const before = this.#newest;
    this.#newest = newest;
    if (before?.origins === undefined && this.#removed.size === 0) return;
    for (const name of names) {
      const isLeftOver = registryOf(newest, name) === undefined &&
        served.some((snapshot) => hasRemote(snapshot, name));
      if (!isLeftOver) this.#removed.delete(name);
      else if (registryOf(before!, name) !== undefined) {
        this.#removed.set(name, entriesOf(before!).get(name)!);
      }
    }
  }

  edit(name: string, snapshot: Snapshot): ServiceEdit | undefined {
    const newest = this.#newest!;
    if (snapshot === newest || !hasRemote(snapshot, name)) return undefined;
    const registry = registryOf(newest, name);
    // A service that moves to another source is a change of configuration.
    if (registry !== undefined && registry !== registryOf(snapshot, name)) return undefined;
    const live = registry === undefined ? this.#removed.get(name) : entriesOf(newest).get(name);
    const own = entriesOf(snapshot).get(name);
    if (live === undefined || own === undefined || live.version === own.version) return undefined;
    return { entry: outlineOf(live) === outlineOf(own) ? live : withInstancesOf(live, own) };
  }
}

function hasRemote({ origins }: Snapshot, name: string): boolean {
  return origins?.get("ServiceEntry")?.get(name) !== undefined;
}
