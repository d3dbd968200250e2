/** Predicts what a sink would be sent, for a tunnel that must open without a stream. */
import { ruleFor, sinkFacts } from "../../../base/model/peer_rules.ts";
import type { PeerRule, Settings } from "../../../base/model/settings.ts";
import type { SinkContext } from "../../../core/plugin/sink.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { SlicedMarker } from "./sliced_marker.ts";
import type { SinkTarget } from "../../../core/dialout/link.ts";
import { PulledObjectFilter } from "../../../core/dialout/pulled_objects.ts";
import type { MarkedView } from "../../../core/dialout/tunnel_hooks.ts";

/**
 * The objects that a sink is expected to get. The receiver may connect to all of them, so they are
 * never more than a stream would send.
 */
export class ExpectedView {
  readonly #target: SinkTarget;
  readonly #context: SinkContext;
  readonly #marker: SlicedMarker;
  #last: { readonly view: Snapshot; readonly own: Snapshot } | undefined;

  constructor(target: SinkTarget, context: SinkContext, marker: SlicedMarker) {
    this.#target = target;
    this.#context = context;
    this.#marker = marker;
  }

  /** Undefined during warm-up, while a large view is marked, and if the view depends on the receiver's node. */
  get(): MarkedView | undefined {
    const { peers, pull } = this.#context.settings();
    if (dependsOnNode(peers, this.#target.name)) return undefined;
    const view = this.#context.streams.sessions.assignSink(this.#target, () => false).state?.view;
    if (view === undefined) return undefined;
    if (view !== this.#last?.view) {
      // Any of these may lead to the receiver itself.
      const pulls = pull.filter(({ kind }) => !kind).map(({ url }) => url);
      const own = new PulledObjectFilter().apply(view, pulls);
      this.#last = { view, own };
    }
    return this.#marker.apply(this.#last.own);
  }
}

/** Whether every receiver of a sink gets the same view. None gets the objects that were pulled from it. */
export function isViewCommon(
  { peers, pull }: Pick<Settings, "peers" | "pull">,
  sink: string,
): boolean {
  return !dependsOnNode(peers, sink) && pull.every(({ kind }) => kind);
}

/** Whether the first rule that could match the sink has a condition on its node or certificate. */
function dependsOnNode(rules: readonly PeerRule[], sink: string): boolean {
  const facts = sinkFacts(sink);
  const first = rules.find((rule) => {
    const { id: _id, annotations: _annotations, identity: _identity, ...match } = rule.match;
    return ruleFor([{ ...rule, match }], facts) !== undefined;
  });
  return first !== ruleFor(rules, facts);
}
