/** Chooses what to try after a server has ended the probe's stream. */
import { olderTypeUrls } from "./older_versions.ts";
import type { ProbeOptions } from "./options.ts";

/** Matches the failures with which servers close the stream at a type that they do not support. */
export const REJECTED_TYPE = /^(INVALID_ARGUMENT|UNIMPLEMENTED|NOT_FOUND|UNKNOWN)/;

/** Matches the failure of a server that lacks the whole gRPC method. */
export const UNKNOWN_METHOD = /^UNIMPLEMENTED.*\b(method|service)\b/i;

export interface Fallback {
  /** Describes the change, for the user. */
  readonly action: string;
  readonly options: ProbeOptions;
}

/** Each fallback gives up a variant or an API version for good, so a series of them ends. */
export function fallbackFor(
  options: ProbeOptions,
  failure: string,
  { isComplete, awaitsOlderVersion }: { isComplete: boolean; awaitsOlderVersion: boolean },
): Fallback | undefined {
  const { protocol, kinds = [], types, follow } = options;
  if (protocol === "ads-delta" && /^UNKNOWN\b/.test(failure)) {
    return { action: "falling back to --protocol ads", options: { ...options, protocol: "ads" } };
  }
  if (isComplete) {
    if (!follow || !awaitsOlderVersion) return undefined;
    return { action: "retrying without older API versions", options: { ...options, kinds: [] } };
  }
  const isRejected = REJECTED_TYPE.test(failure) && !UNKNOWN_METHOD.test(failure);
  const [typeUrl] = isRejected && types.length === 1 ? kinds.flatMap(olderTypeUrls) : [];
  if (typeUrl === undefined) return undefined;
  return {
    action: `trying ${typeUrl}`,
    options: { ...options, types: [{ typeUrl }], kinds: [typeUrl] },
  };
}
