/**
 * The server side of delta xDS v3 (`DeltaAggregatedResources`).
 *
 * See https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
 */
import type { DeltaDiscoveryRequest } from "../../../base/wire/messages.ts";
import { WILDCARD } from "../requested_names.ts";
import { Machine } from "../machine.ts";
import { NodeCheck } from "./node_check.ts";
import type { Event, Received } from "../stream.ts";
import type { Subscription } from "../subscription.ts";
import { dynamicParametersError, type Failure, type MachineOptions } from "../subscriptions.ts";

/**
 * The state machine of one delta ADS stream. Subscription changes apply regardless of the nonce,
 * which only decides whether the request also ACKs or NACKs the pending push.
 */
export class DeltaMachine extends Machine<DeltaDiscoveryRequest> {
  readonly #node = new NodeCheck();

  constructor(options: MachineOptions) {
    super(options, { partial: true });
  }

  override receive(request: DeltaDiscoveryRequest): Received {
    const nodeError = this.#node.check(request.node);
    if (nodeError !== undefined) return nodeError;
    const report = this.subscriptions.receiveVerdicts(request.typeUrl, request.errorDetail);
    if (report !== undefined) return report;
    if (request.resourceLocatorsSubscribe.length > 0) {
      return dynamicParametersError("resource_names_subscribe");
    }
    const found = this.subscriptions.getOrCreate(request.typeUrl);
    if (!found.ok) return found;
    const { subscription, created } = found;
    const limitError = this.#checkNames(request, subscription);
    if (limitError !== undefined) return limitError;
    const events = created ? open(request, subscription) : handleReply(request, subscription);
    subscribe(namesToAnswer(request, subscription), subscription);
    unsubscribe(request.resourceNamesUnsubscribe, subscription);
    this.subscriptions.wake(subscription);
    return { ok: true, events };
  }

  #checkNames(request: DeltaDiscoveryRequest, subscription: Subscription): Failure | undefined {
    const { resourceNamesSubscribe: added, resourceNamesUnsubscribe: removed } = request;
    if (added.length === 0 && removed.length === 0) return undefined;
    const names = subscription.subscribed.names.size + subscription.pendingConfirmations +
      added.length;
    const { subscribed } = subscription;
    const characters = () => subscribed.characters + subscribed.read(added).characters;
    return this.subscriptions.checkNames(request.typeUrl, names, characters);
  }
}

/** Handles a type's first request, which lists the client's resources from an earlier stream. */
function open(request: DeltaDiscoveryRequest, subscription: Subscription): Event[] {
  subscription.incremental = true;
  subscription.startEmpty();
  if (!subscription.served.isForeign) {
    subscription.setInitialVersions(request.initialResourceVersions);
  }
  if (request.resourceNamesSubscribe.length === 0) subscription.subscribed.addLegacyWildcard();
  // A wildcard client waits for a first response, even an empty one.
  if (subscription.subscribed.wildcard) subscription.forceResponse();
  return [{ kind: "opened", type: request.typeUrl }];
}

/** Reporting a name as missing would make the client drop what another server has given it. */
function namesToAnswer(
  request: DeltaDiscoveryRequest,
  { served }: Subscription,
): readonly string[] {
  const { resourceNamesSubscribe: names, initialResourceVersions: held } = request;
  return served.isForeign ? names.filter((name) => !Object.hasOwn(held, name)) : names;
}

function handleReply(request: DeltaDiscoveryRequest, subscription: Subscription): Event[] {
  const { responseNonce: nonce, typeUrl: type } = request;
  if (nonce === "") return []; // spontaneous request: only changes the subscription
  if (nonce !== subscription.pendingNonce) return [{ kind: "stale", type, nonce }];
  return [subscription.settle(request.errorDetail)];
}

/** The names are sent even if the client already has them, and reported if they do not exist. */
function subscribe(list: readonly string[], subscription: Subscription): void {
  if (list.length === 0) return;
  const { subscribed } = subscription;
  const { names, wildcard } = subscribed.read(list);
  // Replacing shares the set with other streams.
  if (subscribed.empty && !wildcard) subscribed.replace(list);
  else for (const name of names) subscribed.add(name);
  subscription.resend(names);
  if (!wildcard) return;
  const grown = subscribed.add(WILDCARD);
  // To a type without wildcards, `*` is a name like any other.
  if (!subscribed.wildcard) subscription.resend(new Set([WILDCARD]));
  else if (grown) subscription.forceResponse();
}

function unsubscribe(list: readonly string[], subscription: Subscription): void {
  const { subscribed } = subscription;
  let shrunk = false;
  for (const name of list) {
    if (!subscribed.remove(name)) continue;
    // The wildcard is still active, and the client cannot know whether it covers this name.
    if (subscribed.has(name)) subscription.confirm(name);
    else shrunk = true;
  }
  if (shrunk) subscription.restrict();
}
