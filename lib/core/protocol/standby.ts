/**
 * The answer with which a receiver tells an edge that it stands by, and whether it could take over.
 * docs/contributing/wire-extensions.md specifies the format.
 */
import { TRIGGER_COLLECTION } from "../../base/model/kind.ts";
import { parseVerdict, type StandbyVerdict } from "../../base/model/standby.ts";
import type { RequestResources } from "../../base/wire/messages.ts";

const STANDBY_URL = "type.googleapis.com/pinnace.Standby";
/** `google.rpc.Code.UNIMPLEMENTED`, with which every sink answers a trigger. */
const UNIMPLEMENTED = 12;

/** Returns the answer to a standby's trigger. `node` is the receiver's instance. */
export function standbyAnswer(
  node: string,
  verdict: StandbyVerdict | undefined,
): Partial<RequestResources> {
  const value = new TextEncoder().encode(verdict ? JSON.stringify(verdict) : "");
  return {
    sinkNode: { id: node, annotations: {} },
    collection: TRIGGER_COLLECTION,
    errorDetail: {
      code: UNIMPLEMENTED,
      message: "standing by",
      details: [{ typeUrl: STANDBY_URL, value }],
    },
  };
}

/** Returns undefined for any other request. A verdict that cannot be read is left out. */
export function readStandbyAnswer(
  { errorDetail }: RequestResources,
): { readonly verdict: StandbyVerdict | undefined } | undefined {
  const detail = errorDetail?.details.find(({ typeUrl }) => typeUrl === STANDBY_URL);
  return detail && { verdict: parseVerdict(new TextDecoder().decode(detail.value)) };
}
