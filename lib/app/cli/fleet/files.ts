/** Compares the fleet with the sites' folders for `pinnace fleet --files`, and waits for them. */
import type { Fleet, FleetSite } from "../../../base/model/fleet.ts";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { compareFiles, type FileComparison } from "../../../sites/fleet/file_comparison.ts";
import { shortName } from "../../../sites/fleet/fleet.ts";
import { explainMissingSite, findSite } from "../../../sites/fleet/query.ts";
import type { SiteFolders } from "./site_folders.ts";
import type { FleetSource } from "./source.ts";

export interface ComparedSite extends FleetSite {
  readonly files: FileComparison;
}

/** A site, or a folder without one, that keeps the wait from ending. */
export interface Lack {
  readonly name: string;
  readonly lacks: string;
}

export interface ComparedFleet extends Fleet {
  /** The sites that lack something come first. */
  readonly sites: readonly ComparedSite[];
  readonly foldersWithoutSite: readonly string[];
  readonly waitingFor: readonly Lack[];
  /** Whether `waitingFor` is empty. */
  readonly synced: boolean;
}

export interface WaitOptions {
  /** In milliseconds. 0 checks once. */
  readonly timeout: number;
  /** Called from time to time, when the reasons for waiting have changed. */
  readonly onProgress: (waitingFor: readonly Lack[]) => Promise<void>;
  readonly clock?: Clock;
}

/** In milliseconds. A site reports at most once a second. */
const POLL_INTERVAL = 1000;

/**
 * The milliseconds within which a receiver learns that a site has loaded other files. After a revert,
 * the report from before the reverted commit matches the folder again, so no earlier one is trusted.
 */
const REPORT_DELAY = 3000;

/** A signal ends the process, so nothing interrupts a pause. */
const NEVER = new AbortController().signal;

/** Returns only the folder of the site with this name or SPIFFE ID, which may be missing. */
export function folderOfSite(folders: SiteFolders, name: string): SiteFolders {
  const expected = folders.get(shortName(name));
  return new Map(expected && [[name, expected]]);
}

export function compareFleet(fleet: Fleet, folders: SiteFolders): ComparedFleet {
  const compared = fleet.sites.map((site) => {
    const expected = folders.get(site.name) ?? folders.get(site.source);
    return { ...site, files: compareFiles(site, expected) };
  });
  const { lacking = [], others = [] } = Object.groupBy(
    compared,
    ({ files }) => files.lacks === undefined ? "others" : "lacking",
  );
  const foldersWithoutSite = [...folders.keys()].filter((name) => !findSite(fleet, name));
  const lackOfFolder = (name: string): Lack => {
    const expected = folders.get(name)!;
    return { name, lacks: "error" in expected ? expected.error : explainMissingSite(fleet, name) };
  };
  const waitingFor = [
    ...lacking.map(({ name, files }) => ({ name, lacks: files.lacks! })),
    ...foldersWithoutSite.map(lackOfFolder),
  ];
  const sites = [...lacking, ...others];
  return { ...fleet, sites, foldersWithoutSite, waitingFor, synced: waitingFor.length === 0 };
}

/** Returns the comparison once it is `synced`, or the last one at the timeout. */
export async function waitForFiles(
  source: FleetSource,
  folders: SiteFolders,
  { timeout, onProgress, clock = monotonicClock }: WaitOptions,
): Promise<ComparedFleet> {
  const deadline = clock.now() + timeout;
  const trustedFrom = clock.now() + REPORT_DELAY;
  while (clock.now() < deadline) {
    const isTrusted = clock.now() >= trustedFrom;
    let waitingFor: readonly Lack[];
    try {
      let compared = compareFleet(await source.poll(), folders);
      if (compared.synced && isTrusted) compared = compareFleet(await source.read(), folders);
      if (compared.synced && isTrusted) return compared;
      waitingFor = compared.waitingFor;
    } catch (error) {
      if (!source.isOutage(error)) throw error;
      waitingFor = [{ name: "receiver", lacks: errorMessage(error) }];
    }
    if (waitingFor.length > 0) await onProgress(waitingFor);
    await clock.sleep(Math.max(0, Math.min(POLL_INTERVAL, deadline - clock.now())), NEVER);
  }
  return compareFleet(await source.read(), folders);
}
