/** The guard of each route, in memory, behind one interface. */
import { assert } from "@std/assert";
import { Buffer } from "node:buffer";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import { LocalConfigState } from "../../../lib/core/publish/local_config_state.ts";
import { GuardedSet } from "../../../lib/core/publish/source_states.ts";
import { DeletionGuard } from "../../../lib/kubernetes/sink/guard/deletion_guard.ts";
import { ObjectIndex } from "../../../lib/kubernetes/sink/live/object_index.ts";
import {
  DURING_HOLD_KEY,
  manifestOf,
  summarizeLive,
} from "../../../lib/kubernetes/sink/live/objects.ts";
import { Planner } from "../../../lib/kubernetes/sink/plan/planner.ts";
import { Removals } from "../../../lib/kubernetes/sink/guard/removals.ts";
import { Retries } from "../../../lib/kubernetes/sink/write/retries.ts";
import { firstPhase } from "../../../lib/kubernetes/sink/order/phases.ts";
import { Steps } from "../../../lib/kubernetes/sink/write/steps.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { type Objects, snapshotOf } from "../view/istio_objects.ts";
import { sitePlanner } from "../../../lib/kubernetes/replica/sharing/site_plan.ts";

export interface Route {
  /** Returns the ID of the hold, if there is one. */
  offer(objects: Objects): string | undefined;
  confirm(id: string): void;
  /** Forgets all that is not stored. */
  restart(): void;
  served(): Objects;
}

const HOOKS = { held() {}, released() {} };
const LIMIT = { limit: SETTINGS.push.guard, now: 0 };

function objectsOf(specsOf): Objects {
  const kinds = ["ServiceEntry", "WorkloadEntry"];
  return Object.fromEntries(kinds.map((kind) => [kind, Object.fromEntries(specsOf(kind))]));
}

function render(collections): Objects {
  return objectsOf((kind) =>
    Array.from(collections.get(kind), (one) => [one.name, renderResource(one).spec])
  );
}

/** Each ServiceEntry counts as an item of `services`, which generates the rules of its name. */
class Edge implements Route {
  #state = new LocalConfigState(() => 0, HOOKS);

  offer(objects) {
    const { collections } = snapshotOf(objects);
    const parts = [...collections, ["Service", collections.get("ServiceEntry")]];
    const changes = parts.map(([kind, [...all]]) => ({
      kind,
      names: all.map(({ name }) => name),
      versions: all.map(({ version }) => version),
      lengths: all.map(({ bytes }) => bytes.length),
      bytes: Buffer.concat(all.map(({ bytes }) => bytes)),
    }));
    const load = { settings: SETTINGS, changes };
    runToCompletion(this.#state.takeInSlices(load, { changedAt: 0, full: true }));
    this.#state.step();
    return this.#state.held?.id;
  }

  confirm(id) {
    assert(this.#state.confirm(id));
    this.#state.step();
  }

  restart() {
    const { inEffect, held } = this.#state;
    this.#state = new LocalConfigState(() => 0, HOOKS);
    this.#state.adopt(inEffect);
    if (held) this.#state.holdAnyLoss();
  }

  served() {
    return render(this.#state.inEffect.collections);
  }
}

class SingleReceiver implements Route {
  #set = new GuardedSet("edge", () => {});
  #wasHolding = false;

  offer(objects) {
    this.#set.offer(snapshotOf(objects).collections, { ...LIMIT, strict: this.#wasHolding });
    this.#wasHolding = false;
    return this.#set.held?.id;
  }

  confirm(id) {
    assert(this.#set.held?.id === id);
    this.#set.confirm();
  }

  restart() {
    const { served, held } = this.#set;
    this.#wasHolding = held !== undefined;
    this.#set = new GuardedSet("edge", () => {});
    this.#set.offer(served, LIMIT);
  }

  served() {
    return render(this.#set.served);
  }
}

/** Carries out the steps of each plan on a cluster that accepts every write. */
class Replica implements Route {
  guard = new DeletionGuard("edge");
  readonly #objects = new ObjectIndex();
  readonly #progress = {
    retries: new Retries(),
    storedAs: new WeakMap(),
    running: new Map(),
    tested: { has: () => true },
    unchangedBy: new WeakMap(),
  };
  readonly #planner;
  #desired;
  #version = 0;

  constructor({ merges = false } = {}) {
    this.#planner = new Planner({
      owner: "edge",
      cluster: { objects: this.#objects, isWatched: () => true },
      settings: () => SETTINGS,
      sitePlanner: () => merges ? sitePlanner(() => undefined) : undefined,
    }, this.#progress);
  }

  offer(objects) {
    this.#desired = snapshotOf(objects);
    return this.#reconcile();
  }

  confirm(id) {
    assert(this.guard.confirm(id));
    this.#reconcile();
  }

  restart() {
    this.guard = new DeletionGuard("edge");
  }

  served() {
    return objectsOf((kind) =>
      this.#objects.ofKind(kind).map(({ name, spec }) => [name, JSON.parse(spec)])
    );
  }

  review(input, _desired) {
    const hold = this.guard.check({ ...input, passedEarlierGuard: () => false });
    return { hold, removable: input.plan.orphans, problems: [] };
  }

  #reconcile() {
    for (let round = 0; round < 20; round++) {
      const { plan, workloads } = runToCompletion(this.#planner.plan(this.#desired, undefined));
      const review = this.review({ plan, owned: plan.owned, ...LIMIT }, this.#desired);
      const steps = new Steps({
        plan,
        workloads,
        review,
        unwatched: [],
        progress: this.#progress,
        describeHold: () => ({ code: "held", reason: "", remedy: "" }),
        time: 0,
      }).ready();
      if (steps.length === 0) return review.hold?.id;
      for (const step of firstPhase(steps)) this.#carryOut(step);
    }
    throw new Error("the cluster does not settle");
  }

  #carryOut({ kind, live, resource, endpoints, isDuringHold }) {
    if (resource === undefined) return this.#objects.deleted(live);
    const { metadata, spec } = manifestOf(resource, "edge");
    const resourceVersion = `${++this.#version}`;
    const annotations = { ...metadata.annotations, ...(isDuringHold && { [DURING_HOLD_KEY]: "" }) };
    const [namespace, name] = (live ?? resource).name.split("/");
    this.#objects.written(summarizeLive(kind, {
      spec: endpoints ? { ...JSON.parse(live.spec), endpoints } : spec,
      metadata: {
        namespace,
        name,
        labels: metadata.labels,
        annotations: endpoints ? live.annotations : annotations,
        uid: live?.uid ?? resourceVersion,
        resourceVersion,
        managedFields: [{ manager: "pinnace", operation: "Apply" }],
      },
    }));
  }
}

/** Each state comes with a new filter, so the sink cannot rely on its instance's guard. */
class DirectSink extends Replica {
  #removals;

  constructor() {
    super();
    this.restart();
  }

  override restart() {
    this.#removals = new Removals("edge");
    this.guard = this.#removals.guard;
  }

  override review(input, { id, collections }) {
    return this.#removals.review({ ...input, desired: collections, filter: id });
  }
}

export const ROUTES: Readonly<Record<string, () => Route>> = {
  "an edge": () => new Edge(),
  "a single receiver": () => new SingleReceiver(),
  "a replica": () => new Replica(),
  "a merging replica": () => new Replica({ merges: true }),
  "a Kubernetes sink": () => new DirectSink(),
};
