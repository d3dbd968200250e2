/** The standby machine of a site: what keeps it from taking over, and how commands say that. */
import { isMapping } from "../util/is_mapping.ts";
import { editionOf, isSameEdition, supersedes } from "./edition.ts";
import type { SiteReport, StandbyContact } from "./fleet.ts";
import type { Machine, ServedEdition } from "./machines.ts";
import type { Box, TunnelPlacement } from "./tunnel.ts";
import { RECONNECT_PHRASES } from "./wire_phrases.ts";

export const STANDING_BY = "this machine stands by while the receiver serves the site's other one";

/** The reason with which the served stream ends when the site's other machine takes over. */
export const MACHINE_CHANGED = `the active machine of this ${RECONNECT_PHRASES.abortedSingular}`;

const STANDBY_OBSTACLES = ["unreported", "otherFiles", "registry", "cutOff"] as const;

export type StandbyObstacle = typeof STANDBY_OBSTACLES[number];

/** The reason why a site with two machines has no failover. */
export type FailoverFault = StandbyObstacle | "absent";

/** With the feature `failover`, the request for this collection has a {@link FailoverFault}. */
export const FAILOVER_TYPE = "$failover";

/** A receiver's word to a machine that stands by. */
export interface StandbyVerdict {
  /** The content of the edition that it has judged. */
  readonly content?: string | undefined;
  readonly obstacle?: StandbyObstacle | undefined;
  /** Whether the active machine has that edition too, and the receiver has confirmed all of it. */
  readonly isServed: boolean;
  /** Set while no machine is served. */
  readonly isVacant: boolean;
}

/** `fault` continues a sentence whose subject is the machine. */
export interface ObstacleText {
  readonly fault: string;
  readonly remedy: string;
}

const OBSTACLE_TEXTS: Readonly<Record<StandbyObstacle, ObstacleText>> = {
  unreported: {
    fault: "has not reported a configuration",
    remedy: "if that lasts, correct the errors in that machine's `pinnace status`",
  },
  otherFiles: {
    fault: "has other files",
    remedy: "give it the active machine's files and variables, and the same pin or confirmation",
  },
  registry: {
    fault: "cannot reach a registry that the active machine reached",
    remedy: "restore that machine's connection to the registry",
  },
  cutOff: { fault: "reaches none of its backends", remedy: "check that machine's network" },
};

export const ABSENT: ObstacleText = {
  fault: "is not connected",
  remedy: "start its edge, or run `pinnace check` there",
};

/** No process has this name. */
const NO_BOX: Box = { process: "", digest: undefined };

/** Whether an edge stands by at one of its sinks. */
export function standsBy(
  sink: { readonly links: readonly { readonly isStandby?: boolean | undefined }[] },
): boolean {
  return sink.links.some(({ isStandby }) => isStandby);
}

/**
 * Returns the reason why a machine could not replace the active one, if there is any. The election,
 * the fleet and the standby's own status all go by this.
 */
export function obstacleOf(
  { machine, report }: { readonly machine: Machine; readonly report?: SiteReport | undefined },
  served: ServedEdition | undefined,
): StandbyObstacle | undefined {
  const edition = editionOf(report);
  if (report === undefined || edition === undefined) return "unreported";
  if (served === undefined) return undefined;
  const wasActive = machine === served.machine;
  // An old backup, or an example, has never had the served edition.
  if (!isSameEdition(edition, served) && !supersedes({ machine, report }, served)) {
    return "otherFiles";
  }
  if (!wasActive && report.counts.registryOutages > (served.outages ?? 0)) return "registry";
  return report.reach === "none" ? "cutOff" : undefined;
}

/** Call it only for a site whose two machines both have a key. */
export function failoverFaultOf(
  standby: StandbyContact | undefined,
  served: ServedEdition | undefined,
): FailoverFault | undefined {
  return standby === undefined ? "absent" : obstacleOf(standby, served);
}

/** Returns undefined for an empty text, and for a fault of a later release. */
export function parseFailoverFault(text: string | undefined): FailoverFault | undefined {
  return text === "absent" ? text : STANDBY_OBSTACLES.find((known) => known === text);
}

/** Returns a fault as the active machine's commands state it. */
export function describeFailoverFault(
  cause: FailoverFault,
): { readonly message: string; readonly remedy: string } {
  const { fault, remedy } = cause === "absent" ? ABSENT : OBSTACLE_TEXTS[cause];
  return { message: `the site's other machine ${fault}, so it cannot take over`, remedy };
}

/**
 * Returns the part of a tunnel's placement that depends on the standby. If the active machine reaches
 * no backend, and the standby cannot take over, no box is served. The standby's tunnel then carries
 * the backends that it lists, as it would if the active machine had stopped.
 */
export function placeTunnels(
  served: Box | undefined,
  active: SiteReport | undefined,
  standby: StandbyContact | undefined,
): Pick<TunnelPlacement, "served" | "standbyMachine" | "isStandbyReady"> {
  const isStandbyReady = standby !== undefined && standby.unreadySince === undefined;
  const box = isBypassed(active, standby) ? NO_BOX : served;
  return { served: box, standbyMachine: standby?.machine, isStandbyReady };
}

/** Whether the tunnel of a standby that cannot take over is used in place of the active machine's. */
export function isBypassed(
  active: SiteReport | undefined,
  standby: StandbyContact | undefined,
): boolean {
  const { usesTunnel = false, reach } = standby?.report ?? {};
  const reachesBackends = usesTunnel && reach === undefined;
  return active?.reach === "none" && reachesBackends && standby?.unreadySince !== undefined;
}

/** `revoke` says how to revoke the other machine. Pass it while no machine is served. */
export function describeObstacle(obstacle: StandbyObstacle, revoke?: string): ObstacleText {
  const { fault, remedy } = OBSTACLE_TEXTS[obstacle];
  if (revoke === undefined || obstacle === "unreported") return { fault, remedy };
  return {
    fault,
    remedy: "start the site's other machine; to serve the files of this one instead, " +
      `save any change to them, such as a comment, or revoke the other one (${revoke})`,
  };
}

/** Returns a verdict as the standby's own commands state it. It has a remedy only for a fault. */
export function describeVerdict(
  verdict: Omit<StandbyVerdict, "content"> | undefined,
): { readonly message: string; readonly remedy?: string } {
  if (verdict === undefined) {
    return { message: "the receiver has not said whether this machine's files are served" };
  }
  const { obstacle, isServed, isVacant } = verdict;
  if (obstacle === undefined) {
    const files = isServed ? "has the served configuration" : "has files that are not served yet";
    return { message: `this machine ${files}, and takes over when needed` };
  }
  const revoke = isVacant ? "`pinnace fleet` has the command" : undefined;
  const { fault, remedy } = describeObstacle(obstacle, revoke);
  const lead = isVacant ? "no machine of the site is served, and " : "";
  return { message: `${lead}this machine cannot take over, because it ${fault}`, remedy };
}

/** Returns undefined unless the text is a verdict. */
export function parseVerdict(text: string): StandbyVerdict | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!isMapping(value)) return undefined;
  const obstacle = STANDBY_OBSTACLES.find((known) => known === value["obstacle"]);
  // An obstacle of a later release must not read as none.
  if (obstacle !== value["obstacle"]) return undefined;
  return {
    content: typeof value["content"] === "string" ? value["content"] : undefined,
    obstacle,
    isServed: value["isServed"] === true,
    isVacant: value["isVacant"] === true,
  };
}
