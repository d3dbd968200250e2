/**
 * The interface that the probe's MCP and ADS clients implement.
 *
 * @module
 */
import type { Status } from "../../wire/messages.ts";
import type { Standing } from "./ledger.ts";
import type { ProbedPush } from "./push.ts";

/** What a message of the server is. */
export type ProbeReceived =
  /** {@link ProbeClient.settle} must follow. */
  | { readonly kind: "push"; readonly push: ProbedPush }
  /** Nothing that was asked for; it needs nothing from us. */
  | { readonly kind: "other"; readonly message: string }
  /** There is no going on. */
  | { readonly kind: "wrong"; readonly message: string };

/** One stream's side of a protocol. */
export interface ProbeClient {
  /** The method to call. */
  readonly path: string;
  /** The next request to write, if one is due. */
  next(): Uint8Array | undefined;
  /** Takes a message. Throws a WireError where it is none. */
  receive(bytes: Uint8Array): ProbeReceived;
  /** Accepts a push or, with an error, refuses it. */
  settle(push: ProbedPush, error?: Status): void;
  /** What of all that was asked for is answered. */
  standing(): Standing;
}
