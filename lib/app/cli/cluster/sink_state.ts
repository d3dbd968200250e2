/** Reads from a store what a running sink would know besides its configuration. */
import { resolve } from "node:path";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { disk } from "../../../core/store/file_system.ts";
import { SideError } from "../diff/side.ts";
import { isPipe } from "../input/paths.ts";
import { chooseStore, newestSnapshot } from "../run/store_choice.ts";

export interface SinkState {
  /** The default of `instance`. Undefined without a store. */
  readonly instance: string | undefined;
  /** The namespaces that sinks have written to. */
  readonly namespaces: readonly string[];
  /** Reads the newest snapshot, which records the source of each remote object. */
  readonly snapshot: () => Snapshot | undefined;
}

/** A configuration from a pipe has no default store. */
const NO_STATE: SinkState = { instance: undefined, namespaces: [], snapshot: () => undefined };

/** Uses `store` whichever configuration it belongs to, because the files may be a draft. */
export async function readSinkState(config: string, store: string | undefined): Promise<SinkState> {
  if (store === undefined && isPipe(config)) return NO_STATE;
  const flags = { config: resolve(config), ...(store && { store, adoptStore: true }) };
  const { place, record } = await chooseStore(flags, disk, () => {});
  const snapshot = () => newestSnapshot(place);
  const instance = record?.instance ?? snapshot()?.settings.instance;
  if (store !== undefined && instance === undefined) {
    throw new SideError(`${store} is not a readable store; check --store and its permissions`);
  }
  return { instance, namespaces: record?.namespaces ?? [], snapshot };
}
