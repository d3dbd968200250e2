/**
 * Finds out which Consul services must be read again. It remembers the modification indexes and
 * failing checks of each service at its last read, and compares them with an answer that covers the
 * whole catalog.
 *
 * Two such answers are never compared with each other, because a service may have been read in a
 * state that neither shows. A needless read is harmless, so the answers may be old.
 */
import { type Check, fold, type Registration, stampOf } from "./queries.ts";

export type Failing = "warning" | "critical";

/** One instance. `warning` and `critical` are the {@link marksOf} its checks in that state. */
interface Version extends Readonly<Record<Failing, string>> {
  /** The folded name. */
  readonly node: string;
  /** The key of its own checks. */
  readonly place: string;
  readonly nodeIndex: number;
}

/** Services are identified by their folded names. */
export class CatalogVersions {
  readonly #services = new Map<string, { stamp: number; instances: readonly Version[] }>();
  /** The services that have a check that is not passing. */
  readonly #failing = new Set<string>();

  set(id: string, registrations: readonly Registration[]): void {
    const instances = registrations.map(toVersion);
    const stamp = registrations.reduce((sum, { index }) => sum + stampOf(index), 0);
    this.#services.set(id, { stamp, instances });
    if (instances.some(({ warning, critical }) => warning || critical)) this.#failing.add(id);
    else this.#failing.delete(id);
  }

  delete(id: string): void {
    this.#services.delete(id);
    this.#failing.delete(id);
  }

  /** Returns the services with an added, edited or removed instance. */
  differFromStamps(stamps: ReadonlyMap<string, number>): string[] {
    const found: string[] = [];
    this.#services.forEach(({ stamp }, id) => stamp !== (stamps.get(id) ?? 0) && found.push(id));
    return found;
  }

  /** Returns the services with an instance on a node that has changed. */
  differFromNodes(indexes: ReadonlyMap<string, number>): string[] {
    return this.#find(this.#services.keys(), (one) => indexes.get(one.node) !== one.nodeIndex);
  }

  /** Returns the services with a check that has entered or left `status`, given all that have it. */
  differFromChecks(status: Failing, checks: readonly Check[]): string[] {
    const places = Map.groupBy(checks, ({ node, instance }) => placeOf(node, instance));
    const candidates = checks.some(({ instance }) => instance === "")
      ? this.#services.keys()
      : new Set([...this.#failing, ...checks.map(({ service }) => fold(service))]);
    return this.#find(candidates, (version) => {
      const ofNode = places.get(version.node);
      const own = places.get(version.place);
      return version[status] !== (ofNode || own ? marksOf([...ofNode ?? [], ...own ?? []]) : "");
    });
  }

  #find(ids: Iterable<string>, differs: (version: Version) => boolean): string[] {
    return [...ids].filter((id) => this.#services.get(id)?.instances.some(differs));
  }
}

function toVersion({ id, node, nodeIndex, checks }: Registration): Version {
  const marks = (wanted: Failing) => marksOf(checks.filter(({ status }) => status === wanted));
  return {
    node: fold(node),
    place: placeOf(node, id),
    nodeIndex,
    warning: marks("warning"),
    critical: marks("critical"),
  };
}

function placeOf(node: string, instance: string): string {
  return fold(instance === "" ? node : `${node}\n${instance}`);
}

/** Ignores the text of an output, but not its arrival, which is the first result of a probe. */
function marksOf(checks: readonly Check[]): string {
  return checks.map(({ id, hasOutput }) => `${id} ${hasOutput}`).sort().join("\n");
}
