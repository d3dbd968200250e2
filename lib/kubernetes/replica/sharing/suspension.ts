/** Decides whether the owner of a shared DNS entry writes it as STATIC, for lack of endpoints. No I/O. */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { editEntry } from "../../../core/snapshot/endpoints.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { summarizeDesired } from "../../sink/live/objects.ts";
import { SELECTOR_KEY } from "../../sink/live/spec_summary.ts";
import type { Generated } from "../../sink/workloads/generate.ts";
import { isSelected, workloadsFor } from "../../sink/workloads/selection.ts";
import { isSuspended, sharedIdOf } from "./definition.ts";
import type { ServedEntryState } from "./site_workloads.ts";

/** An owner resumes a suspended entry only for its own endpoints. A member's may be about to go. */
export function sharedEntryOf(
  { entry, workloads, resolution }: Generated,
  { current, workloads: own }: ServedEntryState,
  objects: ObjectIndex,
): Resource {
  if (resolution !== "DNS") return entry;
  const id = summarizeDesired(entry).selector![SELECTOR_KEY]!;
  const hasEndpoint = current !== undefined && isSuspended(current) && sharedIdOf(current) === id
    ? own.some((one) => isSelected(one) && workloads.has(one.name))
    : workloads.size > 0 || workloadsFor(objects, namespaceOf(entry.name), id).some(isSelected);
  return hasEndpoint ? entry : suspended(entry);
}

const suspended = cachedByIdentity((entry: Resource): Resource =>
  editEntry(entry, decodeEntry(entry)!, { resolution: "STATIC" })
);
