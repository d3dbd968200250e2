/** Adds the objects that a running instance has from its sources to a configuration's snapshot. */
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { makeSnapshot } from "../../../core/snapshot/snapshot.ts";
import type { AdminOptions } from "../admin/client.ts";
import type { ConfigObject } from "../config_objects.ts";
import { runningSide } from "../diff/side.ts";

export interface RunningState {
  readonly snapshot: Snapshot;
  /** The objects of remote sources. `file` holds the name of the source. */
  readonly remote: readonly ConfigObject[];
}

/** Local objects win, as in the instance. Rejects with a SideError or an AdminError. */
export async function withRunning(local: Snapshot, options: AdminOptions): Promise<RunningState> {
  const { objects } = await runningSide(options);
  const remote = objects.flatMap(({ kind, resource, source }) => {
    const own = local.collections.get(kind);
    return source === undefined || own === undefined || own.get(resource.name) !== undefined
      ? []
      : [{ kind, resource, file: source }];
  });
  const collections = new Map(local.collections);
  for (const [kind, added] of Map.groupBy(remote, ({ kind }) => kind)) {
    collections.set(kind, collections.get(kind)!.patch(added.map(({ resource }) => resource), []));
  }
  return { snapshot: makeSnapshot({ ...local, collections }), remote };
}
