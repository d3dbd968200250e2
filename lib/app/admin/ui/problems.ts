/**
 * Collects everything that needs attention: the firing alerts, and conditions that have not raised
 * one. Commands are built from fields and never taken from a message, which can quote a peer.
 */
import { duration } from "../../../base/util/display.ts";
import { forgetArguments } from "../../../base/util/shell.ts";
import { FILE_MOUNT_RULE } from "../../../core/config/files/file_mounts.ts";
import type { Status } from "../status.ts";
import { EXPIRY_WARNING_MS } from "../thresholds.ts";
import { expiryRemedy, isExpiryProblem, isRenewedByEdge } from "../certificate_remedy.ts";
import { checkClock } from "../../../base/model/certificate_expiry.ts";
import { locationOf } from "../finding_location.ts";
import { checkFix } from "./findings.ts";
import { type Action, byUrgency, count, href } from "./markup.ts";
import { adminCommand, configCommand } from "./page.ts";
import type { PageInput } from "../page_input.ts";
import {
  canForget,
  type Condition,
  type ConditionCode,
  filesState,
  peerName,
  sourceState,
  States,
} from "./states.ts";
import { type AlertKind, ALERTS, ISTIOD } from "../../../base/model/alerts.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import type { PageProblem } from "./page_problem.ts";
import { namesRefusedToSites, withSiteCards } from "./site_problems.ts";
import { waveIn } from "../../../base/model/wire_phrases.ts";

const known = new WeakMap<PageInput, readonly PageProblem[]>();

/** Returns the problems, worst first. */
export function problemsOf(input: PageInput): readonly PageProblem[] {
  const problems = known.get(input) ??
    withSiteCards([...collect(input)], input).toSorted(byUrgency);
  known.set(input, problems);
  return problems;
}

function* collect(input: PageInput): Iterable<PageProblem> {
  const { status } = input;
  const states = new States(input);
  // Alerts about the instance come first, because they may be the cause of the others.
  for (const alert of status.alerts) {
    if (!REPLACED_ALERTS.includes(alert.kind)) yield alertProblem(alert, status);
  }
  yield* findingProblems(input);
  yield* sinkProblems(status, states);
  yield* peerProblems(status, states);
  yield* sourceProblems(status, states);
  for (const { message } of status.withheld ?? []) {
    if (status.alerts.some((alert) => alert.message === message)) continue;
    yield { tone: "warn", title: "Peers are not being served", reason: message };
  }
  for (const { address, alive, problem = "Pinnace is reopening it" } of status.listen) {
    if (!alive) yield { tone: "bad", title: `Port ${address} is not open`, reason: problem };
  }
  yield* certificateProblems(input);
}

/** Sinks and peers are reported from their state, which is sooner and names them. */
const REPLACED_ALERTS = ["sinkBehind", "tunnelDown", "refused"];

/** The alerts whose subject can be the name of a source. */
const SOURCE_ALERTS = ["held", "staleSource", "exceedsGrants"];

const RETRY = {
  advice: "Change or revert what it rejected. If the fault was its own, make it reconnect: " +
    "rejected content is not sent twice on a stream.",
};

const VERBS: Readonly<Partial<Record<ConditionCode, string>>> = {
  connecting: "has not connected",
  blocking: "does not serve some objects",
  rejecting: "rejected a push",
  rejected: "sent a push that was rejected",
  tunnelDown: "cannot reach this site: its tunnel is down",
  waiting: "has not synced",
};

function verbOf({ code, label }: Condition): string {
  return (code && VERBS[code]) ?? `is ${label.toLowerCase()}`;
}

