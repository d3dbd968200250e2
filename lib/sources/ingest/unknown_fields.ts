/**
 * A confined source needs a grant for fields that this release's protos lack. The receiver encodes
 * a tunnelled object again, which drops such fields, so this checks them on the object as it was
 * sent.
 */
import { matchesAny } from "../../base/util/pattern.ts";
import type { BlockCause } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { unknownValues } from "../grants/fields/restricted_values.ts";
import { refusalFor } from "../grants/remedies.ts";
import type { SourceGrants } from "../grants/rights.ts";

/** Encoding drops such fields, so admission would serve the object without them. */
export function refuseUnknownFields(
  kind: string,
  sent: Resource,
  grants: SourceGrants,
): BlockCause | undefined {
  if (!grants.confined) return undefined;
  const numbers = new Set<string>();
  decodeObject(kind, sent, { onUnknown: (number) => numbers.add(String(number)) });
  const [unknown] = unknownValues(kind, numbers);
  if (unknown === undefined || matchesAny(grants.fields ?? [], unknown.field)) return undefined;
  return refusalFor({ reason: unknown.reason, grant: ["fields", unknown.field] }, grants);
}
