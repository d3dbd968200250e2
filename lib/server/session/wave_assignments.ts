/**
 * Assignments wave by wave: each wave may be at another snapshot, so each has client views of its own, which
 * follow its snapshots in their order.
 *
 * @module
 */
import type { Publication } from "../../snapshot/cache.ts";
import type { ClientViews } from "../../view/client_views.ts";
import type { PeerFacts } from "../../view/peer_rules.ts";
import { Views } from "../../view/select.ts";
import { type Assignment, Assignments } from "./assignments.ts";

/** Where the state that peers are to get comes from: a rollout, or a hub, which gives all waves the same. */
export interface Targets {
  /** What the peers of a wave are to get; undefined before the first publication. */
  of(wave: number): Publication | undefined;
  /** Calls `changed` whenever that may be another, until disposed. */
  subscribe(changed: () => void): Disposable;
}

/** The assignments of every wave that had a peer; the configuration bounds their number. */
export class WaveAssignments {
  readonly #targets: Targets;
  readonly #views: ClientViews | undefined;
  readonly #selected = new Views();
  /** Those of the spared under the negative number. */
  readonly #byWave = new Map<number, Assignments>();

  constructor(targets: Targets, views: ClientViews | undefined) {
    this.#targets = targets;
    this.#views = views;
  }

  /** Those of one wave; `spared`: of its peers that get nothing that is parked. */
  of(wave: number, spared = false): Assignments {
    const key = spared ? -wave : wave;
    let assignments = this.#byWave.get(key);
    if (assignments === undefined) {
      const views = key === 1 ? this.#views : this.#views?.another();
      this.#byWave.set(key, assignments = new Assignments(views, this.#selected));
      this.follow();
    }
    return assignments;
  }

  /** What the rules say of a peer, which is in `wave` unless they name another. */
  assign(peer: PeerFacts, wave = 1): Assignment {
    const assignment = this.of(wave).assign(peer);
    // The rules are the same in every wave; which revisions objects name is not.
    return (assignment.wave ?? wave) === wave ? assignment : this.of(assignment.wave!).assign(peer);
  }

  /** Takes what the targets give now. */
  follow(): void {
    for (const [key, assignments] of this.#byWave) {
      const whole = this.#targets.of(Math.abs(key));
      const publication = key < 0 ? whole?.sound ?? whole : whole;
      if (publication && publication !== assignments.publication) assignments.take(publication);
    }
  }

  /** As {@link Assignments.refresh}, of every wave. */
  refresh(): void {
    for (const assignments of this.#byWave.values()) assignments.refresh();
  }
}
