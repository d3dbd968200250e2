/** Implements `pinnace fleet`. */
import { receiverFlagsOf, withReceiverFlags } from "../../admin/receiver_commands.ts";
import { statusSchema } from "../../admin/status_schema.ts";
import { escapeControls } from "../../../base/util/display.ts";
import {
  explainMissingSite,
  findSite,
  type FleetFilter,
  listFleet,
} from "../../../sites/fleet/query.ts";
import type { Fleet, FleetSite, SiteState } from "../../../base/model/fleet.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import { runAdminCommand } from "../admin/command.ts";
import type { Located } from "../admin/locate.ts";
import { hasDefaultCluster } from "../cluster/default_kubeconfig.ts";
import { SideError } from "../diff/side.ts";
import { EXIT } from "../exit.ts";
import { safeJson, type Screen, standardScreens } from "../output/terminal.ts";
import type { ReceiverFlags } from "../sites/receiver.ts";
import { fetchFleet, findFolderReceiver, findLocalReceiver } from "./local_receiver.ts";
import { fetchEntries, listServices, type ShowFleet, type SiteDetails } from "./services.ts";
import { type FleetLayout, fleetLines, siteLines } from "./text.ts";

export interface FleetFlags extends AdminOptions, ReceiverFlags, Omit<FleetFilter, "states"> {
  readonly state?: readonly SiteState[];
  readonly format?: "text" | "json";
}

/**
 * Returns the exit code, which does not depend on the state of the sites. `isNamed` tells whether
 * the user has named an admin API, by a flag or a variable.
 */
export async function showFleet(
  name: string | undefined,
  flags: FleetFlags,
  isNamed: boolean,
): Promise<number> {
  let printed: number = EXIT.ok;
  const show: ShowFleet = async (fleet, detailsOf) => {
    printed = await printFleet(fleet, name, flags, detailsOf);
  };
  const admin = await chooseAdmin(flags, isNamed);
  const read = admin === undefined
    ? await (await import("./cluster.ts")).withClusterFleet(flags, show)
    : await runAdminCommand(
      admin,
      async (located) => await show(await fetchFleet(located), (site) => askDetails(located, site)),
    );
  return read === EXIT.ok ? printed : read;
}

/** Returns undefined if the fleet is to be read from a cluster. */
async function chooseAdmin(flags: FleetFlags, isNamed: boolean): Promise<AdminOptions | undefined> {
  if ((flags.kubeconfig ?? flags.context ?? flags.receiverNamespace) !== undefined) {
    return undefined;
  }
  if (isNamed) return flags;
  const local = await findLocalReceiver(flags);
  if (local !== undefined) return local;
  const hasCluster = hasDefaultCluster();
  const inFolder = await findFolderReceiver(hasCluster);
  if (inFolder !== undefined) return inFolder;
  return hasCluster ? undefined : flags;
}

async function askDetails(located: Located, site: FleetSite): Promise<SiteDetails> {
  try {
    const { data: status } = statusSchema.safeParse(await requestAdmin(located, "/api/v1/status"));
    const receiverFlags = status ? receiverFlagsOf(status) : "";
    if (status?.replica && !(site.isConnected && site.replica === status.instance)) {
      const entries = "this replica knows only those of the sites that are connected to it; " +
        "use --context or --kubeconfig";
      return { entries, receiverFlags };
    }
    const isForwarded = status === undefined || Boolean(status.replica) || status.sinks.length > 0;
    return { entries: await fetchEntries(located, site), isForwarded, receiverFlags };
  } catch (error) {
    if (!(error instanceof AdminError || error instanceof SideError)) throw error;
    return { entries: error.message, receiverFlags: "" };
  }
}

async function printFleet(
  fleet: Fleet,
  name: string | undefined,
  flags: FleetFlags,
  detailsOf: Parameters<ShowFleet>[1],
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
  if (site !== undefined) {
    await printSite(site, await detailsOf(site), flags);
    return EXIT.ok;
  }
  const selected = listFleet(fleet, { ...flags, states: flags.state });
  const lines = flags.format === "json"
    ? [safeJson(selected, 2)]
    : fleetLines(selected, fleet.sites.length, layoutOf(out));
  await out.write(`${lines.join("\n")}\n`);
  return EXIT.ok;
}

async function printSite(
  site: FleetSite,
  { entries, isForwarded, receiverFlags }: SiteDetails,
  { format }: FleetFlags,
): Promise<void> {
  const { out, err } = standardScreens();
  const isListed = typeof entries !== "string";
  if (!isListed) {
    await err.write(`warning: cannot list the site's services: ${escapeControls(entries)}\n`);
  }
  const services = isListed ? listServices(site, entries, isForwarded) : undefined;
  const lines = format === "json"
    ? [safeJson({ ...site, services }, 2)]
    : siteLines(withReceiverFlags(site, receiverFlags), layoutOf(out), services);
  await out.write(`${lines.join("\n")}\n`);
}

function layoutOf(screen: Screen): FleetLayout {
  const width = screen.size()?.columns;
  return { colours: screen.colours, now: Date.now(), ...(width && { width }) };
}
