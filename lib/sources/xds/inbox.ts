/**
 * A bounded queue of an xDS server's responses that await validation. A state-of-the-world response
 * replaces any queued response of the same type.
 */
import type { AdsVariant } from "../../core/protocol/xds/ads_client.ts";
import type { DiscoveryHead } from "../../base/wire/discovery_head.ts";

/** A response with only its head decoded. */
export interface QueuedResponse {
  readonly head: DiscoveryHead;
  readonly bytes: Uint8Array;
}

/** Maximum total size of the queue, in bytes. A single response may exceed it. */
const MAX_BYTES = 64 * 1024 * 1024;

/** Maximum number of queued responses. */
const MAX_RESPONSES = 1000;

/** A queue with one reader. */
export class PullInbox {
  readonly #variant: AdsVariant;
  readonly #waiting: QueuedResponse[] = [];
  #bytes = 0;

  constructor(variant: AdsVariant) {
    this.#variant = variant;
  }

  /** Adds a response. Returns false if the queue is full. */
  put(response: QueuedResponse): boolean {
    if (this.#variant === "sotw") this.#supersede(response.head.type);
    if (this.#waiting.length > 0 && this.#bytes + response.bytes.length > MAX_BYTES) return false;
    if (this.#waiting.length >= MAX_RESPONSES) return false;
    this.#waiting.push(response);
    this.#bytes += response.bytes.length;
    return true;
  }

  /** Removes and returns the oldest response. */
  take(): QueuedResponse | undefined {
    const response = this.#waiting.shift();
    if (response !== undefined) this.#bytes -= response.bytes.length;
    return response;
  }

  #supersede(type: string): void {
    const index = this.#waiting.findIndex(({ head }) => head.type === type);
    if (index >= 0) this.#bytes -= this.#waiting.splice(index, 1)[0]!.bytes.length;
  }
}
