/** Runs a sink that writes its whole view under one owner name, as a member of its wave. */
import { listAll } from "../../base/text.ts";
import type { KubernetesSinkSettings } from "../../model/settings.ts";
import type { SinkContext } from "../../plugin/sink.ts";
import type { Collections } from "../../publish/source_states.ts";
import type { DesiredState } from "../../server/session/membership.ts";
import { ruleFor, sinkFacts } from "../../model/peer_rules.ts";
import { hasStatus } from "./api/errors.ts";
import type { Cluster } from "./cluster.ts";
import { describeClusterHold } from "./deletion_guard.ts";
import { describeProblems, RULES } from "./findings.ts";
import { ownerLabel } from "./objects.ts";
import { Reconciler } from "./reconciler.ts";
import { Removals } from "./removals.ts";
import type { Outcome } from "./steps.ts";

interface State {
  readonly collections: Collections;
  readonly delivered: DesiredState;
}

/** The state that outlives an outage, so that a confirmed deletion needs no second confirmation. */
interface Memory {
  readonly server: string;
  readonly removals: Removals;
  /** Whether no sink had written with this store when this one started. */
  readonly isNewStore: boolean;
}

const memories = new WeakMap<SinkContext, Memory>();

/** Runs until it rejects: on an outage, or with the reason of the cluster's signal. */
export async function runSingleOwner(
  { name, kubernetes }: KubernetesSinkSettings,
  context: SinkContext,
  cluster: Cluster,
): Promise<void> {
  const { signal, clock, resources: { client } } = cluster;
  const { server } = client.access;
  const { owner = context.instance } = kubernetes;
  const { namespaces, settings } = context;
  if (memories.get(context)?.server !== server) {
    const removals = new Removals(`${name} ${owner}`);
    memories.set(context, { server, removals, isNewStore: namespaces.known === undefined });
  }
  const { removals, isNewStore } = memories.get(context)!;
  await cluster.monitor(() =>
    client.call<void>({ path: "/version", urgent: true }, signal).catch((error) => {
      if (!hasStatus(error, 403, 404)) throw error;
    })
  );
  context.connected(server);
  const answers = new Answers(
    context,
    name,
    (id) => removals.guard.confirm(id) && reconciler.wake(),
  );
  const reconciler: Reconciler<State> = new Reconciler<State>({
    ...{ cluster, owner, namespaces, settings },
    log: context.log.with({ sink: name }),
    review: (plan, { collections, delivered: { view } }) =>
      removals.review({
        plan,
        desired: collections,
        filter: JSON.stringify(ruleFor(view.settings.peers, sinkFacts(name)) ?? null),
        incomplete: context.incomplete(),
        owned: cluster.objects.ownedBy(ownerLabel(owner)),
        limit: settings().push.guard,
        isUnproven: isNewStore,
        now: clock.now(),
      }),
    onOutcome: ({ delivered }, outcome) => answers.report(delivered, outcome),
  });
  const follow = async () => {
    while (true) {
      const delivered = await context.next(signal);
      reconciler.set({ delivered, collections: delivered.view.collections });
    }
  };
  await Promise.all([reconciler.run(signal), follow()]);
}

/** Turns outcomes into ACKs, NACKs and status. */
class Answers {
  readonly #context: SinkContext;
  readonly #name: string;
  readonly #confirm: (id: string) => unknown;
  #last: { readonly state: DesiredState; readonly rejection: string } | undefined;

  constructor(context: SinkContext, name: string, confirm: (id: string) => unknown) {
    this.#context = context;
    this.#name = name;
    this.#confirm = confirm;
  }

  report(state: DesiredState, { problems, hold, pending }: Outcome): void {
    const context = this.#context;
    const held = hold &&
      { ...hold, message: `sink ${this.#name} ${describeClusterHold(hold)}` };
    const holds = held ? [{ ...held, confirm: () => void this.#confirm(held.id) }] : [];
    context.problems({ findings: problems, holds });
    const errorsOf = ({ id }: { readonly id: string }) =>
      describeProblems(
        problems.filter(({ rule, severity }) => rule === id && severity === "error"),
      );
    const rejected = errorsOf(RULES.rejected);
    // A deletion that waits for a rejected object must not pass to the next wave either.
    const deferred = problems.filter(({ rule }) => rule === RULES.removalDeferred.id);
    const rejection = rejected &&
      [rejected, describeProblems(deferred)].filter(Boolean).join(" | ");
    const obstacle = held?.message || errorsOf(RULES.blocked) ||
      (pending.size > 0 ? `retrying changes to ${listAll([...pending])} objects` : undefined);
    const terminating = problems.filter(({ rule }) => rule === RULES.terminating.id);
    // These do not stop the wave, but the cluster differs from the state.
    const difference = rejection
      ? ""
      : errorsOf(RULES.nameConflict) || errorsOf(RULES.invalidMetadata) ||
        describeProblems([...deferred, ...terminating]);
    context.waitingFor(obstacle ?? (difference || undefined));
    const isNews = rejection !== (this.#last?.rejection ?? "");
    // Any answer but a new rejection would let the wave pass.
    if (obstacle !== undefined && !(isNews && rejection !== "")) return;
    if (!isNews && state === this.#last?.state) return;
    this.#last = { state, rejection };
    if (rejection === "") context.ack(state);
    else context.nack(state, rejection, { partial: true });
  }
}
