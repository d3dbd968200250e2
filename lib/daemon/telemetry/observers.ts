/** Combines observers, so that the log and the metrics receive the same events. */
import type { PullObserver } from "../../plugin/source.ts";
import type { LinkObserver } from "../../plugin/plugin.ts";
import type { ListenerHooks } from "../../net/listen/listener.ts";
import type { ReceiverObserver } from "../../sources/mcp/receiver_observer.ts";

/** Returns an observer that forwards sink connection events to `all`. */
export function linkObservers(...all: readonly LinkObserver[]): LinkObserver {
  return {
    up: (...args) => all.forEach((one) => one.up(...args)),
    down: (...args) => all.forEach((one) => one.down(...args)),
  };
}

/** Returns hooks that forward listener events to `all`. */
export function listenerHooks(...all: readonly ListenerHooks[]): ListenerHooks {
  return {
    refused: (...args) => all.forEach((one) => one.refused?.(...args)),
    violation: (...args) => all.forEach((one) => one.violation?.(...args)),
    limited: (...args) => all.forEach((one) => one.limited?.(...args)),
    dead: (...args) => all.forEach((one) => one.dead?.(...args)),
    revived: (...args) => all.forEach((one) => one.revived?.(...args)),
  };
}

/** Returns an observer that forwards receiver stream events to `all`. */
export function receiverObservers(...all: readonly ReceiverObserver[]): ReceiverObserver {
  return {
    opened: (...args) => all.forEach((one) => one.opened(...args)),
    push: (...args) => all.forEach((one) => one.push(...args)),
    acked: (...args) => all.forEach((one) => one.acked(...args)),
    nacked: (...args) => all.forEach((one) => one.nacked(...args)),
    closed: (...args) => all.forEach((one) => one.closed(...args)),
    denied: (...args) => all.forEach((one) => one.denied(...args)),
  };
}

/** Returns an observer that forwards pull events to `all`. */
export function pullObservers(...all: readonly PullObserver[]): PullObserver {
  return {
    up: (...args) => all.forEach((one) => one.up(...args)),
    down: (...args) => all.forEach((one) => one.down(...args)),
    learned: (...args) => all.forEach((one) => one.learned?.(...args)),
  };
}
