/**
 * A sink whose filters pass an entry, but not the rule that encrypts it, gets that entry without
 * endpoints. The sink still acknowledges all that it gets, so only the sender can tell what is
 * missing.
 */
import { kindByName } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Settings } from "../../base/model/settings.ts";
import { findExposedEntries } from "../../core/safety/resolve/exposed_entries.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import type { SessionInfo } from "../../core/server/session/session_info.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { SnapshotViews } from "../../core/view/select.ts";

/**
 * Maps each entry of the local files whose endpoints a sink goes without to the name of its rule.
 * `released` is the snapshot of the sink's wave.
 */
export function withheldEntries(
  { sink, rule, desired }: SessionInfo,
  released: Snapshot,
  { sinks, peers }: Settings,
): Map<string, string> {
  const { collections = [] } = sinks.find(({ name }) => name === sink) ?? {};
  const takes = (kind: string): boolean =>
    collections.length === 0 || collections.includes(kindByName(kind)!.collection);
  const select = rule === undefined ? undefined : peers[rule - 1];
  const rules = released.collections.get(RULE);
  if (!desired || !rules || !takes(SERVICE_ENTRY) || (takes(RULE) && !select)) return new Map();

  const isHidden = ({ name }: Resource): boolean =>
    !takes(RULE) || desired.view.collections.get(RULE)?.get(name) === undefined;
  const isEmptied = ({ name, version }: Resource): boolean =>
    desired.view.collections.get(SERVICE_ENTRY)?.get(name)?.version !== version;
  // Without rules, a view has each entry that it selects as it is.
  const entries = new Map(released.collections.entries().filter(([kind]) => kind !== RULE));
  const bare = { ...released, collections: entries };
  const wanted = select ? new SnapshotViews().of(select, bare) : bare;
  const lacking = Iterator.from(wanted.collections.get(SERVICE_ENTRY) ?? []).filter((entry) =>
    isEmptied(entry) && !sourceOf(released.origins, SERVICE_ENTRY, entry.name)
  );
  return findExposedEntries(lacking, rules, isHidden);
}
