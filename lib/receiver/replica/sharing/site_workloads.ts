/** Plans the generated WorkloadEntries of one site's entry. Does no I/O. */
import { isMapping } from "../../../base/is_mapping.ts";
import { keyOf } from "../../../model/blocks.ts";
import { namespaceOf, type Resource } from "../../../model/resource.ts";
import { terminating } from "../../../sinks/kubernetes/findings.ts";
import { type LiveObject, summarizeDesired } from "../../../sinks/kubernetes/objects.ts";
import { SELECTOR_KEY } from "../../../sinks/kubernetes/spec_summary.ts";
import type { Step } from "../../../sinks/kubernetes/steps.ts";
import {
  deletesFor,
  findObstacle,
  type Obstacle,
  type ShapeInput,
  writesFor,
} from "../../../sinks/kubernetes/workloads/changes.ts";
import {
  type Generated,
  PORTS_KEY,
  type WorkloadGenerator,
} from "../../../sinks/kubernetes/workloads/generate.ts";
import { LabelUsers } from "../../../sinks/kubernetes/workloads/label_users.ts";
import { editEntry, fitEndpoints, fitOptionsOf } from "../../../snapshot/endpoints.ts";
import { decodeEntry } from "../../../wire/decode_entry.ts";
import { definitionOf, sharedIdOf } from "./definition.ts";
import { belongsTo } from "./members.ts";

/** The state of one of the site's entries in the cluster. */
export interface Served {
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
  readonly steps: readonly Step[];
  readonly obstacle: Obstacle | undefined;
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
   * Returns the steps to the wanted WorkloadEntries. While the entry has another definition or
   * namespace, the site serves both: the new ones show its agreement, and let the entry change
   * without a gap. `offered` is a further form of the entry whose WorkloadEntries are kept in the
   * same way.
   */
  change(served: Served, wanted: Resource, namespace: string, offered?: Resource): WorkloadChange {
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
      const steps = mustGo ? deletesFor(workloads) : this.keep(served, wanted, true);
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

  /** Gives the definition in force the endpoints of `newest` that fit it, and deletes all others. */
  keep(served: Served, newest: Resource | undefined, hasRefusedEndpoints = false): Step[] {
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
    const delivered = { hosts: spec.hosts, ports, endpoints, resolution: spec.resolution };
    const { choices: [best], kept } = fitEndpoints(
      delivered,
      decoded.entry,
      fitOptionsOf(newest, false),
    );
    if (best === undefined) return deletesFor(unused);
    const namespace = namespaceOf(current.name);
    const isFrozen = this.#input.frozen?.has(keyOf({ kind: current.kind, name: served.name }));
    const fitted = best === kept || isFrozen || hasRefusedEndpoints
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
