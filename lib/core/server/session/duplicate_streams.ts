/**
 * Detects that two addresses lead to one receiver. An edge labels each stream with its process and
 * a stream id. A receiver declines a second stream of that process and names the first. Only the
 * edge knows whether the first still works, so it either stands by or asks to replace it.
 */
import { DUPLICATE_STREAM_PHRASE } from "../../../base/model/wire_phrases.ts";
import type { EndStatus, PushStream } from "../../net/grpc/push_stream.ts";

/** Holds `PROCESS STREAM`, optionally followed by the id of an abandoned stream. All are UUIDs. */
export const STREAM_HEADER = "x-pinnace-stream";

const ID = "([0-9a-f-]{36})";
const LABEL = new RegExp(`^${ID} ${ID}(?: ${ID})?$`);
const DECLINED_FAILURE = new RegExp(`^ALREADY_EXISTS: ${DUPLICATE_STREAM_PHRASE} ${ID}$`);

/** The content of {@link STREAM_HEADER}. */
export interface StreamLabel {
  readonly process: string;
  readonly id: string;
  readonly replaces: string | undefined;
}

/** Returns the value of {@link STREAM_HEADER}. */
export function formatLabel({ process, id, replaces }: StreamLabel): string {
  return `${process} ${id} ${replaces ?? ""}`.trimEnd();
}

/** The relation of a new stream to the live stream of the same source. */
export type Relation =
  | { readonly kind: "unrelated" | "replacement" }
  | { readonly kind: "duplicate"; readonly status: EndStatus };

/** Compares a new stream with the live one. A stream without a valid label is unrelated. */
export function relationOf(stream: PushStream, live: PushStream): Relation {
  return relationOfLabels(labelOf(stream), labelOf(live));
}

/** Like {@link relationOf}, for a live stream that may be at another replica. */
export function relationOfLabels(
  label: StreamLabel | undefined,
  live: StreamLabel | undefined,
): Relation {
  if (live === undefined || label?.process !== live.process) return { kind: "unrelated" };
  if (label.replaces === live.id) return { kind: "replacement" };
  return {
    kind: "duplicate",
    status: { code: "ALREADY_EXISTS", message: `${DUPLICATE_STREAM_PHRASE} ${live.id}` },
  };
}

/** Returns the id of the stream that the receiver kept, if `failure` declines a duplicate. */
export function keptStream(failure: string): string | undefined {
  return DECLINED_FAILURE.exec(failure)?.[1];
}

/** Returns the label of a stream, if it has a valid one. */
export function labelOf({ metadata }: PushStream): StreamLabel | undefined {
  return parseLabel(metadata[STREAM_HEADER]?.[0]);
}

export function parseLabel(text = ""): StreamLabel | undefined {
  const [, process, id, replaces] = LABEL.exec(text) ?? [];
  return process === undefined ? undefined : { process, id: id!, replaces };
}
