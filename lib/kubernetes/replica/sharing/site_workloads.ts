/**
 * When replicas merge endpoints, each site writes its endpoints as WorkloadEntries of its own. This
 * plans their writes and deletions for one ServiceEntry, also while a change of that entry waits.
 */
import { isWithdrawn } from "../../sink/live/index_keys.ts";
import { configuredPorts, foldEntry } from "../../sink/live/live_resources.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { terminating } from "../../sink/findings.ts";
import { type LiveObject, summarizeDesired } from "../../sink/live/objects.ts";
import { SELECTOR_KEY } from "../../sink/live/spec_summary.ts";
import type { WriteStep } from "../../sink/plan/step.ts";
import {
  deletesFor,
  findObstacle,
  type ShapeInput,
  type WorkloadObstacle,
  writesFor,
} from "../../sink/workloads/changes.ts";
import { type Generated, type WorkloadGenerator } from "../../sink/workloads/generate.ts";
import { keptEntry, newestVersionsOf } from "../../sink/workloads/kept_entries.ts";
import { LabelUsers } from "../../sink/workloads/label_users.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { definitionOf, sharedIdOf } from "./definition.ts";
import { belongsTo } from "./members.ts";

/** The state of one of the site's entries in the cluster. */
export interface ServedEntryState {
  readonly name: string;
  readonly workloads: readonly LiveObject[];
  /** The site's own entry of that name. */
  readonly own: LiveObject | undefined;
  /** The entry whose selector the site serves: its own, or another's. */
  readonly current: LiveObject | undefined;
  /** `current`, if the site owns it under another name. */
  readonly inherited: LiveObject | undefined;
}

export interface WorkloadChange {
  readonly generated: Generated;
  readonly steps: readonly WriteStep[];
  readonly obstacle: WorkloadObstacle | undefined;
}

export class SiteWorkloads {
  readonly #input: ShapeInput;
  readonly #generator: WorkloadGenerator;
  readonly #users: LabelUsers;

  constructor(input: ShapeInput, generator: WorkloadGenerator) {
    this.#input = input;
    this.#generator = generator;
    this.#users = new LabelUsers(input.objects, input.desired, input.clusterDomain);
  }

  /**
   * Returns the steps to the wanted WorkloadEntries. While the entry in the cluster has other
   * hosts, ports, resolution, location or namespace, the site keeps WorkloadEntries for both
   * versions. The new ones show its agreement, and let the entry change without a gap. `offered` is
   * a further form of the entry whose WorkloadEntries are kept in the same way.
   */
  change(
    served: ServedEntryState,
    wanted: Resource,
    namespace: string,
    offered?: Resource,
  ): WorkloadChange {
    const { current, workloads } = served;
    const { id } = definitionOf(wanted);
    const generated = this.#generate(served, wanted, id, namespace)!;
    const unsafe = findObstacle(namespace, generated, this.#users, this.#input);
    const further = offered && this.#generate(served, offered, definitionOf(offered).id, namespace);
    const stale = workloads.filter(({ name }) =>
      !generated.workloads.has(name) && !further?.workloads.has(name)
    );
    if (unsafe) {
      const mustGo = unsafe.isMisdirected || current === undefined;
      const steps = mustGo ? deletesFor(workloads) : this.keep(served, wanted);
      return { generated, steps, obstacle: unsafe };
    }
    const writes = writesFor(generated, this.#input);
    const isInForce = current !== undefined && sharedIdOf(current) === id &&
      namespaceOf(current.name) === namespace;
    const rest = isInForce
      ? deletesAfter(writes, stale, workloads)
      : this.keep({ ...served, workloads: stale }, wanted);
    const steps = [...writes, ...further ? writesFor(further, this.#input) : [], ...rest];
    const stuck = stale.find((one) => one.isTerminating);
    const failure = steps.values().map(this.#input.problemOf).find(Boolean);
    return { generated, steps, obstacle: stuck ? terminating(stuck) : failure };
  }

  /**
   * Generates the WorkloadEntries for the entry as it is in the cluster, and deletes all others.
   * `sent` is the site's entry of that name. `formOf` chooses among the forms of a tunnelled entry.
   */
  keep(
    served: ServedEntryState,
    sent: Resource | undefined,
    formOf = (entry: Resource) => entry,
  ): WriteStep[] {
    const { name, current, workloads } = served;
    const { selected = [], unused = [] } = Object.groupBy(
      workloads,
      (one) => current && belongsTo(one, current) ? "selected" : "unused",
    );
    if (current === undefined) return deletesFor(unused);
    if (sent && hasPassedMembership(sent, this.#input)) return deletesFor(workloads);
    const live = { ...current, name };
    const versions = newestVersionsOf(live, sent, this.#input)
      .map((one) => ({ ...one, resource: formOf(one.resource!) }));
    const ports = configuredPorts(selected);
    const folded = versions[0] && foldEntry(live, selected, ports && { ports });
    const kept = folded && keptEntry(folded, versions, this.#input)?.entry;
    const isCurrent = kept === folded && !selected.some(isWithdrawn);
    if (kept === undefined || isCurrent) return deletesFor(unused);
    const namespace = namespaceOf(current.name);
    const generated = this.#generate(served, kept, current.selector![SELECTOR_KEY]!, namespace)!;
    const stale = workloads.filter(({ name }) => !generated.workloads.has(name));
    const writes = writesFor(generated, this.#input);
    const isSafe = findObstacle(namespace, generated, this.#users, this.#input) === undefined;
    return [...isSafe ? writes : [], ...deletesAfter(writes, stale, workloads)];
  }

  #generate(
    served: ServedEntryState,
    inline: Resource,
    id: string,
    namespace: string,
  ): Generated | undefined {
    const hosts = [...summarizeDesired(inline).hosts, ...served.current?.hosts ?? []];
    return this.#generator.generate(inline, {
      name: served.name,
      id,
      livePorts: undefined,
      usedLabels: this.#users.usedFor(hosts, this.#input.isStage ? served.workloads : []),
      site: { owner: this.#input.owner, namespace },
    }, this.#input.isStage);
  }
}

/** Whether an entry leaves a shared host, which another entry of its site has already joined. */
function hasPassedMembership(sent: Resource, { memberships, desired }: ShapeInput): boolean {
  const joined = memberships?.get(sent.name)?.entry;
  if (joined === undefined) return false;
  const hasHost = (entry: Resource | undefined): boolean =>
    entry !== undefined && summarizeDesired(entry).hosts.some((one) => joined.hosts.includes(one));
  if (hasHost(sent)) return false;
  return memberships!.entries().some(([name, { entry }]) =>
    entry === joined && hasHost(desired.get(SERVICE_ENTRY)!.get(name))
  );
}

/** A site's last endpoints stay until a replacement exists, because its write may fail. */
function deletesAfter(
  writes: readonly WriteStep[],
  stale: readonly LiveObject[],
  all: readonly LiveObject[],
): WriteStep[] {
  return writes.length > 0 && stale.length === all.length ? [] : deletesFor(stale);
}
