/**
 * While no istiod is connected, proxies keep their old routes and endpoints. This lists the objects
 * that change meanwhile as `staged`, so that `status --wait` does not call them delivered.
 */
import type { BlockCause, BlockedObject } from "../../../base/model/blocks.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { STAGED_KINDS } from "../../safety/stages/objects.ts";
import { OUTAGE_TIMEOUT } from "./istiods.ts";
import type { Collections } from "../../snapshot/collection.ts";

const ISTIOD_AWAY: BlockCause = {
  code: "staged",
  reason: "istiod was not connected, so proxies may still have the earlier version",
  remedy: "it continues when istiod and its proxies have had time to reconnect, " +
    `or after ${OUTAGE_TIMEOUT / 60_000} minutes`,
};

export function missedChanges(from: Collections, to: Collections): BlockedObject[] {
  return STAGED_KINDS.flatMap((kind) =>
    Array.from(changesOf(from.get(kind), to.get(kind)), ({ name }) => {
      return { kind, name, ...ISTIOD_AWAY };
    })
  );
}
