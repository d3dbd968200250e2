/** Explains the problems of single services: blocked objects, failing backends and findings. */
import { awaitsIstiod, type BlockCause, isFault } from "../../../../base/model/blocks.ts";
import { ISTIOD } from "../../../../base/model/alerts.ts";
import { formatHostPort } from "../../../../base/util/host_port.ts";
import { hasCommand, withoutPrefix } from "../../../../base/util/text.ts";
import { SERVICE_ENTRY } from "../../../../core/snapshot/instances.ts";
import { NO_ENDPOINTS } from "../../../../sites/fleet/service_health.ts";
import type { BlockedItem } from "../../../admin/blocked_schema.ts";
import type { EndpointHealth } from "../../../admin/checks_schema.ts";
import { locationOf } from "../../../admin/finding_location.ts";
import { completeRemedy, receiverFlagsOf } from "../../../admin/receiver_commands.ts";
import { isShownFinding } from "../../../admin/shown_findings.ts";
import type { Status } from "../../../admin/status_schema.ts";
import { fleetRemedy, nameSome, type Problem, problemOf, type Statement } from "./problem.ts";

type Finding = Status["findings"][number];

/** Returns one problem for each remedy. A stage is only a note. */
export function blockProblems(status: Status): Problem[] {
  const objects = (status.blocked?.objects ?? []).filter((one) => !isExplainedAbove(one, status));
  // One command can end several refusals, but a general remedy does not make two causes one.
  const byRemedy = Map.groupBy(
    objects,
    ({ reason, remedy }) => hasCommand(remedy) ? remedy : `${reason} ${remedy}`,
  );
  const here = Array.from(byRemedy.values(), (alike) => {
    const first = alike[0]!;
    const remedy = first.source === undefined
      ? first.remedy
      : completeRemedy(first.remedy, receiverFlagsOf(status));
    const reasons = new Map<string, string>();
    for (const one of alike) reasons.set(one.name, reasons.get(one.name) ?? reasonOf(one, alike));
    const statements = Array.from(reasons, ([subject, message]) => ({ subject, message }));
    const isNote = !isFault(first) && !awaitsIstiod(first as BlockCause);
    return { ...problemOf(statements, remedy), ...(isNote && { isNote }) };
  });
  return [...here, ...refusedElsewhere(status)];
}

/** The reason of a service that waits for its rule names fields of that rule, not of the file. */
function reasonOf({ name, code, reason }: BlockedItem, alike: readonly BlockedItem[]): string {
  const rule = alike.find((one) => one.kind === SERVICE_ENTRY && one.name === name)?.waitsFor;
  if (!isFault({ code }) || !rule?.startsWith("DestinationRule ")) return reason;
  return "waits for its DestinationRule, so that no request goes without `tls` or its other " +
    `settings. That rule is blocked: ${reason}`;
}

/** A replica has the blocks, with their codes, of only the sites that are connected to it. */
function refusedElsewhere(status: Status): Problem[] {
  const { replica, services } = status;
  const refused = (services?.listed ?? []).filter(({ site, delivery: { state, code } }) =>
    replica && site !== undefined && code === undefined && ["blocked", "outdated"].includes(state)
  );
  return Array.from(Map.groupBy(refused, ({ site }) => site!), ([site, alike]) =>
    problemOf(
      alike.map(({ name }) => ({ subject: name, message: "refused by the receiver" })),
      fleetRemedy(status, site),
    ));
}

/** This instance's own holds, and its own loss of istiod, have a problem with a better remedy. */
function isExplainedAbove(block: BlockedItem, { alerts, services }: Status): boolean {
  const { code, remedy, destination, source } = block;
  if (code === "staged") {
    return services?.isIstiodMissing === true && (destination === ISTIOD || source !== undefined);
  }
  const [command] = /pinnace snapshots confirm \w+/.exec(remedy) ?? [];
  return command !== undefined &&
    alerts.some(({ kind, message }) => kind === "held" && message.includes(command));
}

/** Returns one problem for all listed services that no sink gets. */
export function filterProblems({ services }: Status): Problem[] {
  const statements = (services?.listed ?? []).filter(({ reachesNoSink }) => reachesNoSink)
    .map(({ name }) => ({ subject: name, message: "filters keep it from every sink" }));
  const remedy = "unless that is meant, correct the rule in `peers` that matches the sink, the " +
    "sink's `collections`, or the service's labels";
  return statements.length === 0 ? [] : [problemOf(statements, remedy)];
}

