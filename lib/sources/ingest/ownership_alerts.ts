/**
 * A source may keep objects that its grants no longer allow, or may have lost a host to another
 * source. This file raises an alert for each of the two cases.
 */
import type { Alert } from "../../base/model/alerts.ts";
import type { SourceStatus } from "./source_events.ts";
import { isSite } from "./source_rules.ts";
import { plural } from "../../base/util/text.ts";
import { explainBlock, keyOf } from "../../base/model/blocks.ts";

/** How many of a source's most recently lost hosts get an alert. */
const MAX_LOSSES = 3;

export function ownershipAlerts(sources: readonly SourceStatus[]): Alert[] {
  return sources.filter(({ name }) => !isSite(name)).flatMap((source) => {
    const { name: subject, tolerated, blocks } = source;
    const alerts: Alert[] = [];
    const [first] = tolerated?.listed ?? [];
    if (first !== undefined) {
      const message =
        `source ${subject} keeps ${plural(tolerated!.size, "object")} that would be ` +
        `refused if new, such as ${keyOf(first)}: ${explainBlock(first)}`;
      alerts.push({ kind: "exceedsGrants", subject, since: first.since, message });
    }
    const losses = blocks?.listed.filter(({ isHostLost, waitsFor }) => isHostLost && !waitsFor) ??
      [];
    for (const lost of losses.sort((a, b) => b.since - a.since).slice(0, MAX_LOSSES)) {
      const message = `${keyOf(lost)} of source ${subject} is not served: ${explainBlock(lost)}`;
      alerts.push({
        kind: "hostContested",
        subject: `${subject} ${lost.name}`,
        since: lost.since,
        message,
      });
    }
    return alerts;
  });
}
