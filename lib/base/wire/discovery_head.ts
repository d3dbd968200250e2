/** Reads the envelope fields of an xDS response without decoding its resources. */
import { errorMessage } from "../util/error_message.ts";
import { DELIMITED, EnvelopeReader, fieldAt } from "./field_reader.ts";
import { WireError } from "./wire_error.ts";

/** The envelope fields of a `DiscoveryResponse` or `DeltaDiscoveryResponse`. */
export interface DiscoveryHead {
  /** `type_url`. */
  readonly type: string;
  readonly nonce: string;
  /** `version_info` or `system_version_info`. */
  readonly version: string;
  /** `control_plane.identifier`, or empty if the server did not send one. */
  readonly controlPlane: string;
}

/** Field numbers by protocol variant. Fields 6 and 7 have different meanings in the two. */
const FIELDS = {
  sotw: { version: 1, type: 4, nonce: 5, controlPlane: 6 },
  delta: { version: 1, type: 4, nonce: 5, controlPlane: 7 },
} as const;

/** Field number of `ControlPlane.identifier`. */
const IDENTIFIER = 1;

/** Reads the envelope fields. Throws {@link WireError} if the bytes are not valid protobuf. */
export function readDiscoveryHead(bytes: Uint8Array, variant: "sotw" | "delta"): DiscoveryHead {
  const fields = FIELDS[variant];
  const head = { type: "", nonce: "", version: "", controlPlane: "" };
  try {
    const reader = new EnvelopeReader(bytes);
    let controlPlane: Uint8Array = new Uint8Array();
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      const field = tag >>> 3;
      if ((tag & 7) !== DELIMITED) reader.skipType(tag & 7);
      else if (field === fields.version) head.version = reader.string();
      else if (field === fields.type) head.type = reader.string();
      else if (field === fields.nonce) head.nonce = reader.string();
      else if (field === fields.controlPlane) controlPlane = reader.bytes();
      else reader.skipType(DELIMITED);
    }
    head.controlPlane = new TextDecoder().decode(fieldAt(controlPlane, [IDENTIFIER]));
  } catch (cause) {
    throw new WireError(`invalid discovery response: ${errorMessage(cause)}`, { cause });
  }
  return head;
}
