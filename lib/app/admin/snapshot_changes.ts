/** Says what each stored snapshot changed and why, for `pinnace snapshots list`. */
import type { Cause } from "../../base/model/cause.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import type { ServiceRecord } from "../../base/model/service.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { type ChangeEvent, changesBetween } from "./events.ts";
import type { ListedSnapshot, SnapshotChange } from "./sources.ts";

/** One listing starts to read no further snapshot after this time, in milliseconds. */
const READ_TIME = 2000;

export interface SnapshotChangesOptions {
  readonly now: () => number;
  /** Resolves to a message if the snapshot cannot be read. */
  readonly find: (id: string) => Promise<Snapshot | string>;
}

/** Events end with the process, so earlier snapshots are read and compared. */
export class SnapshotChanges {
  readonly #options: SnapshotChangesOptions;
  /** By the IDs of both snapshots. The next listing continues where the last one ran out of time. */
  #compared = new Map<string, SnapshotChange>();

  constructor(options: SnapshotChangesOptions) {
    this.#options = options;
  }

  /** Adds its change to each snapshot. `stored` and `events` have the newest first. */
  async describe(
    stored: readonly ListedSnapshot[],
    events: readonly ChangeEvent[],
  ): Promise<ListedSnapshot[]> {
    const { now } = this.#options;
    const deadline = now() + READ_TIME;
    const compared = new Map<string, SnapshotChange>();
    const read = this.#createReader();
    const described: ListedSnapshot[] = [];
    // The first event is relative to nothing.
    let unmatched = events.filter(({ seq }) => seq > 1);
    for (const [at, one] of stored.entries()) {
      // An edit that is undone gives an earlier ID again.
      const index = unmatched.findIndex(({ id }) => id === one.id);
      const event = unmatched[index];
      unmatched = unmatched.slice(index + 1);
      const previous = stored[at + 1]?.id;
      const key = `${previous} ${one.id}`;
      let change = event ? changeIn(event) : this.#compared.get(key);
      if (change === undefined && previous !== undefined && now() < deadline) {
        const after = await read(one.id);
        const before = await read(previous);
        change = before && after && compare(before, after);
      }
      if (change !== undefined && event === undefined) compared.set(key, change);
      described.push({ ...one, ...(change && { change }) });
    }
    this.#compared = compared;
    return described;
  }

  /** Keeps the last snapshot, which is also the first of the next pair. */
  #createReader(): (id: string) => Promise<Snapshot | undefined> {
    let last: Snapshot | undefined;
    return async (id) => {
      const found = last?.id === id ? last : await this.#options.find(id);
      last = typeof found === "string" ? undefined : found;
      return last;
    };
  }
}

function changeIn({ services, resources, otherResources, causes }: ChangeEvent): SnapshotChange {
  return { services, resources, otherResources, causes };
}

function compare(before: Snapshot, after: Snapshot): SnapshotChange {
  const { kinds: _, ...changes } = changesBetween(before, after);
  const causes = Object.values(changes.resources).flatMap(({ names }) => names)
    .flatMap((name) => originOf(name, after) ?? originOf(name, before) ?? []);
  const distinct = new Map(causes.map((one) => [JSON.stringify(one), one]));
  return { ...changes, causes: [...distinct.values()] };
}

/** Takes `kind/namespace/name`. */
function originOf(resource: string, { origins, services, manifests }: Snapshot): Cause | undefined {
  const slash = resource.indexOf("/");
  const kind = resource.slice(0, slash);
  const name = resource.slice(slash + 1);
  const source = sourceOf(origins, kind, name);
  if (source !== undefined) return { kind: "source", name: source };
  const record = manifests?.get(`${kind} ${name}`) ?? services.get(serviceOf(name));
  if (record === undefined) return undefined;
  const { file }: Pick<ServiceRecord, "file"> = JSON.parse(new TextDecoder().decode(record.bytes));
  return { kind: "file", name: file, what: "changed" };
}
