/** Explains the problems that concern no single service: alerts, connections and certificates. */
import { ISTIOD } from "../../../../base/model/alerts.ts";
import { lagPrefix, PRIMARY_REMEDIES } from "../../../../base/model/wire_phrases.ts";
import { duration } from "../../../../base/util/display.ts";
import { commandsWith, forgetArguments, plainCommand } from "../../../../base/util/shell.ts";
import { plural, withoutPrefix } from "../../../../base/util/text.ts";
import { whyDown } from "../../../../base/model/tunnel.ts";
import { hasBlockList } from "../../../admin/block_lists.ts";
import { expiryRemedy, isExpiryProblem } from "../../../admin/certificate_remedy.ts";
import { completeRemedy, receiverFlagsOf } from "../../../admin/receiver_commands.ts";
import type { Status } from "../../../admin/status_schema.ts";
import { ACK_OVERDUE_MS, EXPIRY_WARNING_MS } from "../../../admin/thresholds.ts";
import { fleetRemedy, nameSome, type Problem } from "./problem.ts";

type Alert = Status["alerts"][number];
type Sink = Status["sinks"][number];

/** The state of the sinks and the checks tells the same sooner, and that of the peers in more detail. */
const REPLACED_ALERTS: readonly string[] = ["sinkBehind", "tunnelDown", "failingOpen"];

/** These alerts explain why objects are blocked. */
const CAUSING_ALERTS: readonly string[] = ["held", "istiodGone"];

const NOT_ACKNOWLEDGED = "has not acknowledged";

const AFTER_NACK = "change or revert what it rejected; if the fault was its own, make it reconnect";

const ALERT_REMEDIES: Readonly<Record<string, string>> = {
  refused: AFTER_NACK,
  noPrimary: PRIMARY_REMEDIES.none,
  severalPrimaries: PRIMARY_REMEDIES.several,
};

export function causingAlerts(status: Status): Problem[] {
  const alerts = status.alerts.filter(({ kind }) => CAUSING_ALERTS.includes(kind));
  const blockedAs = (code: string): string[] =>
    (status.blocked?.objects ?? []).filter((one) => one.code === code).map(({ name }) => name);
  const problems = alerts.map((alert): Problem => ({
    ...alertProblem(alert, status),
    subjects: blockedAs(alert.kind === "held" ? "held" : "staged"),
  }));
  const isAlerted = alerts.some(({ kind }) => kind === "istiodGone");
  if (!status.services?.isIstiodMissing || isAlerted) return problems;
  const forget = commandsWith(status.commandFlags)(...forgetArguments(ISTIOD));
  return [...problems, {
    statements: ["no istiod is connected any more, so changes reach no proxy"],
    subjects: blockedAs("staged"),
    remedy:
      `check that it runs and can reach this instance; if it is gone for good, run: ${forget}`,
  }];
}

/** Returns a list for each kind of alert, so that many of one kind hide no other. */
export function otherAlerts(status: Status): Problem[][] {
  const alerts = status.alerts
    .filter(({ kind }) => !CAUSING_ALERTS.includes(kind) && !REPLACED_ALERTS.includes(kind))
    .filter(({ message }) => !repeatsBlocks(message, status));
  const byKind = Map.groupBy(alerts, ({ kind }) => kind);
  return Array.from(byKind.values(), (alike) => alike.map((one) => alertProblem(one, status)));
}

function alertProblem({ kind, message }: Alert, status: Status): Problem {
  const isAboutGrant = kind === "exceedsGrants" || kind === "hostContested";
  const text = isAboutGrant ? completeRemedy(message, receiverFlagsOf(status)) : message;
  const remedy = ALERT_REMEDIES[kind];
  return { statements: [text], ...(remedy && { remedy }) };
}

function repeatsBlocks(message: string, { blocked }: Status): boolean {
  return blocked !== undefined && hasBlockList(message);
}

