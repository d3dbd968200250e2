/**
 * A source whose push was rejected keeps its earlier objects, so the status must show the rejection
 * until the push is corrected. This file remembers the last rejection of each kind.
 */
import { kindByType } from "../../base/model/kind.ts";
import type { SourceStatus } from "./source_events.ts";

type Rejection = NonNullable<SourceStatus["refused"]>;

/** Keeps the last rejection per kind until that kind, or any push on a new stream, is accepted. */
export class RejectedPushes<Stream> {
  /** By kind, oldest first. */
  readonly #entries = new Map<string, { rejection: Rejection; stream: Stream }>();

  get latest(): Rejection | undefined {
    return [...this.#entries.values()].at(-1)?.rejection;
  }

  add(type: string, stream: Stream, rejection: Rejection): void {
    this.#entries.delete(kindOf(type));
    this.#entries.set(kindOf(type), { rejection, stream });
  }

  accepted(type: string, stream: Stream): void {
    for (const [kind, entry] of this.#entries) {
      if (kind === kindOf(type) || entry.stream !== stream) this.#entries.delete(kind);
    }
  }
}

/** Unknown types share one key, which bounds the number of entries. */
function kindOf(type: string): string {
  return kindByType(type)?.kind ?? "";
}
