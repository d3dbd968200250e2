/** Implements `pinnace fleet`. */
import { escapeControls } from "../../base/display.ts";
import { isMapping } from "../../base/is_mapping.ts";
import { explainMissingSite, findSite, type FleetFilter, listFleet } from "../../fleet/query.ts";
import type { Fleet, SiteState } from "../../model/fleet.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import { runAdminCommand } from "../admin/command.ts";
import type { Located } from "../admin/locate.ts";
import { EXIT } from "../exit.ts";
import { safeJson, standardScreens } from "../output/terminal.ts";
import type { ReceiverFlags } from "../sites/receiver.ts";
import { fleetLines, siteLines } from "./text.ts";

export interface FleetFlags extends AdminOptions, ReceiverFlags, Omit<FleetFilter, "states"> {
  readonly state?: readonly SiteState[];
  readonly format?: "text" | "json";
}

/** Returns the exit code, which does not depend on the state of the sites. */
export async function showFleet(name: string | undefined, flags: FleetFlags): Promise<number> {
  let printed: number = EXIT.ok;
  const show = async (fleet: Fleet): Promise<void> => {
    printed = await printFleet(fleet, name, flags);
  };
  const read = (flags.kubeconfig ?? flags.context ?? flags.receiverNamespace) === undefined
    ? await runAdminCommand(flags, async (located) => await show(await fetchFleet(located)))
    : await (await import("./cluster.ts")).withClusterFleet(flags, show);
  return read === EXIT.ok ? printed : read;
}

export async function fetchFleet(options: Located): Promise<Fleet> {
  const body = await requestAdmin(options, "/api/v1/fleet").catch((error) => {
    if (!(error instanceof AdminError)) throw error;
    if (error.status === "none" && options.origin === "default") {
      throw new AdminError(`${error.message}; for a cluster, use --context or --kubeconfig`);
    }
    if (error.status !== 404) throw error;
  });
  if (isMapping(body) && Array.isArray(body["sites"]) && body["sites"].every(isSite)) {
    return body as unknown as Fleet;
  }
  throw new AdminError(
    `${options.admin} has no view of the fleet; check that it is a receiver's admin address, and upgrade that receiver`,
  );
}

function isSite(value: unknown): boolean {
  return isMapping(value) && Array.isArray(value["problems"]) &&
    ["name", "source", "state"].every((key) => typeof value[key] === "string");
}

async function printFleet(
  fleet: Fleet,
  name: string | undefined,
  flags: FleetFlags,
): Promise<number> {
  const { out, err } = standardScreens();
  const site = name === undefined ? undefined : findSite(fleet, name);
  if (name !== undefined && site === undefined) {
    await err.write(`error: ${escapeControls(explainMissingSite(fleet, name))}\n`);
    return EXIT.failure;
  }
  if (fleet.incomplete !== undefined) {
    await err.write(`warning: sites may be missing: ${escapeControls(fleet.incomplete)}\n`);
  }
  const selected = listFleet(fleet, { ...flags, states: flags.state });
  if (flags.format === "json") {
    await out.write(`${safeJson(site ?? selected, 2)}\n`);
    return EXIT.ok;
  }
  const width = out.size()?.columns;
  const layout = { colours: out.colours, now: Date.now(), ...(width && { width }) };
  const lines = site ? siteLines(site, layout) : fleetLines(selected, fleet.sites.length, layout);
  await out.write(`${lines.join("\n")}\n`);
  return EXIT.ok;
}