/** `now` is in milliseconds since the epoch, here and below. */
export function certificateProblems({ certificates }: Status, now: number): Problem[] {
  return certificates.flatMap((certificate): Problem[] => {
    const { use, subject, notAfter, warnAt, unsaved, problem } = certificate;
    const name = `the certificate for ${use}`;
    const isExpiry = isExpiryProblem(certificate);
    if (problem !== undefined && !isExpiry) {
      return [{ statements: [`${name} is unusable: ${problem}`], cause: problem }];
    }
    if (notAfter === undefined) return [];
    const left = Date.parse(notAfter) - now;
    const isDue = warnAt === undefined ? left <= EXPIRY_WARNING_MS : now >= Date.parse(warnAt);
    if (isDue || isExpiry) {
      const expiry = left <= 0 ? `expired ${duration(-left)} ago` : `expires in ${duration(left)}`;
      const remedy = expiryRemedy(certificate, now);
      return [{ statements: [`${name} (${subject}) ${expiry}`], remedy, cause: problem }];
    }
    return unsaved ? [{ statements: [`${name} is not saved: ${unsaved}`], cause: unsaved }] : [];
  });
}

export function servingProblems({ withheld = [], listen }: Status): Problem[] {
  const closed = listen.filter(({ alive }) => !alive)
    .map(({ address, problem = "Pinnace is reopening it" }) => ({
      statements: [`the port ${address} is not open: ${problem}`],
      cause: problem,
    }));
  const reasons = withheld.map(({ message }) => ({
    statements: [`peers are not served: ${message}`],
    cause: message,
  }));
  return [...closed, ...reasons];
}

/** Any other instance may still be waiting for its first client. */
export function unreadReceiver({ sites, sinks, peers, services }: Status): Problem[] {
  const isRead = sinks.length + peers.length > 0 || services?.isIstiodMissing;
  if (sites === undefined || isRead || !services?.count) return [];
  return [{
    statements: ["nothing reads this receiver, so its services reach no proxy"],
    remedy: "add its `listen` address to istiod's meshConfig.configSources as xds://HOST:PORT, " +
      "or add a Kubernetes sink",
  }];
}

export function sinkProblems(status: Status, now: number): Problem[] {
  return status.sinks.flatMap((sink) => sinkProblem(sink, status, now) ?? []);
}

function sinkProblem(sink: Sink, status: Status, now: number): Problem | undefined {
  const { name, unresolved, behind, links, tunnels = [] } = sink;
  const check = plainCommand("check", "--sink", name, "--config", status.config ?? "FILE");
  const remedy = `to find the cause, run: ${check}`;
  const lag = behind === undefined ? 0 : now - Date.parse(behind.since);
  if (!links.some(({ state }) => state === "up")) {
    const cause = unresolved ?? links.find(({ lastError }) => lastError)?.lastError;
    if (cause === undefined && lag <= ACK_OVERDUE_MS) return undefined;
    const since = behind === undefined ? "" : ` for ${duration(lag)}`;
    const statement = `the sink ${name} is disconnected${since}: ${cause ?? "no answer yet"}`;
    return { statements: [statement], remedy };
  }
  const down = tunnels.find(({ state, since, lastError }) =>
    state === "down" && (lastError !== undefined || now - Date.parse(since) > ACK_OVERDUE_MS)
  );
  if (down !== undefined) {
    return { statements: [`the tunnel to the sink ${name} is down: ${whyDown(down)}`], remedy };
  }
  if (behind === undefined || repeatsBlocks(behind.reason, status)) return undefined;
  const cause = links.reduce(
    (reason, { address }) => withoutPrefix(reason, lagPrefix(address)),
    behind.reason,
  );
  // Every push makes a sink lag for a moment.
  if (lag <= ACK_OVERDUE_MS && cause.includes(NOT_ACKNOWLEDGED)) return undefined;
  const statements = [`the sink ${name} is behind for ${duration(lag)}: ${cause}`];
  const nack = status.peers.filter((peer) => peer.sink === name).map(nackOf).find(Boolean);
  return { statements, cause: nack ?? cause, ...(!cause.includes("; ") && { remedy }) };
}