function* sinkProblems(status: Status, states: States): Iterable<PageProblem> {
  for (const sink of status.sinks) {
    const state = states.ofSink(sink);
    const { tone, code, reason = "", since } = state;
    if (tone !== "bad" && tone !== "warn") continue;
    const { name } = sink;
    const action = {
      purpose: "Test the connection and permissions",
      command: configCommand(status, "check", "--sink", name),
    };
    const [title, more] = [`Sink ${name} ${verbOf(state)}`, href("peers", { q: name })];
    yield {
      tone,
      title,
      reason,
      since,
      consumers: states.streamsOf(name),
      more,
      ...(code === "rejecting" ? RETRY : code !== "blocking" && { action }),
    };
  }
}

/** Reports one problem per state, because many clients tend to fail in the same way. */
function* peerProblems({ peers }: Status, states: States): Iterable<PageProblem> {
  const inbound = peers.filter(({ sink }) => sink === undefined)
    .map((peer) => ({ name: peerName(peer), key: peer.key, ...states.ofPeer(peer) }));
  for (const [first, ...others] of Map.groupBy(inbound, ({ label }) => label).values()) {
    const { name, key, tone, code, reason = "", since } = first!;
    if (tone !== "bad" && tone !== "warn") continue;
    const more = others.length === 0 ? "" : `, like ${count(others.length, "other")}`;
    const title = `Peer ${name} ${verbOf(first!)}${more}`;
    const consumers = [states.streamOf(key) ?? []].flat();
    yield {
      tone,
      title,
      reason,
      since,
      consumers,
      more: "peers",
      ...(code === "rejecting" && RETRY),
    };
  }
}

function* sourceProblems(
  { sources, alerts, replica }: Status,
  states: States,
): Iterable<PageProblem> {
  const alerted = new Set(alerts.map(({ subject }) => subject));
  for (const source of sources) {
    const state = sourceState(source);
    const { tone, code, reason = "", since } = state;
    // The fleet reports absent sites, because it knows of revocations and of other replicas.
    if (replica && source.state !== "connected") continue;
    if (code === "rejected" && hasRefusedObjects(states.siteOf(source))) continue;
    if (code === "disconnected" && states.siteOf(source) && !source.lastError) continue;
    if (tone === "good" || tone === "idle" || (tone === "warn" && alerted.has(source.name))) {
      continue;
    }
    const more = href("peers", { q: source.name });
    const title = `Source ${source.name} ${verbOf(state)}`;
    yield { tone, title, reason, since, more, source: source.name };
  }
}

/** Whether the problem of the site stands for that of its source. */
function hasRefusedObjects(site: FleetSite | undefined): boolean {
  return site?.state === "error" && site.problems[0]?.kind === "blocked";
}

function* findingProblems(input: PageInput): Iterable<PageProblem> {
  const { status } = input;
  const errors = status.findings.filter(({ severity }) => severity === "error");
  const describe = (one: Status["findings"][number] | undefined) =>
    [one && locationOf(one, status), one?.subject, one?.message].filter(Boolean).join(": ");
  const inFiles = errors.filter(({ runtime }) => !runtime);
  if (filesState(status).tone === "bad") {
    yield {
      tone: "bad",
      title: `The configuration has ${count(Math.max(1, inFiles.length), "error")}`,
      reason: [describe(inFiles[0]), inFiles[0]?.hint].filter(Boolean).join("; "),
      action: checkFix(status),
      more: "findings",
    };
  }
  for (const { message, hint } of status.findings.filter(({ rule }) => rule === FILE_MOUNT_RULE)) {
    yield { tone: "warn", title: "Edits may go unseen", reason: `${message}; ${hint}` };
  }
  const inCards = namesRefusedToSites(input);
  const others = errors.filter(({ runtime, subject = "" }) => runtime && !inCards.has(subject));
  if (others.length === 0) return;
  const title = `${count(others.length, "error")} in sinks, sources or the store`;
  yield { tone: "bad", title, reason: describe(others[0]), more: "findings" };
}

