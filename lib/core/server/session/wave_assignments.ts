/**
 * Keeps separate assignments for each wave. Waves can be at different snapshots, so each has its
 * own client views, which follow that wave's snapshots in order.
 */
import type { Publication } from "../../snapshot/cache.ts";
import type { ClientViews } from "../../view/client_views.ts";
import type { PeerFacts } from "../../../base/model/peer_rules.ts";
import { keyOf, type Select, SnapshotViews } from "../../view/select.ts";
import { type Assignment, Assignments } from "./assignments.ts";
import { contentHash } from "../../../base/wire/hash.ts";

/**
 * Provides each wave's publication. A rollout can give each wave a different one, while a snapshot
 * cache gives them all the same.
 */
export interface Targets {
  /** Returns the publication for a wave, or undefined before the first publication. */
  of(wave: number): Publication | undefined;
  /** Calls `changed` whenever a wave's publication may have changed, until disposed. */
  subscribe(changed: () => void): Disposable;
}

/** The inputs of a client view, as plain data. It is stored in `views.state`. */
export interface UsedView {
  /** Equal for clients that share the view. */
  readonly key: string;
  readonly wave: number;
  readonly assignment: Assignment;
  readonly endpointsOnly: boolean;
}

/** The assignments of every wave that has had a peer. The configuration bounds their number. */
export class WaveAssignments {
  readonly #targets: Targets;
  readonly #views: ClientViews | undefined;
  readonly #onUsed: ((view: UsedView) => void) | undefined;
  readonly #selected = new SnapshotViews();
  /** Keyed by wave. The key `-wave` holds its publication's variant. */
  readonly #byWave = new Map<number, Assignments>();
  #rulesVersion = 0;

  constructor(targets: Targets, views: ClientViews | undefined, onUsed?: (view: UsedView) => void) {
    this.#onUsed = onUsed;
    this.#targets = targets;
    this.#views = views;
  }

  /**
   * Changes whenever an assignment may have changed. It covers all waves, because a wave that was
   * removed gets no more publications, and so never learns of the rules that removed it.
   */
  get rulesVersion(): number {
    return this.#rulesVersion;
  }

  /** Returns the assignments of a wave, optionally for its publication's variant. */
  of(wave: number, isVariant = false): Assignments {
    const key = isVariant ? -wave : wave;
    let assignments = this.#byWave.get(key);
    if (assignments === undefined) {
      const views = key === 1 ? this.#views : this.#views?.fork();
      this.#byWave.set(key, assignments = new Assignments(views, this.#selected));
      this.update();
    }
    return assignments;
  }

  /** Applies the rules to a peer. The peer is in `wave` unless its rule sets another. */
  assign(peer: PeerFacts, wave = 1): Assignment {
    const assignment = this.of(wave).assign(peer);
    // All waves have the same rules, but their resources may refer to different revisions.
    return (assignment.wave ?? wave) === wave ? assignment : this.of(assignment.wave!).assign(peer);
  }

  /** Reports that a stream needs the view of an assignment. */
  reportUse(wave: number, { kind, select, place }: Assignment, endpointsOnly: boolean): void {
    if (kind === "istio" || this.#onUsed === undefined) return;
    const assignment = { kind, select: selectionOnly(select), ...(place && { place }) };
    const key = contentHash([
      `${wave} ${kind}`,
      keyOf(select),
      this.of(wave).scopeOf(assignment)?.key ?? "",
    ]);
    this.#onUsed({ key, wave, assignment, endpointsOnly });
  }

  /** Drops all views but those that `request` asks for. */
  keepOnly(request: () => void): void {
    for (const assignments of this.#byWave.values()) assignments.forgetRequests();
    request();
    for (const assignments of this.#byWave.values()) assignments.dropUnrequested();
  }

  /** Updates every wave to its current publication. */
  update(): void {
    for (const [key, assignments] of this.#byWave) {
      const whole = this.#targets.of(Math.abs(key));
      const publication = key < 0 ? whole?.variant ?? whole : whole;
      if (publication === undefined || publication === assignments.publication) continue;
      const { rules } = assignments;
      assignments.update(publication);
      if (assignments.rules !== rules) this.#rulesVersion++;
    }
  }

  /** Calls {@link Assignments.refresh} for every wave. */
  refresh(): void {
    for (const assignments of this.#byWave.values()) assignments.refresh();
  }
}

/** A selection may be a whole rule of `peers`, and its rights a whole rule of `allow`. */
function selectionOnly({ namespaces, labels, revision, rights }: Select): Select {
  const scope = rights && {
    ...(rights.namespaces && { namespaces: rights.namespaces }),
    ...(rights.kinds && { kinds: rights.kinds }),
  };
  return {
    namespaces,
    labels,
    ...(revision !== undefined && { revision }),
    ...(scope && { rights: scope }),
  };
}