function nackOf({ subscriptions }: Status["peers"][number]): string | undefined {
  return subscriptions.find(({ lastNack, nackResolved }) => lastNack && !nackResolved)?.lastNack;
}

export function peerProblems(status: Status): Problem[] {
  const peers = status.peers.filter(({ sink }) => sink === undefined);
  const namesOf = (some: typeof peers): string =>
    nameSome(some.map((one) => one.node || one.address));
  const problems: Problem[] = [];
  for (const [cause, alike] of Map.groupBy(peers, nackOf)) {
    if (cause === undefined || repeatsBlocks(cause, status)) continue;
    const statements = [`${namesOf(alike)} rejected a push: ${cause}`];
    problems.push({ statements, remedy: AFTER_NACK, cause });
  }
  const late = peers.filter(({ oldestUnackedMs = 0 }) => oldestUnackedMs > ACK_OVERDUE_MS);
  if (late.length === 0) return problems;
  return [...problems, {
    statements: [`${namesOf(late)}: the latest push is not acknowledged`],
    remedy: "look at that peer's log, or make it reconnect",
  }];
}

/** The sites of a receiver are left to {@link siteProblems}, which knows of other replicas. */
export function sourceProblems(status: Status): Problem[] {
  return status.sources.flatMap(({ name, via, state, refused, lastError }): Problem[] => {
    if (refused !== undefined && !(state === "connected" && isBlockedHere(name, status))) {
      if (status.replica && state !== "connected") return [];
      const statements = [`the last push of ${name} was rejected: ${refused.message}`];
      return [{ statements, cause: refused.message }];
    }
    const isAlerted = status.alerts.some((one) =>
      one.kind === "sourceDown" && one.subject === name
    );
    if (lastError === undefined || isAlerted) return [];
    const check = plainCommand("check", "--source", name, "--config", status.config ?? "FILE");
    const remedy = via === "pull" ? `to find the cause, run: ${check}` : undefined;
    return [{ statements: [`source ${name}: ${lastError}`], remedy }];
  });
}

function isBlockedHere(source: string, { blocked }: Status): boolean {
  return blocked?.objects.some((one) => one.source === source) ?? false;
}

/** A site whose listed services have a problem needs no further mention. */
export function siteProblems(status: Status): Problem[] {
  const { sites, services, sources } = status;
  const explained = new Set(
    services?.listed.filter((one) => one.needsAttention).map((one) => one.site),
  );
  const problems: Problem[] = [];
  for (const { state, count, names } of sites?.states ?? []) {
    const left = state === "error" ? names.filter((name) => !explained.has(name)) : names;
    const total = count - (names.length - left.length);
    if (total === 0 || (state !== "error" && state !== "disconnected")) continue;
    const isOne = total === 1 && left.length === 1;
    const condition = state === "error"
      ? `${total === 1 ? "has" : "have"} an error`
      : `${total === 1 ? "is" : "are"} disconnected, so edits there do not arrive`;
    const subject = isOne ? `the site ${left[0]}` : plural(total, "site");
    const some = isOne || left.length === 0 ? "" : `, such as ${left.slice(0, 3).join(", ")}`;
    const reported = isOne && state === "error"
      ? sources.find(({ name }) => name === left[0] || name.endsWith(`/${left[0]}`))?.report
        ?.problem
      : undefined;
    problems.push({
      statements: [`${subject} ${condition}${some}${reported ? `: ${reported}` : ""}`],
      remedy: fleetRemedy(status, ...isOne ? left : ["--state", state]),
    });
  }
  if (sites?.incomplete === undefined) return problems;
  const statements = [`the list of sites is incomplete: ${sites.incomplete}`];
  return [...problems, { statements, cause: sites.incomplete }];
}
