/** The problems of single services: failing backends, blocked objects and filters. */
import { ISTIOD } from "../../../base/model/alerts.ts";
import {
  awaitsIstiod,
  type BlockCause,
  CLUSTER_OUTAGE,
  isFault,
} from "../../../base/model/blocks.ts";
import { PRIMARY_ADVICE } from "../../../base/model/check_results.ts";
import { serviceOf } from "../../../base/model/cluster_move.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { heldCause } from "../../../core/safety/guard.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { NO_ENDPOINTS } from "../../../sites/fleet/service_health.ts";
import type { BlockedItem } from "../blocked_schema.ts";
import type { EndpointHealth } from "../checks_schema.ts";
import { remedyOfBlock } from "../receiver_commands.ts";
import type { Status } from "../status_schema.ts";
import { fleetRemedy, nameSome, type Problem, sitesAtFault } from "./problem.ts";

export const REPAIR_BACKEND = "start or repair the backend, or correct the service's `healthCheck`";

/** The alerts that have the cause and the remedy of a service's health. */
const HEALTH_ALERTS: readonly string[] = ["failingOpen", "noPrimary", "severalPrimaries"];

/** Returns the services whose checks fail, and then those of which a tunnel or a site says so. */
export function* backendProblems(status: Status): Iterable<Problem> {
  const { alerts, health, serviceHealth: { services: ailing = [] } = {}, services } = status;
  const alerted = new Set(
    alerts.filter(({ kind }) => HEALTH_ALERTS.includes(kind)).map(({ subject }) => subject),
  );
  const about = (subject: string): Omit<Problem, "cause"> => {
    if (services?.listed.some(({ name, shares }) => name === subject && shares?.hasIdleMachines)) {
      const remedy =
        "the pods get all traffic; remove the service, unless the machines must stand in";
      return { code: "backendsFailing", severity: "note", subject, remedy };
    }
    const isDown = ailing.some(({ name, state }) => name === subject && state === "failing");
    return { code: "backendsFailing", severity: isDown ? "error" : "warning", subject };
  };
  const failing = (health?.endpoints ?? []).filter(isFailing)
    .filter(({ service, role }) => role === "standby" || !alerted.has(service));
  for (const [error = "no details", alike] of Map.groupBy(failing, (one) => one.lastError)) {
    const cause = `the health check of ${addressesOf(alike)} fails: ${error}`;
    yield* alike.map(({ service }) => ({ remedy: REPAIR_BACKEND, ...about(service), cause }));
  }
  for (const one of health?.endpoints ?? []) {
    const { service: subject, advice: remedy } = one;
    if (remedy === undefined) continue;
    const cause = `MySQL at ${addressesOf([one])} is slow to deny the health check's login`;
    yield { code: "slowLogin", severity: "warning", subject, cause, remedy };
  }
  // The alert waits for a failover to end, but a second primary is wrong at once.
  const contested = (health?.endpoints ?? [])
    .filter(({ service, isContested }) => isContested && !alerted.has(service));
  for (const [subject, alike] of Map.groupBy(contested, ({ service }) => service)) {
    const cause = `several endpoints pass the check for a primary (${addressesOf(alike)})`;
    const remedy = PRIMARY_ADVICE.several;
    yield { code: "severalPrimaries", severity: "error", subject, cause, remedy };
  }
  const explained = alerted.union(
    new Set([...failing, ...contested].map(({ service }) => service)),
  );
  for (const { name, state, reason = state } of ailing) {
    // A service beyond the list is only counted, because its site is not known.
    const listed = services?.listed.find((one) => one.name === name);
    if (listed === undefined || explained.has(name)) continue;
    const [site] = sitesAtFault(listed, status);
    yield { ...about(name), cause: reason, site, ...remedyFor(reason, site, status) };
  }
}

function addressesOf(endpoints: readonly EndpointHealth[]): string {
  return nameSome(endpoints.map(({ address, port }) => formatHostPort(address, port)));
}

