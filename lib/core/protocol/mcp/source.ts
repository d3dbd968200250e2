/**
 * The source side of MCP v1alpha1, for both ResourceSource (the sink dials) and ResourceSink (the
 * source dials). The messages have the same roles in both.
 *
 * See https://github.com/istio/api/tree/release-1.5/mcp.
 */
import { isTrigger } from "../../../base/model/kind.ts";
import type { RequestResources } from "../../../base/wire/messages.ts";
import { Machine } from "../machine.ts";
import type { Event, Received } from "../stream.ts";
import type { PeerTraits, Subscription } from "../subscription.ts";
import type { MachineOptions, Subscriptions } from "../subscriptions.ts";

/** An MCP sink applies a push completely or not at all. */
export const SINK_TRAITS: PeerTraits = { partial: false };

export interface McpSourceOptions extends MachineOptions {
  /** Whether the source dialled the sink, so trigger requests are ignored. Default: false. */
  readonly dialOut?: boolean;
}

/** The source-side state machine of one MCP stream. The sink's node id is optional. */
export class McpSourceMachine extends Machine<RequestResources> {
  readonly #dialOut: boolean;

  constructor(options: McpSourceOptions) {
    super(options, SINK_TRAITS);
    this.#dialOut = options.dialOut ?? false;
  }

  override receive(request: RequestResources): Received {
    if (this.#dialOut && isTrigger(request.collection)) return { ok: true, events: [] };
    return this.subscriptions.receiveVerdicts(request.collection, request.errorDetail) ??
      handleMcpRequest(request, this.subscriptions);
  }
}

/** Handles a request of any MCP variant. */
export function handleMcpRequest(
  request: RequestResources,
  subscriptions: Subscriptions,
): Received {
  const found = subscriptions.getOrCreate(request.collection);
  if (!found.ok) return found;
  const { subscription, created } = found;
  if (created) subscription.subscribed.addLegacyWildcard();
  subscription.incremental = request.incremental;
  const events = handleNonce(request, subscription, created);
  subscriptions.wake(subscription);
  return { ok: true, events };
}

function handleNonce(
  request: RequestResources,
  subscription: Subscription,
  created: boolean,
): Event[] {
  const { responseNonce: nonce, collection: type } = request;
  const events: Event[] = [];
  // A nonce received before the first push of a collection comes from an earlier stream.
  if (nonce === "" || subscription.lastNonce === undefined) {
    subscription.reopen();
    if (created || nonce === "") events.push({ kind: "opened", type });
  } else if (nonce !== subscription.pendingNonce) {
    return [{ kind: "stale", type, nonce }];
  } else {
    events.push(subscription.settle(request.errorDetail));
  }
  subscription.setInitialVersions(request.initialResourceVersions);
  return events;
}
