/**
 * Remembers each service as it was last read, and finds those that disagree with a catalog-wide
 * answer. Two such answers are never compared with each other, because a service may have been read
 * in a state that neither shows. A needless read is harmless, so the answers may be old.
 */
import { type Check, fold, type Registration, stampOf } from "./queries.ts";

export type Failing = "warning" | "critical";

/** One instance. `warning` and `critical` are the {@link marksOf} its checks in that state. */
interface Version extends Readonly<Record<Failing, string>> {
  /** The folded name. */
  readonly node: string;
  /** The key of its own checks. */
  readonly place: string;
  readonly index: number;
  readonly nodeIndex: number;
}

/** Services are identified by their folded names. */
export class Versions {
  readonly #services = new Map<string, readonly Version[]>();

  set(id: string, registrations: readonly Registration[]): void {
    this.#services.set(id, registrations.map(toVersion));
  }

  delete(id: string): void {
    this.#services.delete(id);
  }

  /** Returns the services with an added, edited or removed instance. */
  differFromStamps(stamps: ReadonlyMap<string, string>): string[] {
    return this.#find((versions, id) =>
      stampOf(versions.map(({ index }) => index)) !== (stamps.get(id) ?? stampOf([]))
    );
  }

  /** Returns the services with an instance on a node that has changed. */
  differFromNodes(indexes: ReadonlyMap<string, number>): string[] {
    return this.#find((versions) =>
      versions.some((one) => indexes.get(one.node) !== one.nodeIndex)
    );
  }

  /** Returns the services with a check that has entered or left `status`, given all that have it. */
  differFromChecks(status: Failing, checks: readonly Check[]): string[] {
    const places = Map.groupBy(checks, ({ node, instance }) => placeOf(node, instance));
    return this.#find((versions) =>
      versions.some((version) => {
        const [ofNode, own] = [places.get(version.node), places.get(version.place)];
        return version[status] !== (ofNode || own ? marksOf([...ofNode ?? [], ...own ?? []]) : "");
      })
    );
  }

  #find(differs: (versions: readonly Version[], id: string) => boolean): string[] {
    const found: string[] = [];
    this.#services.forEach((versions, id) => differs(versions, id) && found.push(id));
    return found;
  }
}

function toVersion({ id, node, index, nodeIndex, checks }: Registration): Version {
  const marks = (wanted: Failing) => marksOf(checks.filter(({ status }) => status === wanted));
  return {
    node: fold(node),
    place: placeOf(node, id),
    index,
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
