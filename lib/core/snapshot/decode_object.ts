/** Decodes a resource of any kind, for checks that read fields by name. */
import type { DecodeOptions } from "../../base/wire/codec.ts";
import type { Resource } from "../../base/model/resource.ts";
import { mcpResourceCodec, type StringMap } from "../../base/wire/messages.ts";
import { isKindName, specCodec } from "../../base/wire/istio.ts";
import { WireError } from "../../base/wire/wire_error.ts";

export interface DecodedObject {
  readonly spec: object;
  readonly labels: StringMap;
  readonly annotations: StringMap;
}

/** The spec of a resource that has no readable body. Unlike a decoded one, it lacks even its lists. */
export const NO_SPEC: object = Object.freeze({});

/** All parts are empty if the bytes are malformed. `options` apply to the spec. */
export function decodeObject(
  kind: string,
  { bytes }: Resource,
  options?: DecodeOptions,
): DecodedObject {
  try {
    const { metadata, body } = mcpResourceCodec.decode(bytes);
    const spec = body && isKindName(kind) ? specCodec(kind).decode(body.value, options) : NO_SPEC;
    return { spec, labels: metadata?.labels ?? {}, annotations: metadata?.annotations ?? {} };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { spec: NO_SPEC, labels: {}, annotations: {} };
  }
}
