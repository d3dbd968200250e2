/** Decodes a resource of any kind, for checks that read fields by name. */
import type { StringMap } from "../wire/messages/common.ts";
import type { Resource } from "../model/resource.ts";
import { mcpResourceCodec } from "../wire/messages.ts";
import { isKindName, specCodec } from "../wire/istio.ts";
import { WireError } from "../wire/wire_error.ts";

export interface DecodedObject {
  readonly spec: object;
  readonly labels: StringMap;
  readonly annotations: StringMap;
}

/** All parts are empty if the bytes are malformed. */
export function decodeObject(kind: string, { bytes }: Resource): DecodedObject {
  try {
    const { metadata, body } = mcpResourceCodec.decode(bytes);
    const spec = body && isKindName(kind) ? specCodec(kind).decode(body.value) : {};
    return { spec, labels: metadata?.labels ?? {}, annotations: metadata?.annotations ?? {} };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { spec: {}, labels: {}, annotations: {} };
  }
}