function certificateRemedy(
  certificate: Status["certificates"][number],
  now: number,
): Pick<PageProblem, "advice" | "action"> {
  if (isRenewedByEdge(certificate)) return { advice: expiryRemedy(certificate, now) };
  const action = { purpose: "See how to renew it", command: "pinnace help certs renew" };
  const hasExpired = Date.parse(certificate.notAfter ?? "") <= now;
  return hasExpired ? { advice: checkClock(now), action } : { action };
}

function* certificateProblems({ status, now }: PageInput): Iterable<PageProblem> {
  for (const certificate of status.certificates) {
    const { use, subject = "", notAfter, warnAt, unsaved, problem } = certificate;
    const left = notAfter === undefined ? Infinity : Date.parse(notAfter) - now;
    const name = `The certificate for ${use}`;
    const remedy = certificateRemedy(certificate, now);
    if (unsaved) yield { tone: "warn", title: `${name} is not saved`, reason: unsaved };
    if (problem !== undefined) {
      const expiry = isExpiryProblem(certificate) && remedy;
      yield { tone: "bad", title: `${name} is unusable`, reason: problem, ...expiry };
    } else if (left <= 0) {
      yield {
        tone: "bad",
        title: `${name} has expired`,
        reason: subject,
        since: notAfter,
        ...remedy,
      };
    } else if (warnAt === undefined ? left < EXPIRY_WARNING_MS : now >= Date.parse(warnAt)) {
      yield {
        tone: "warn",
        title: `${name} expires in ${duration(left)}`,
        reason: subject,
        ...remedy,
      };
    }
  }
}

function alertProblem(alert: Status["alerts"][number], status: Status): PageProblem {
  const { severity, title } = ALERTS[alert.kind as AlertKind];
  const tone = severity === "critical" ? "bad" : "warn";
  const action = actionFor(alert, status);
  const reason = action === undefined
    ? alert.message
    : alert.message.replaceAll(`\`${action.command}\``, () => action.command)
      .replaceAll(`run: ${action.command}`, () => `run ${action.command}`)
      .replaceAll(action.command, "the command below");
  const { kind, subject: name, since, resources: removes } = alert;
  const link = kind === "failingOpen" && name !== undefined && { more: href("service", { name }) };
  return { kind, tone, title, reason, since, removes, action, source: sourceOf(alert), ...link };
}

/** The subject of `hostContested` is the source and then the entry, whose name has no space. */
function sourceOf({ kind, subject }: Status["alerts"][number]): string | undefined {
  if (kind === "hostContested") return subject?.slice(0, subject.lastIndexOf(" "));
  return SOURCE_ALERTS.includes(kind) ? subject : undefined;
}

function actionFor(
  { kind, subject }: Status["alerts"][number],
  status: Status,
): Action | undefined {
  const run = (purpose: string, ...args: string[]) => ({
    purpose,
    command: adminCommand(status, ...args),
  });
  const promote = ["snapshots", "promote", "--wave", waveIn(subject ?? "")];
  switch (kind) {
    case "held": {
      // The subject is a source's name, the ID of a sink's hold, or absent for the files.
      const source = status.sources.find(({ name }) => name === subject);
      const id = source?.held?.id ?? subject ?? status.held?.id;
      return id === undefined
        ? undefined
        : run("Undo the cause, or confirm the removal", "snapshots", "confirm", id);
    }
    case "sourceDown":
      return {
        purpose: "Test the connection and credentials",
        command: configCommand(status, "check", "--source", subject!),
      };
    case "staleSource":
      return status.sources.some((one) => one.name === subject && canForget(one))
        ? run("If it is gone for good", ...forgetArguments(subject!))
        : undefined;
    case "istiodGone":
      return run("If it is gone for good", ...forgetArguments(ISTIOD));
    case "pinned":
      return run("Resume changes", "snapshots", "unpin");
    case "waveWaiting":
      return run("Promote the change", ...promote);
    case "waveStopped":
    case "waveStalled":
      return run("Promote it anyway", ...promote, "--force");
    case "configIncomplete":
      return checkFix(status);
    default:
      return undefined;
  }
}
