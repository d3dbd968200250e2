/** Fixtures for the events that sessions pass to their observers. */
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import type { SessionInfo } from "../../../../lib/core/server/session/session.ts";

const collection = Collection.empty("x");

/** Returns a full push of this type. */
export const push = (type: string) => ({
  type,
  nonce: "1",
  version: "v",
  content: { kind: "full", collection } as const,
});

export const ack = (type: string) =>
  ({ kind: "ack", type, nonce: "1", version: "v", collection }) as const;

export const nack = (type: string, message = "no") =>
  ({ kind: "nack", type, nonce: "1", version: "v", code: 3, message, names: [] }) as const;

export function peer(key: number): SessionInfo {
  const info = {
    key,
    protocol: "ads",
    address: "192.0.2.1:1",
    peer: undefined,
    sink: undefined,
    kind: "istio",
    wave: 1,
    openedAt: 0,
    bytesSent: 0,
    oldestUnacked: undefined,
    subscriptions: () => [],
  } as const;
  return info;
}
