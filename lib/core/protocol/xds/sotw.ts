/**
 * The server side of state-of-the-world xDS v3 (`StreamAggregatedResources`).
 *
 * See https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
 */
import type { DiscoveryRequest } from "../../../base/wire/messages.ts";
import { Machine } from "../machine.ts";
import { NodeCheck } from "./node_check.ts";
import type { Event, Received } from "../stream.ts";
import type { Subscription } from "../subscription.ts";
import { dynamicParametersError, type MachineOptions } from "../subscriptions.ts";

/**
 * The state machine of one state-of-the-world ADS stream. The names of a request apply whatever its
 * nonce: a client may drop a name and add it again while a push is in flight, and its reply to that
 * push would show neither. The answer to a stale request waits for that reply.
 */
export class SotwMachine extends Machine<DiscoveryRequest> {
  readonly #node = new NodeCheck();

  constructor(options: MachineOptions) {
    super(options, { partial: true });
  }

  override receive(request: DiscoveryRequest): Received {
    const nodeError = this.#node.check(request.node);
    if (nodeError !== undefined) return nodeError;
    const { typeUrl, resourceNames: names } = request;
    if (request.resourceLocators.length > 0) return dynamicParametersError("resource_names");
    const found = this.subscriptions.getOrCreate(typeUrl);
    if (!found.ok) return found;
    const characters = () => found.subscription.subscribed.read(names).characters;
    const limitError = this.subscriptions.checkNames(typeUrl, names.length, characters);
    if (limitError !== undefined) return limitError;
    return { ok: true, events: this.#handle(request, found.subscription, found.created) };
  }

  #handle(request: DiscoveryRequest, subscription: Subscription, created: boolean): Event[] {
    const { responseNonce: nonce, typeUrl: type } = request;
    const events: Event[] = [];
    // A nonce received before the first push of a type comes from an earlier stream.
    if (nonce === "" || subscription.lastNonce === undefined) {
      subscription.reopen();
      if (created || nonce === "") events.push({ kind: "opened", type });
    } else if (nonce !== subscription.lastNonce) {
      events.push({ kind: "stale", type, nonce });
    } else if (subscription.pendingNonce === nonce) {
      events.push(subscription.settle(request.errorDetail));
    }
    const { grown, shrunk, added } = subscription.subscribed.replace(request.resourceNames);
    if (shrunk) subscription.restrict();
    if (subscription.subscribed.empty) subscription.abandon();
    if (subscription.served.standIn !== undefined) {
      // A client that reports a version has resources from an earlier stream.
      subscription.absent.add(added, created && request.versionInfo !== "");
    }
    // The client needs a response to learn that a newly subscribed resource does not exist.
    if (grown && subscription.served.complete) subscription.forceResponse();
    this.subscriptions.wake(subscription);
    return events;
  }
}
