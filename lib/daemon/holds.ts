/** Presents the deletions that sources and sinks hold like those that the publisher holds. */
import type { Suggest } from "../base/shell.ts";
import { completeHold } from "../publish/guard.ts";
import type { Hold } from "../plugin/problem_report.ts";
import type { Publisher } from "../publish/publisher.ts";
import { heldAlert } from "../publish/publisher_status.ts";

/** The publisher, as the admin API and the alerts see it. */
export type Publishing = Pick<Publisher, "status" | "confirm" | "flushed">;

export function withPluginHolds(
  publisher: Publisher,
  holds: () => readonly Hold[],
  suggest: Suggest,
): Publishing {
  const complete = <T extends { readonly message: string }>(one: T): T => (
    { ...one, message: completeHold(one.message, suggest) }
  );
  return {
    flushed: () => publisher.flushed(),
    status() {
      const status = publisher.status();
      const all = holds();
      const pluginAlerts = all.map((hold) => heldAlert(hold, hold.part ?? hold.id));
      const held = status.held ?? all.find(({ part }) => part === undefined);
      return {
        ...status,
        ...(held && { held: complete(held) }),
        heldParts: [...status.heldParts ?? [], ...all.filter(({ part }) => part !== undefined)].map(
          complete,
        ),
        alerts: [...status.alerts, ...pluginAlerts].map((alert) =>
          alert.kind === "held" ? complete(alert) : alert
        ),
      };
    },
    confirm(id) {
      const hold = holds().find((one) => one.id === id);
      if (hold !== undefined) {
        hold.confirm();
        return { ok: true };
      }
      return publisher.confirm(id, holds().map((one) => one.id));
    },
  };
}
