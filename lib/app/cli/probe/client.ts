/** The interface that the probe's MCP and ADS clients implement. */
import type { Status } from "../../../base/wire/messages.ts";
import type { ProbeProgress } from "./subscription_tracker.ts";
import type { ProbedPush } from "./push.ts";

/** The classification of a message from the server. */
export type ProbeReceived =
  /** A push. The caller must then call {@link ProbeClient.settle}. */
  | { readonly kind: "push"; readonly push: ProbedPush; readonly isRedundant?: boolean }
  /** An unsolicited message that needs no response. */
  | { readonly kind: "other"; readonly message: string }
  /** A protocol violation that ends the stream. */
  | { readonly kind: "wrong"; readonly message: string };

/** The client side of one MCP or ADS stream. */
export interface ProbeClient {
  /** The gRPC method path. */
  readonly path: string;
  /** Returns the next request to send, if any. */
  next(): Uint8Array | undefined;
  /** Decodes a server message. Throws a WireError if it is malformed. */
  receive(bytes: Uint8Array): ProbeReceived;
  /** ACKs a push, or NACKs it if `error` is given. */
  settle(push: ProbedPush, error?: Status): void;
  /** Returns which of the requested types and resources have been received. */
  progress(): ProbeProgress;
  /** Requests the older API versions of the kinds that have no resources so far. */
  requestOlderVersions?(): void;
  /** Whether it waits for an older API version of a kind. The server need not answer. */
  awaitsOlderVersion?(): boolean;
}
