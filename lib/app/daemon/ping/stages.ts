/** Tells `ping` whether an edit of a service is still in stages. Does no I/O. */
import type { BlockedAt } from "../../admin/blocked.ts";
import type { Delivered } from "./destination.ts";
import { belongsTo } from "./own_objects.ts";

export function isInStages(delivered: Delivered, blocked: readonly BlockedAt[]): boolean {
  return blocked.some(({ blocks }) =>
    blocks.listed.some((block) => block.code === "staged" && belongsTo(delivered, block))
  );
}
