/**
 * On a slow link, an edge's heartbeat is queued behind its large push, and the edge would take the
 * receiver for dead. While the push arrives, this file answers the heartbeat in advance. Such an
 * answer is called a report here. Unlike a PING or WINDOW_UPDATE, that answer crosses gRPC proxies,
 * and every Pinnace release accepts it.
 */
import { TRIGGER_COLLECTION } from "../../../base/model/kind.ts";
import { requestResourcesCodec } from "../../../base/wire/messages.ts";
import { STATUS_CODES } from "../../../core/net/grpc/push_stream.ts";

/** Time between reports, well below the 5 s that an edge waits for an answer. Milliseconds. */
const INTERVAL = 1000;

/** Schedules the reports of one stream. */
export class UploadReports {
  /** When the current message began, or was last reported. */
  #since: number | undefined;
  #due = false;
  /** The number of reports not yet matched with a heartbeat. */
  #unmatched = 0;

  /** Records a partial message at `now` (milliseconds). Returns whether a report is due. */
  arriving(now: number): boolean {
    if (now - (this.#since ??= now) < INTERVAL) return false;
    this.#since = now;
    return this.#due = true;
  }

  /** Records that a message is complete. */
  arrived(): void {
    this.#since = undefined;
  }

  /** Returns the encoded report if one is due. It counts as sent. */
  next(): Uint8Array | undefined {
    if (!this.#due) return undefined;
    this.#due = false;
    this.#unmatched++;
    return requestResourcesCodec.encode({
      collection: TRIGGER_COLLECTION,
      errorDetail: { code: STATUS_CODES.UNIMPLEMENTED, message: "receiving" },
    });
  }

  /** Matches a heartbeat with an earlier report. Returns false if none is left. */
  matchHeartbeat(): boolean {
    if (this.#unmatched === 0) return false;
    this.#unmatched--;
    return true;
  }
}
