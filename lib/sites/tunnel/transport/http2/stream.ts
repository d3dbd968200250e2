/** The state of one CONNECT stream. Only its session changes it. */

import type { Linked, LinkedQueue } from "../../../../core/net/http2/linked_queue.ts";
import { BASE_WINDOW } from "./receive_window.ts";
import { ByteQueue } from "./byte_queue.ts";

/** The methods must not throw. */
export interface StreamHandler {
  /** Must not keep `bytes`. The peer may send more only as the handler grants it. */
  data(bytes: Uint8Array): void;
  /** The peer has sent all of its data. */
  end(): void;
  /** Everything that was written has been framed. */
  drained(): void;
  /** The last call. `failure` says why the site opened no connection. */
  closed(isClean: boolean, failure?: string): void;
}

/** The site's response to a CONNECT request. */
export interface ConnectAnswer {
  readonly status: number;
  readonly reason: string;
}

export class Stream implements Linked<Stream> {
  waitsIn: LinkedQueue<Stream> | undefined;
  previous: Stream | undefined;
  next: Stream | undefined;
  handler: StreamHandler | undefined;
  /** Called once at the hub, with undefined if the stream closes without an answer. */
  onAnswer: ((answer: ConnectAnswer | undefined) => void) | undefined;
  /** Bytes that the peer granted beyond its initial window, minus the bytes sent. */
  sendBalance = 0;
  /** Bytes that the peer may still send. */
  receiveWindow = BASE_WINDOW;
  /** Whether the site has connected to the backend. */
  isAccepted = false;
  /** The status with which the site has refused the request. */
  refusal: number | undefined;
  hasPeerEnded = false;
  /** `ending` and `resetting` take effect after the queued data. */
  state: "open" | "ending" | "ended" | "resetting" | "closed" = "open";
  readonly queue = new ByteQueue();

  /** `client` is safe to log. See client_address.ts. */
  constructor(readonly id: number, readonly client: string) {}

  answer(answer: ConnectAnswer | undefined): void {
    const { onAnswer } = this;
    this.onAnswer = undefined;
    onAnswer?.(answer);
  }
}
