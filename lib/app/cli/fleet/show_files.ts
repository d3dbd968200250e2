/** Implements `pinnace fleet --files`. */
import { join } from "node:path";
import type { SiteState } from "../../../base/model/fleet.ts";
import { duration } from "../../../base/util/display.ts";
import { plural } from "../../../base/util/text.ts";
import {
  explainMissingSite,
  findSite,
  type FleetFilter,
  listFleet,
} from "../../../sites/fleet/query.ts";
import { shortName } from "../../../sites/fleet/fleet.ts";
import { linesToText, SetupError } from "../certs/setup_error.ts";
import { EXIT } from "../exit.ts";
import { safeJson, type Screen, standardScreens } from "../output/terminal.ts";
import { TIMEOUT } from "../status/flags.ts";
import { type ComparedFleet, folderOfSite, waitForFiles } from "./files.ts";
import { filesLines, lackLines, noteLines, progressLine, restartLines } from "./files_text.ts";
import { readSiteFolders, type SiteFolders } from "./site_folders.ts";
import type { FleetSource } from "./source.ts";
import { layoutOf } from "./text.ts";

/** The flags that decide what is waited for and shown. */
export interface ShowFlags extends Omit<FleetFilter, "states"> {
  readonly state?: readonly SiteState[];
  readonly format?: "text" | "json";
  readonly wait?: boolean;
  /** In milliseconds. */
  readonly timeout?: number;
}

/** Returns the folders to compare. Throws {@link SetupError} if there is none. */
export function chooseFolders(folder: string, name: string | undefined): SiteFolders {
  const all = readSiteFolders(folder);
  if (name === undefined) return all;
  const one = folderOfSite(all, name);
  if (one.size > 0) return one;
  throw new SetupError(
    `${join(folder, shortName(name), "pinnace.yaml")} does not exist`,
    "check the site's name, and the folder of --files",
  );
}

/** Returns the exit code. Only with `--wait` does it depend on the state of the sites. */
export async function showFiles(
  source: FleetSource,
  folders: SiteFolders,
  name: string | undefined,
  flags: ShowFlags,
): Promise<number> {
  const { out, err } = standardScreens();
  const isReadable = folders.values().every((expected) => "digest" in expected);
  const timeout = flags.wait && isReadable ? flags.timeout ?? TIMEOUT.default : 0;
  const fleet = await waitForFiles(source, folders, { timeout, onProgress: progressTo(err) });
  if (name !== undefined && findSite(fleet, name) === undefined) {
    await err.write(linesToText([`error: ${explainMissingSite(fleet, name)}`]));
    return EXIT.failure;
  }
  if (fleet.incomplete !== undefined) {
    await err.write(linesToText([`warning: sites may be missing: ${fleet.incomplete}`]));
  }
  await out.write(`${resultLines(fleet, name, flags, out).join("\n")}\n`);
  const remarks = [...noteLines(fleet.sites), ...restartLines(fleet.sites)];
  if (remarks.length > 0) await err.write(linesToText(remarks));
  if (!flags.wait || fleet.synced) return EXIT.ok;
  const sites = plural(fleet.waitingFor.length, "site");
  const lead = isReadable
    ? `error: the files of ${sites} are not confirmed after ${duration(timeout)}:`
    : "error: a site's folder has an error, and waiting would not help:";
  await err.write(linesToText([lead, ...lackLines(fleet.waitingFor, "  ")]));
  return EXIT.failure;
}

/** A filter selects the rows, but not the sites to wait for. */
function resultLines(
  fleet: ComparedFleet,
  name: string | undefined,
  flags: ShowFlags,
  out: Screen,
): string[] {
  const site = name === undefined ? undefined : findSite(fleet, name);
  const listed = listFleet(fleet, { ...flags, states: flags.state });
  if (flags.format === "json") return [safeJson(site ?? listed, 2)];
  const table = filesLines({ ...fleet, sites: site ? [site] : listed.sites }, layoutOf(out));
  return flags.wait || fleet.synced ? table : [...table, "", ...lackLines(fleet.waitingFor)];
}

function progressTo(screen: Screen): (waitingFor: ComparedFleet["waitingFor"]) => Promise<void> {
  let last = "";
  return async (waitingFor) => {
    const line = progressLine(waitingFor);
    if (line !== last) await screen.write(`${line}\n`);
    last = line;
  };
}
