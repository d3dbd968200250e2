/** Compares the files that sites report with those that they should run. No I/O. */
import type {
  FileObstacle,
  FleetSite,
  ReportedFiles,
  RestartKey,
  SiteProblem,
} from "../../base/model/fleet.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import { isRefusedObject, reportsIneffectiveEdit } from "./remedies.ts";
import { expectedStandby } from "./standby.ts";

/** The digest of the files in a site's folder, or the reason why it cannot be computed. */
export type ExpectedFiles = { readonly digest: string } | { readonly error: string };

export interface FileComparison {
  readonly state: "current" | "differ" | "not known" | "no folder";
  /** Whether the site is connected and current, and the receiver has confirmed its files. */
  readonly isConfirmed: boolean;
  /** Why a site with a folder is not confirmed. Sites with the same cause have the same text. */
  readonly lacks?: string;
  /** Set if the site lacks nothing although it is not connected. */
  readonly note?: string;
  /** The keys of the current files that take effect only when the edge restarts. */
  readonly needsRestart?: readonly RestartKey[];
}

const SEE_SITE = "see `pinnace fleet SITE`";
const SEE_STATUS = "see `pinnace status` at the site";

const OBSTACLES: Readonly<Record<FileObstacle, string>> = {
  errors: `the site refuses its files, which have an error; ${SEE_SITE}`,
  loading: "the site is loading its files",
  held: `the site holds a removal until it is confirmed; ${SEE_SITE}`,
  pinned: "the site serves a pinned snapshot; to end that, run `pinnace snapshots unpin` there",
  receiverPinned:
    "the receiver serves a pinned snapshot; to end that, run `pinnace snapshots unpin` there",
  withheld: `the site pushes nothing yet; ${SEE_STATUS}`,
  wave: `the change has not reached this receiver's wave; ${SEE_STATUS}`,
  checking: "a new endpoint has not had its first health check",
  rejected: `the receiver has rejected a push; ${SEE_STATUS}`,
  blocked: `the receiver blocks or holds a part of the files; ${SEE_SITE}`,
  unrequested: `the receiver does not accept every kind of object in the files; ${SEE_STATUS}`,
  staged: "a change is still going through its stages",
  unanswered: "the receiver has not confirmed the files yet",
};

/** The obstacles of an edge whose receiver requests nothing. */
const UNASKED: readonly FileObstacle[] = ["unrequested", "unanswered"];

export function compareFiles(site: FleetSite, expected: ExpectedFiles | undefined): FileComparison {
  if (expected === undefined) return { state: "no folder", isConfirmed: false };
  if ("error" in expected) return lacking("not known", expected.error);
  if (site.state === "revoked") return lacking("not known", "the site is revoked");
  if (!site.isConnected) return judgeOffline(site, expected.digest);
  const files = site.report?.files;
  if (files === undefined) return lacking("not known", "the site has not reported its files");
  if (files.digest === undefined) {
    return lacking(stateWithoutDigest(files), describeObstacle(files));
  }
  if (files.digest !== expected.digest) {
    return lacking("differ", "the site has loaded other files than those in its folder");
  }
  const active = judgeCurrent(site, files);
  const standby = active.isConfirmed ? standbyLack(site, expected.digest) : undefined;
  const keys = [files, site.standby?.report?.files].flatMap((one) => one?.needsRestart ?? []);
  return {
    ...standby ?? active,
    ...(keys.length > 0 && { needsRestart: [...new Set(keys)] }),
  };
}

/** An absent site's unchanged folder is in effect while the receiver serves what the site last sent. */
function judgeOffline(site: FleetSite, digest: string): FileComparison {
  const files = site.report?.files;
  if (files?.digest !== digest || !files.isConfirmed) {
    return lacking("not known", "the site is not connected, and has not confirmed these files");
  }
  const fault = site.problems.find((one) => isRefusedObject(one) || reportsIneffectiveEdit(one));
  if (fault) return lacking("not known", `the site is not connected; ${describeProblem(fault)}`);
  const { unreadKinds = [] } = site;
  const right = `the right to list ${unreadKinds.join(" and ")} objects`;
  if (unreadKinds.includes(SERVICE_ENTRY) || unreadKinds.includes(WORKLOAD_ENTRY)) {
    return lacking("not known", `the site is not connected, and judging it needs ${right}`);
  }
  const doubt =
    `; another object may have displaced one of its own since, which is not known without ${right}`;
  const note = "the site is not connected, but had confirmed these files before it left" +
    (unreadKinds.length > 0 ? doubt : "");
  return standbyLack(site, digest) ?? { state: "not known", isConfirmed: false, note };
}

/** A standby pushes nothing, so it need only have loaded the files, and be ready to push them. */
function standbyLack(site: FleetSite, digest: string): FileComparison | undefined {
  if (site.standby === undefined) {
    return expectedStandby(site) && lacking("not known", "the standby is not connected");
  }
  const files = site.standby.report?.files;
  if (files === undefined) return lacking("not known", "the standby has not reported its files");
  if (files.digest !== undefined && files.digest !== digest) {
    return lacking("differ", "the standby has loaded other files than those in the site's folder");
  }
  const { obstacle = "unanswered" } = files;
  if (files.digest !== undefined && UNASKED.includes(obstacle)) return undefined;
  const state = files.digest === undefined ? stateWithoutDigest(files) : "current";
  return lacking(state, `at the standby, ${OBSTACLES[obstacle]}`);
}

function stateWithoutDigest({ obstacle }: ReportedFiles): FileComparison["state"] {
  return obstacle === "errors" ? "differ" : "not known";
}

function judgeCurrent(site: FleetSite, files: ReportedFiles): FileComparison {
  if (!files.isConfirmed) return lacking("current", describeObstacle(files));
  // The receiver knows of a refusal, as after a change of grants, before the site reports it.
  if (site.problems.some(isRefusedObject)) return lacking("current", OBSTACLES.blocked);
  const ineffective = site.problems.find(reportsIneffectiveEdit);
  if (ineffective === undefined) return { state: "current", isConfirmed: true };
  return lacking("current", describeProblem(ineffective));
}

function describeProblem({ subject, message, remedy = SEE_SITE }: SiteProblem): string {
  return `${subject ? `${subject}: ` : ""}${message}; ${remedy}`;
}

function lacking(state: FileComparison["state"], lacks: string): FileComparison {
  return { state, isConfirmed: false, lacks };
}

function describeObstacle({ obstacle = "unanswered" }: ReportedFiles): string {
  return OBSTACLES[obstacle];
}