function isFailing({ state, waiting = false, failures }: EndpointHealth): boolean {
  return state === "unhealthy" || (waiting && failures > 0);
}

function remedyFor(reason: string, site: string | undefined, status: Status): Partial<Problem> {
  if (reason === NO_ENDPOINTS.reason) {
    return { remedy: "list a backend under `endpoints`, or remove the service" };
  }
  if (site !== undefined) return fleetRemedy(status, site);
  const dead = status.sinks.flatMap(({ tunnels = [] }) => tunnels)
    .flatMap(({ deadBackends = [] }) => deadBackends).map(({ target }) => target);
  if (dead.length === 0) return { remedy: "start or repair its backends" };
  const remedy = "start the backend, or correct the endpoint";
  return { remedy: `the tunnel cannot connect to ${nameSome(dead)}; ${remedy}` };
}

export function* blockProblems(status: Status): Iterable<Problem> {
  const { blocked, replica, services } = status;
  const subjectOf = ({ name }: BlockedItem): string => serviceOf(name);
  // The objects of one service that need one remedy have one cause.
  const groups = Map.groupBy(blocked?.objects ?? [], (one) => `${subjectOf(one)} ${one.remedy}`);
  for (const alike of groups.values()) {
    const cause = reasonOf(alike);
    yield* alike.map((block): Problem => ({
      code: "blocked",
      severity: isFault(block) || awaitsIstiod(block as BlockCause) ? "error" : "note",
      subject: subjectOf(block),
      cause,
      remedy: remedyOfBlock(block, status),
      causedBy: ownCauseOf(block, status),
      site: block.source,
      since: block.since,
      origin: block,
    }));
  }
  // A replica has the blocks, with their codes, of only the sites that are connected to it.
  for (const { name: subject, site, delivery: { state, code } } of services?.listed ?? []) {
    if (!replica || !site || code !== undefined || !["blocked", "outdated"].includes(state)) {
      continue;
    }
    const cause = "refused by the receiver";
    yield {
      code: "blocked",
      severity: "error",
      subject,
      cause,
      site,
      ...fleetRemedy(status, site),
    };
  }
}

/** The reason of a service that waits for its rule names fields of that rule, not of the file. */
function reasonOf(alike: readonly BlockedItem[]): string {
  const first = alike[0]!;
  const rule = alike.find(({ kind }) => kind === SERVICE_ENTRY)?.waitsFor;
  if (!isFault(first) || !rule?.startsWith("DestinationRule ")) return first.reason;
  return "waits for its DestinationRule, so that no request goes without `tls` or its other " +
    `settings. That rule is blocked: ${first.reason}`;
}

/** This instance's own holds, and its own loss of istiod or a cluster, have a problem with a better remedy. */
function ownCauseOf(block: BlockedItem, { alerts, services }: Status): Problem["causedBy"] {
  const { code, reason, remedy, destination, source } = block;
  if (source !== undefined && reason === CLUSTER_OUTAGE.reason) return "sinkBehind";
  if (code === "staged" && services?.isIstiodMissing) {
    return destination === ISTIOD || source !== undefined ? "istiodGone" : undefined;
  }
  // The subject of the alert is the source, or the ID of a sink's hold.
  const isOwnHold = code === "held" &&
    alerts.some(({ kind, subject: id = "" }) =>
      kind === "held" && (id === source || remedy === heldCause({ id, message: "" }).remedy)
    );
  return isOwnHold ? "held" : undefined;
}

export function filterProblems({ services }: Status): Problem[] {
  return (services?.listed ?? []).filter(({ reachesNoSink }) => reachesNoSink).map(({ name }) => ({
    code: "filtered",
    severity: "warning",
    subject: name,
    cause: "filters keep it from every sink",
    remedy: "unless that is meant, correct the rule in `peers` that matches the sink, the " +
      "sink's `collections`, or the service's labels",
  }));
}