/** Returns one problem for each error of a health check, and for each other cause of bad health. */
export function backendProblems(status: Status): Problem[] {
  // The alert of such a service has the cause and the remedy.
  const alerted = status.alerts
    .filter(({ kind }) => kind === "noPrimary" || kind === "severalPrimaries")
    .map(({ subject }) => subject);
  const failing = (status.health?.endpoints ?? [])
    .filter(({ service, role }) => role !== "primary" || !alerted.includes(service))
    .filter(({ state, waiting, failures }) => state === "unhealthy" || (waiting && failures > 0));
  const byError = Map.groupBy(failing, ({ lastError }) => lastError);
  const checked = new Set([...failing.map(({ service }) => service), ...alerted]);
  const others = (status.serviceHealth?.services ?? []).filter(({ name }) => !checked.has(name));
  const sites = new Map(status.services?.listed.map(({ name, site }) => [name, site]));
  const byRemedy = Map.groupBy(
    // A service beyond the list is only counted, because its site is not known.
    others.filter(({ name }) => status.services === undefined || sites.has(name)),
    ({ name, reason }) => remedyFor(reason, sites.get(name), status),
  );
  const unchecked = Array.from(byRemedy, ([remedy, alike]) => {
    const statements = alike.map(({ name, state, reason }) => (
      { subject: name, message: reason ?? state }
    ));
    return problemOf(statements, remedy);
  });
  return [...byError.values().map((alike) => checkProblem(alike, status)), ...unchecked];
}

function checkProblem(endpoints: readonly EndpointHealth[], { alerts }: Status): Problem {
  const { lastError = "no details" } = endpoints[0]!;
  const subjects = endpoints.map(({ service }) => service);
  const addresses = nameSome(endpoints.map(({ address, port }) => formatHostPort(address, port)));
  const statements = [
    `${nameSome(subjects)}: the health check of ${addresses} fails: ${lastError}`,
  ];
  // Such an alert names the service and the effect, and then repeats the error.
  const effects = alerts
    .filter(({ kind, subject = "" }) => kind === "failingOpen" && subjects.includes(subject))
    .map(({ subject, message }) => (
      { subject, message: withoutPrefix(message, `${subject}: `).split("; ")[0]! }
    ));
  if (effects.length > 0) statements.push(...problemOf(effects, undefined).statements);
  const remedy = "start or repair the backend, or correct the service's `healthCheck`";
  return { statements, remedy, subjects };
}

function remedyFor(reason: string | undefined, site: string | undefined, status: Status): string {
  if (reason === NO_ENDPOINTS.reason) {
    return "list a backend under `endpoints`, or remove the service";
  }
  if (site !== undefined) return fleetRemedy(status, site);
  const dead = status.sinks.flatMap(({ tunnels = [] }) => tunnels)
    .flatMap(({ deadBackends = [] }) => deadBackends).map(({ target }) => target);
  return dead.length === 0
    ? "start or repair its backends"
    : `the tunnel cannot connect to ${nameSome(dead)}; start the backend, or correct the endpoint`;
}

/** Returns the errors in the files, which keep their edits from applying. */
export function fileProblems(status: Status): Problem[] {
  const errors = status.findings.filter(({ severity, runtime }) =>
    severity === "error" && !runtime
  );
  return errors.map((one) => {
    const place = [locationOf(one, status), one.subject].filter(Boolean).join(": ");
    const message = `${one.message} [${one.rule}]`;
    return { ...problemOf([{ subject: place || undefined, message }], one.hint), subjects: [] };
  });
}

/** Returns one problem for each rule and hint of the other findings, with errors first. */
export function findingProblems(status: Status): Problem[] {
  const findings = status.findings
    .filter((one) => isShownFinding(one) && (one.runtime || one.severity !== "error"))
    .filter((one) => !repeatsBlock(one, status))
    .toSorted((a, b) => Number(b.severity === "error") - Number(a.severity === "error"));
  const groups = Map.groupBy(findings, ({ rule, hint }) => `${rule} ${hint}`);
  return Array.from(groups.values(), (alike) => ({
    ...problemOf(alike.map(statementOf), remedyOf(alike[0]!, status)),
    cause: alike[0]!.message,
  }));
}

/** A missing TLS rule is an effect of what keeps its sink behind, and that problem has the remedy. */
function remedyOf({ rule, hint }: Finding, { sinks }: Status): string | undefined {
  const isEffect = rule === "sink/not-encrypted" && sinks.some(({ behind }) => behind);
  return isEffect ? undefined : hint;
}

function statementOf({ subject, message, rule }: Finding): Statement {
  return { subject, message: `${message} [${rule}]` };
}

function repeatsBlock({ subject, message, hint }: Finding, { blocked }: Status): boolean {
  return (blocked?.objects ?? []).some(({ name, reason, remedy }) =>
    message.includes(reason) || (remedy === hint && name === subject)
  );
}
