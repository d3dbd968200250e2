/** Tells a source which of its acknowledged resources this receiver does not serve. */
import { keyOf } from "../../base/model/blocks.ts";
import { truncate } from "../../base/util/text.ts";
import { siteSourceName } from "../../sources/ingest/source_rules.ts";
import type { Sources } from "../../sources/ingest/sources.ts";
import type { MergeController } from "../../sources/merge/merge_controller.ts";
import type { Hidden } from "../../sources/merge/union.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import type { LostConflicts, ServingReport } from "../../core/server/services/admission.ts";

/** Resources named per cause. The rest are only counted. */
const MAX_EXAMPLES = 5;

/** In UTF-16 code units. */
const MAX_TEXT = 500;

/**
 * Returns undefined for an unknown source, and for a disconnected one without a problem. The objects
 * that a stream could not add are forgotten with it, and an empty report would
 * suggest that all are served.
 */
export function reportServing(
  name: string,
  sources: Pick<Sources, "standing" | "holds">,
  merge: Pick<MergeController, "hidden">,
  { hasAllSources }: Pick<ReceiverBackend, "hasAllSources">,
): ServingReport | undefined {
  const standing = sources.standing(name);
  if (standing === undefined) return undefined;
  const isConnected = standing.state === "connected";
  // Another replica may have the source by now.
  if (!isConnected && !hasAllSources) return undefined;
  const { site, differing } = standing;
  const refused = standing.refused && truncate(standing.refused.message, 4 * MAX_TEXT);
  const { blocks } = standing;
  const blocked = blocks?.hasFault ? truncate(blocks.describe(), 4 * MAX_TEXT) : undefined;
  const standby = site === undefined || differing === undefined ? undefined : { site, differing };
  // The site's holds and conflicts concern another member's resources unless the two sets are equal.
  if (differing) return { refused, standby, conflicts: [] };
  const part = site === undefined ? name : siteSourceName(site);
  const hold = sources.holds().find((one) => one.part === part);
  const held = hold && { id: hold.id, removed: hold.verdict.removed, of: hold.verdict.of };
  const lost = [...merge.hidden(part)].filter((one) => blocks?.get(keyOf(one))?.code !== "moving");
  const conflicts = summarize(lost);
  const hasProblem = (refused ?? held ?? blocked) !== undefined || conflicts.length > 0;
  if (!isConnected && !hasProblem) return undefined;
  return { refused, standby, held, blocked, conflicts };
}

function summarize(hidden: Iterable<Hidden>): LostConflicts[] {
  const causeOf = ({ host, winner }: Hidden) =>
    ({ over: host === undefined ? "name" : "host", toLocal: winner === LOCAL_PART }) as const;
  const groups = Map.groupBy(hidden, (one) => JSON.stringify(causeOf(one)));
  return Array.from(groups.values(), (all) => ({
    ...causeOf(all[0]!),
    count: all.length,
    examples: all.slice(0, MAX_EXAMPLES).map(({ kind, name, host }) =>
      truncate(`${kind} ${name}${host === undefined ? "" : ` (${host})`}`, MAX_TEXT)
    ),
  }));
}
