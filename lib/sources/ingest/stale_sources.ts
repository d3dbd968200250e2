/**
 * A disconnected source's objects stay served. If the source has been replaced by one with another
 * name, the old objects hide those of the new source. This file raises an alert for that case, and
 * for an HA pair whose only connected edge has not sent all its objects yet.
 */
import { forgetArguments, plainCommand, type Suggest } from "../../base/util/shell.ts";
import { quote } from "../../core/convert/rules/names.ts";
import type { SourceStatus } from "./source_events.ts";
import { siteSourceName } from "./source_rules.ts";
import type { Overlap } from "../merge/union.ts";
import type { Alert } from "../../base/model/alerts.ts";

/** How long a source may be disconnected before it raises an alert, in milliseconds. */
export const STALE_AFTER = 10_000;

/** Returns one alert per such source. `overlaps` is called only if a source is disconnected. */
export function staleSourceAlerts(
  sources: readonly SourceStatus[],
  overlaps: () => readonly Overlap[],
  now: number,
  suggest: Suggest = plainCommand,
): Alert[] {
  const stale = sources.filter(({ state, since }) =>
    state === "stale" && now - since >= STALE_AFTER
  );
  const live = sources.filter(({ state }) => state === "connected");
  if (stale.length === 0 || live.length === 0) return [];
  const names = new Set(live.map(({ name }) => name));
  const pulled = new Set(sources.filter((one) => one.pulled).map(({ name }) => name));
  const won = Map.groupBy(overlaps().filter(({ loser }) => names.has(loser)), (one) => one.winner);
  const members = Map.groupBy(
    live.filter(({ since }) => now - since >= STALE_AFTER),
    ({ site }) => site && siteSourceName(site),
  );
  return stale.flatMap((source): Alert[] => {
    const { name: subject, since } = source;
    const member = members.get(subject)?.[0];
    const message = member
      ? describeUnsynced(source, member, suggest)
      : describeOverlap(source, won.get(subject), pulled, suggest);
    if (message === undefined) return [];
    return [{ kind: "staleSource", subject, since: since + STALE_AFTER, message }];
  });
}

function describeUnsynced(site: SourceStatus, member: SourceStatus, suggest: Suggest): string {
  return `${site.name} serves the resources of a disconnected member, because the connected ` +
    `member ${quote(member.name)} has not synced; see \`${suggest("sources", "list")}\``;
}

function describeOverlap(
  { name, resources }: SourceStatus,
  won: readonly Overlap[] = [],
  pulled: ReadonlySet<string>,
  suggest: Suggest,
): string | undefined {
  const total = Object.values(resources).reduce((sum, count) => sum + count, 0);
  // An exact copy hides nothing. Additional resources may be ones that the successor has deleted.
  const overlap = won.find(({ different }) => different > 0) ??
    won.find(({ equal }) => equal < total);
  if (overlap === undefined) return undefined;
  const { loser, different, equal } = overlap;
  const effect = different > 0
    ? `overrides ${different} of the resources of the connected source ${quote(loser)}`
    : `duplicates ${equal} of the resources of the connected source ${quote(loser)} and keeps ${
      total - equal
    } more`;
  const other = pulled.has(name) || pulled.has(loser)
    ? ""
    : ", or give both the same `site` in receive.from";
  return `the disconnected source ${quote(name)} ${effect}; remove it with ` +
    `\`${suggest(...forgetArguments(name))}\`${other}`;
}
