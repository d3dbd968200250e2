/** Reports the blocks of one source's services that move from another source of a single receiver. */
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { withSiteMoves } from "../hosts/site_moves.ts";
import type { AppliedPushes } from "./blocked_changes.ts";
import type { HostCompletion } from "./host_completion.ts";
import type { SourceConflicts } from "./source_context.ts";

export function withUnionMoves(
  objects: readonly BlockedObject[],
  { set, blocked }: AppliedPushes,
  { ownership }: Pick<SourceConflicts, "ownership">,
  hosts: HostCompletion,
): readonly BlockedObject[] {
  const sent = (name: string): Resource | undefined => {
    const entry = blocked.entries.get(name) ?? set.collections.get(SERVICE_ENTRY)?.get(name);
    return entry && hosts.completeOne(SERVICE_ENTRY, entry);
  };
  return ownership === undefined ? objects : withSiteMoves(objects, { ...ownership, sent });
}
