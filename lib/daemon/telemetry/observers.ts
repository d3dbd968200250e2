/**
 * One to tell, several who hear: the log and the metrics listen to the same parts.
 *
 * @module
 */
import type { PullObserver } from "../../plugin/source.ts";
import type { LinkObserver } from "../../plugin/plugin.ts";
import type { ListenerHooks } from "../../net/listen/listener.ts";
import type { ReceiverObserver } from "../../sources/mcp/receiver_observer.ts";

/** One observer of dial-outs that tells several. */
export function linkObservers(...all: readonly LinkObserver[]): LinkObserver {
  return {
    up: (...told) => all.forEach((one) => one.up(...told)),
    down: (...told) => all.forEach((one) => one.down(...told)),
  };
}

/** One set of hooks of listeners that tells several. */
export function listenerHooks(...all: readonly ListenerHooks[]): ListenerHooks {
  return {
    refused: (...told) => all.forEach((one) => one.refused?.(...told)),
    violation: (...told) => all.forEach((one) => one.violation?.(...told)),
    limited: (...told) => all.forEach((one) => one.limited?.(...told)),
    dead: (...told) => all.forEach((one) => one.dead?.(...told)),
    revived: (...told) => all.forEach((one) => one.revived?.(...told)),
  };
}

/** One observer of streams on which we are the sink that tells several. */
export function receiverObservers(...all: readonly ReceiverObserver[]): ReceiverObserver {
  return {
    opened: (...told) => all.forEach((one) => one.opened(...told)),
    push: (...told) => all.forEach((one) => one.push(...told)),
    acked: (...told) => all.forEach((one) => one.acked(...told)),
    nacked: (...told) => all.forEach((one) => one.nacked(...told)),
    closed: (...told) => all.forEach((one) => one.closed(...told)),
    denied: (...told) => all.forEach((one) => one.denied(...told)),
  };
}

/** One observer of servers that we pull from that tells several. */
export function pullObservers(...all: readonly PullObserver[]): PullObserver {
  return {
    up: (...told) => all.forEach((one) => one.up(...told)),
    down: (...told) => all.forEach((one) => one.down(...told)),
    learned: (...told) => all.forEach((one) => one.learned?.(...told)),
  };
}
