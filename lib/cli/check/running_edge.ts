/** Asks the instance that runs with the checked files what a sink has answered to them. */
import { syncSchema } from "../../admin/sync_schema.ts";
import { MAX_LISTED } from "../../daemon/sync_report.ts";
import type { SinkAnswer } from "../../plugin/diagnosis/step.ts";
import { AdminError, requestAdmin } from "../admin/client.ts";
import { describeMismatch } from "../admin/identity.ts";
import { locate } from "../admin/locate.ts";
import { isPipe } from "../input/paths.ts";

/** Returns undefined if no such instance answers, or if it has not sent these files to the sink. */
export async function askRunningEdge(
  config: string,
  sink: string,
): Promise<SinkAnswer | undefined> {
  if (isPipe(config)) return undefined;
  try {
    const located = locate({ config });
    const { data: sync } = syncSchema.safeParse(await requestAdmin(located, "/api/v1/sync"));
    if (sync?.files === undefined || sync.config === undefined) return undefined;
    if (describeMismatch(located, sync) !== undefined) return undefined;
    const obstacles = sync.waitingFor.filter(({ kind }) => kind !== "peer" && kind !== "check");
    if (obstacles.some(({ kind }) => kind !== "sink")) return undefined;
    const own = obstacles.find(({ subject }) => subject === sink);
    // The list is cut off, so with many sinks this one may be missing from it.
    return own === undefined && obstacles.length >= MAX_LISTED
      ? undefined
      : { problem: own?.message };
  } catch (error) {
    if (error instanceof AdminError) return undefined;
    throw error;
  }
}
