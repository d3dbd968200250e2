/**
 * Decides how one site serves each of its ServiceEntries when replicas merge endpoints. No I/O.
 *
 * Each site writes its endpoints as WorkloadEntries of its own, so its Lease covers all that it
 * changes. The first site also writes the entry that selects them. It does so before a second site
 * exists, because it may be offline by then.
 */
import {
  isGone,
  type LiveObject,
  ownerLabel,
  ownerNameOf,
  selectsGenerated,
  summarizeDesired,
} from "../../../sinks/kubernetes/objects.ts";
import {
  deletesFor,
  existingWorkloads,
  findObstacle,
  type Obstacle,
  successorOf,
  writesFor,
} from "../../../sinks/kubernetes/workloads/changes.ts";
import type { Step } from "../../../sinks/kubernetes/steps.ts";
import { namespaceOf, type Resource } from "../../../model/resource.ts";
import { type Problem, terminating } from "../../../sinks/kubernetes/findings.ts";
import {
  type Generated,
  PORTS_KEY,
  WorkloadGenerator,
} from "../../../sinks/kubernetes/workloads/generate.ts";
import { LabelUsers } from "../../../sinks/kubernetes/workloads/label_users.ts";
import { isOutOfService, SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { keyOf } from "../../../model/blocks.ts";
import { definitionOf, sharedIdOf } from "./definition.ts";
import { awaitsOtherSites, differentDefinition, notMerged, notShareable } from "./findings.ts";
import { SELECTOR_KEY } from "../../../sinks/kubernetes/spec_summary.ts";
import { belongsTo, compareAge, workloadsFor, workloadsOf } from "./members.ts";
import { decodeEntry } from "../../../wire/decode_entry.ts";
import { editEntry, fitEndpoints, fitOptionsOf } from "../../../snapshot/endpoints.ts";
import { isMapping } from "../../../base/is_mapping.ts";
import { isWithdrawn } from "../../../sinks/kubernetes/index_keys.ts";
import type { SharingInput } from "../../../sinks/kubernetes/site_planner.ts";

export interface EntryDecision {
  /** The changes of the site's WorkloadEntries. */
  readonly steps: readonly Step[];
  /** The entry to write in place of the one that was sent. */
  readonly withSelector?: Resource;
  /** The other site's entry that makes this one unnecessary. */
  readonly joined?: LiveObject;
  /** Set if the site's endpoints go as if it had removed the entry, which the guard reviews. */
  readonly isLeaving?: boolean;
  /** Set if the site keeps the definition that it has. */
  readonly refusal?: Problem;
  /** The other site's entry from which a refused one differs. */
  readonly lostTo?: LiveObject;
  /** Set if the refusal ends when enough other sites have made the same change. */
  readonly awaitsOthers?: boolean;
  /** An error means that some of its endpoints are not served. */
  readonly problem?: Problem | undefined;
}

/** The state of one of the site's entries in the cluster. */
interface Served {
  readonly name: string;
  readonly workloads: readonly LiveObject[];
  /** The site's own entry of that name. */
  readonly own: LiveObject | undefined;
  /** The entry whose selector the site serves: its own, or another's. */
  readonly current: LiveObject | undefined;
}

export class SiteEntries {
  readonly #input: SharingInput;
  readonly #generator: WorkloadGenerator;
  readonly #label: string;
  readonly #users: LabelUsers;
  readonly #workloads: ReadonlyMap<string, readonly LiveObject[]>;

  constructor(input: SharingInput, generator: WorkloadGenerator) {
    this.#input = input;
    this.#generator = generator;
    this.#label = ownerLabel(input.owner);
    this.#users = new LabelUsers(input.objects, input.desired, input.clusterDomain);
    this.#workloads = existingWorkloads(input);
  }

  decide(name: string): EntryDecision {
    const { desired, refused, isWatched } = this.#input;
    if (!isWatched({ kind: SERVICE_ENTRY, namespace: namespaceOf(name) })) return { steps: [] };
    const served = this.#served(name);
    const refusal = refused?.get(keyOf({ kind: SERVICE_ENTRY, name }));
    if (refusal) {
      return { steps: this.#keep(served, refusal.resource, refusal.hasRefusedEndpoints) };
    }
    const wanted = desired.get(SERVICE_ENTRY)!.get(name);
    if (wanted !== undefined) return this.#serve(served, wanted);
    return {
      steps: this.#keep(served, served.current && successorOf(served.current, this.#input)),
    };
  }

  #served(name: string): Served {
    const { objects, memberships } = this.#input;
    const found = objects.get(SERVICE_ENTRY, name);
    const own = found?.owner === this.#label && !isGone(found) ? found : undefined;
    const current = own && selectsGenerated(own) ? own : memberships?.get(name)?.entry;
    return { name, own, current, workloads: this.#workloads.get(name) ?? [] };
  }

  #serve(served: Served, wanted: Resource): EntryDecision {
    const { own, current, workloads } = served;
    const definition = definitionOf(wanted);
    const isEmptied = !summarizeDesired(wanted).hasEndpoints && !isOutOfService(wanted);
    if (definition && isEmptied && (current ? workloads.length > 0 : own?.hasEndpoints)) {
      return { steps: [], isLeaving: this.#isShared(current) };
    }
    const neighbours = this.#entriesWithHostsOf(wanted);
    const equal = neighbours.filter((one) => definition && sharedIdOf(one) === definition.id);
    const isOwner = equal.some(({ owner }) => owner === this.#label);
    const joinable = isOwner ? [] : equal.filter((one) => this.#mayJoin(one, wanted));
    const joined = joinable.find((one) => one === current) ?? joinable[0];
    // The site's own entry must go before it can join another.
    if (own && joined) return { steps: [], joined, isLeaving: true };
    const refused = joined ? undefined : this.#findRefusal(served, wanted, neighbours);
    const isTaken = !isOwner && !joined && !own && !current && equal.length > 0;
    if (definition === undefined || isTaken) {
      return { steps: this.#keep(served, wanted), ...refused };
    }
    const namespace = namespaceOf((joined ?? (refused && current) ?? wanted).name);
    const generated = this.#generate(served, wanted, definition.id, namespace)!;
    const { steps, obstacle } = this.#change(served, wanted, generated, namespace);
    if (refused) return { steps, ...refused };
    if (joined) return { steps, joined, problem: obstacle && notMerged(served.name, obstacle) };
    return this.#decideShape(served, generated, steps, obstacle);
  }

  /** An entry that only its owner serves is inline while its WorkloadEntries cannot be kept right. */
  #decideShape(
    { name, current }: Served,
    { entry }: Generated,
    steps: readonly Step[],
    obstacle: Obstacle | undefined,
  ): EntryDecision {
    if (this.#isShared(current)) {
      return { steps, withSelector: entry, problem: obstacle && notMerged(name, obstacle) };
    }
    if (obstacle) return { steps, problem: notShareable(name, obstacle) };
    const isNewSelector = !current ||
      sharedIdOf(current) !== summarizeDesired(entry).selector![SELECTOR_KEY];
    const isPending = isNewSelector && steps.some(({ verb }) => verb === "create");
    return isPending ? { steps } : { steps, withSelector: entry };
  }

  /**
   * Returns the steps to the wanted WorkloadEntries. While the entry has another definition, the
   * site serves both: the new ones show its agreement, and let the entry change without a gap.
   */
  #change(
    served: Served,
    wanted: Resource,
    generated: Generated,
    namespace: string,
  ): { readonly steps: Step[]; readonly obstacle: Obstacle | undefined } {
    const { current, workloads } = served;
    const unsafe = findObstacle(namespace, generated, this.#users, this.#input);
    const stale = workloads.filter(({ name }) => !generated.workloads.has(name));
    if (unsafe) {
      const mustGo = unsafe.isMisdirected || current === undefined;
      return {
        steps: mustGo ? deletesFor(workloads) : this.#keep(served, wanted, true),
        obstacle: unsafe,
      };
    }
    const writes = writesFor(generated, this.#input);
    const isInForce = current !== undefined && sharedIdOf(current) === definitionOf(wanted)!.id;
    const rest = isInForce
      ? deletesAfter(writes, stale, workloads)
      : this.#keep({ ...served, workloads: stale }, wanted);
    const steps = [...writes, ...rest];
    const stuck = stale.find((one) => one.isTerminating);
    const failure = steps.values().map(this.#input.problemOf).find(Boolean);
    return { steps, obstacle: stuck ? terminating(stuck) : failure };
  }

  /** Gives the definition in force the endpoints of `newest` that fit it, and deletes all others. */
  #keep(served: Served, newest: Resource | undefined, hasRefusedEndpoints = false): Step[] {
    const { current, workloads } = served;
    const { selected = [], unused = [] } = Object.groupBy(
      workloads,
      (one) => current && belongsTo(one, current) ? "selected" : "unused",
    );
    const decoded = newest && decodeEntry(newest);
    if (!current || !newest || !decoded) return deletesFor(unused);
    const spec = JSON.parse(current.spec);
    const ports = configuredPorts(selected) ?? spec.ports;
    const endpoints = selected.map((one) => JSON.parse(one.spec));
    const delivered = { ports, endpoints, resolution: spec.resolution };
    const { choices: [best], kept } = fitEndpoints(
      delivered,
      decoded.entry,
      fitOptionsOf(newest, false),
    );
    if (best === undefined) return deletesFor(unused);
    const namespace = namespaceOf(current.name);
    const fitted = best === kept || hasRefusedEndpoints
      ? undefined
      : editEntry(newest, decoded, { ports, endpoints: best });
    const generated = fitted &&
      this.#generate(served, fitted, current.selector![SELECTOR_KEY]!, namespace);
    if (!generated || findObstacle(namespace, generated, this.#users, this.#input)) {
      const mayDelete = kept.length > 0 || best.length === 0;
      const gone = selected.filter((_, at) => mayDelete && !kept.includes(endpoints[at]));
      return deletesFor([...unused, ...gone]);
    }
    const stale = workloads.filter(({ name }) => !generated.workloads.has(name));
    const writes = writesFor(generated, this.#input);
    return [...writes, ...deletesAfter(writes, stale, workloads)];
  }

  #generate(
    served: Served,
    inline: Resource,
    id: string,
    namespace: string,
  ): Generated | undefined {
    const hosts = [...summarizeDesired(inline).hosts, ...served.current?.hosts ?? []];
    return this.#generator.generate(inline, {
      name: served.name,
      id,
      livePorts: undefined,
      usedLabels: this.#users.usedFor(hosts),
      site: { owner: this.#input.owner, namespace },
    });
  }

  /** Finds the entry that the wanted one would replace, or compete with, under another definition. */
  #findRefusal(
    { own, current }: Served,
    wanted: Resource,
    neighbours: readonly LiveObject[],
  ): Pick<EntryDecision, "refusal" | "lostTo" | "awaitsOthers"> | undefined {
    const { objects, desired } = this.#input;
    const id = definitionOf(wanted)?.id;
    const isRenamed = ({ owner, name }: LiveObject) =>
      owner === this.#label && desired.get(SERVICE_ENTRY)!.get(name) === undefined;
    const replaced = own ?? neighbours.find(isRenamed);
    if (replaced === undefined) {
      const other = current?.name === wanted.name
        ? current
        : neighbours.find((one) => one.owner !== this.#label && this.#mayJoin(one, wanted));
      return other && { refusal: differentDefinition(wanted.name, other), lostTo: other };
    }
    if (sharedIdOf(replaced) === id) return undefined;
    const sitesOf = (workloads: readonly LiveObject[]) =>
      new Set(workloads.filter((one) => !isWithdrawn(one)).map(({ owner }) => owner)).add(
        this.#label,
      );
    const serving = sitesOf(workloadsOf(objects, replaced));
    const proposed = id ? workloadsFor(objects, namespaceOf(replaced.name), id) : [];
    const agreeing = sitesOf(proposed).intersection(serving);
    if (2 * agreeing.size > serving.size) return undefined;
    const refusal = awaitsOtherSites(wanted.name, agreeing.size, serving.size);
    return { refusal, awaitsOthers: true };
  }

  /** The oldest comes first. */
  #entriesWithHostsOf(wanted: Resource): LiveObject[] {
    return summarizeDesired(wanted).hosts
      .flatMap((host) => [...this.#input.objects.find(host)])
      .filter(sharedIdOf)
      .sort(compareAge);
  }

  /** An owner that is kept out of this site's namespace yields the host instead. */
  #mayJoin(entry: LiveObject, wanted: Resource): boolean {
    const { mayJoin, mayWrite } = this.#input;
    return mayJoin(entry) && mayWrite?.(ownerNameOf(entry)!, namespaceOf(wanted.name)) !== false;
  }

  #isShared(entry: LiveObject | undefined): boolean {
    if (entry === undefined) return false;
    const isOthers = ({ owner }: LiveObject) => owner !== this.#label;
    return isOthers(entry) || workloadsOf(this.#input.objects, entry).some(isOthers);
  }
}

/** A site's last endpoints stay until a replacement exists, because its write may fail. */
function deletesAfter(
  writes: readonly Step[],
  stale: readonly LiveObject[],
  all: readonly LiveObject[],
): Step[] {
  return writes.length > 0 && stale.length === all.length ? [] : deletesFor(stale);
}

/** Returns undefined if the annotation is missing or someone has damaged it. */
function configuredPorts([workload]: readonly LiveObject[]): unknown[] | undefined {
  try {
    const ports = JSON.parse(workload?.annotations[PORTS_KEY] ?? "");
    return Array.isArray(ports) && ports.every(isMapping) ? ports : undefined;
  } catch {
    return undefined;
  }
}
