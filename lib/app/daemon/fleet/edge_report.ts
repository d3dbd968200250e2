/**
 * Builds an edge's report for one receiver. Only configuration errors have free text from the edge.
 * All other messages are fixed, so that they hold no secret and stay the same while a fault lasts.
 */
import {
  type AilingService,
  type CheckResults,
  nonePasses,
  unhealthyAddresses,
} from "../../admin/checks.ts";
import type { StatusCertificate } from "../../admin/status.ts";
import { describeFailure, PRIMARY_FAULTS } from "../../../base/model/check_results.ts";
import { plural } from "../../../base/util/text.ts";
import { VERSION } from "../../../base/util/version.ts";
import { redact } from "../../../sites/fleet/redact.ts";
import { boundReport } from "../../../sites/fleet/report.ts";
import { type Alert, type AlertKind, ALERTS } from "../../../base/model/alerts.ts";
import { Blocks, isFault, isUnconfirmed } from "../../../base/model/blocks.ts";
import type { Finding } from "../../../base/model/finding.ts";
import {
  type FileSummary,
  type ReportAudience,
  type SiteProblem,
  type SiteReport,
} from "../../../base/model/fleet.ts";
import { DRAIN_IGNORED } from "../../../base/model/ineffective_edit.ts";
import type { PrimaryKnowledge } from "../../../base/model/primary.ts";
import { type ConfigProblems, errorsOf } from "./config_problems.ts";
import { blockProblem } from "../../../sites/fleet/blocked.ts";
import { loopbackProblem } from "../../../sites/fleet/loopback.ts";
import { REMEDIES } from "../../../sites/fleet/remedies.ts";
import {
  holdRemedy,
  INEFFECTIVE_REMEDIES,
  PRIMARY_REMEDIES,
  unencryptedSubject,
} from "../../../base/model/wire_phrases.ts";
import { classifyFailure } from "../../../sites/fleet/failure_class.ts";
import { reportKeys } from "./keys_report.ts";
import { isIdleAt, reportServices, type ServiceEvidence } from "./service_report.ts";
import { sinkUse } from "../client_certificates.ts";

/** An entry of `include` whose server is unreachable. */
export interface Outage {
  readonly name: string;
  readonly error: string;
}

export interface EdgeState {
  readonly configProblems: ConfigProblems;
  /** The findings of the last load. */
  readonly findings: readonly Finding[] | undefined;
  /** The findings that `isIneffectiveEdit` selects, of the load and at run time. */
  readonly ineffective?: readonly Finding[];
  readonly summaries?: readonly FileSummary[] | undefined;
  /** Returns the objects whose loopback endpoints a sink gets without a tunnel. */
  readonly loopbackAt?: (sink: string) => readonly string[];
  readonly checks: Pick<CheckResults, "ailing" | "endpoints" | "backends"> | undefined;
  readonly primaryKnowledge?: (has: (service: string) => boolean) => PrimaryKnowledge | undefined;
  readonly deadBackendsAt?: (sink: string) => ServiceEvidence["deadBackends"];
  readonly records?: ServiceEvidence["records"];
  readonly outages: readonly Outage[];
  readonly alerts: readonly Alert[];
  /** The IDs of the held removals that keep the files from every sink. */
  readonly holds?: readonly string[];
  readonly certificates: readonly StatusCertificate[];
  /** The wall clock, in milliseconds since the epoch. */
  readonly now: number;
}

/** Many problems of one kind must not displace the other kinds. */
const MAX_PER_KIND = 5;

/** The alerts whose subject is a sink. */
const SINK_ALERTS: readonly AlertKind[] = ["sinkBehind", "tunnelDown"];

/** The alerts for which the report has a more exact problem. */
const DESCRIBED_ALERTS: readonly AlertKind[] = [
  "sourceDown",
  "failingOpen",
  "noPrimary",
  "severalPrimaries",
];

const UNUSABLE_TLS: SiteProblem = {
  kind: "alert",
  severity: "warning",
  message: "the site's TLS files are unusable, so it may fail to reconnect",
  remedy: REMEDIES.alert,
};

const UNSAVED_RENEWAL: SiteProblem = {
  kind: "certificate",
  severity: "warning",
  message: "the site cannot save its renewal, and uses it from memory",
  remedy: REMEDIES.certificate,
};

export function buildReport(state: EdgeState, audience: ReportAudience): SiteReport {
  const { outages, checks, configProblems } = state;
  const errors = errorsOf(state.findings);
  // Reports of slow writes would add writes to a cluster that is already overloaded.
  const { listed, omittedFaults: unlistedBlocks } = audience.blocks ?? Blocks.NONE;
  const blocks = listed.filter((block) => isFault(block) && !isUnconfirmed(block));
  const ailing = (checks?.ailing() ?? []).filter(({ name }) => audience.has(name))
    .filter(({ name }) => !isIdleAt(audience, name))
    .sort((a, b) => Number(isCritical(b)) - Number(isCritical(a)));
  const evidence = {
    records: state.records,
    checked: checks?.backends(),
    deadBackends: audience.tunnelProblems && state.deadBackendsAt?.(audience.sink),
  };
  const health = reportServices(evidence, audience);
  const empty = health.groups.filter(({ isEmpty }) => isEmpty).flatMap(({ services }) => services);
  const alerts = state.alerts.filter((alert) => !isKnownTo(audience, alert));
  const certificate = state.certificates.find(({ use }) => use === sinkUse(audience.sink));

  const problems: SiteProblem[] = [];
  let omitted = unlistedBlocks;
  const add = <T>(items: readonly T[], describe: (item: T) => SiteProblem): void => {
    problems.push(...items.slice(0, MAX_PER_KIND).map(describe));
    omitted += Math.max(0, items.length - MAX_PER_KIND);
  };
  add(errors, (finding) => configProblems.describe(finding, audience));
  add(ineffectiveProblems(state.ineffective ?? [], audience), (problem) => problem);
  const literals = state.findings?.filter(({ rule }) => rule === "pinnace/literal-variable") ?? [];
  add(literals, (finding) => ({
    ...configProblems.describe(finding, audience),
    severity: "warning",
    message: `a variable is unset or not expanded, and is published as written [${finding.rule}]`,
  }));
  add(audience.tunnelProblems ?? [], (problem) => problem);
  add(audience.unencrypted ?? [], unencryptedProblem);
  add(blocks, blockProblem);
  // A refusal names the same cause and remedy.
  const loopback = state.loopbackAt?.(audience.sink) ?? [];
  const blockedNames = new Set(blocks.map(({ name }) => name));
  add(loopback.filter((name) => !blockedNames.has(name)), loopbackProblem);
  add(outages, (outage) => outageProblem(outage, audience));
  // Only these few name a cause, which can change with each check.
  add(ailing, (service) => healthProblem(service, checks!));
  add(empty, emptyProblem);
  const { holds = [] } = state;
  add(holds, (id) => ({ ...alertProblem("held"), remedy: holdRemedy(id) }));
  const kinds = new Set(alerts.map(({ kind }) => kind));
  if (holds.length > 0) kinds.delete("held");
  problems.push(...kinds.values().map(alertProblem));

  // The receiver reports an expiry itself.
  if (certificate?.problem && state.now < (certificate.notAfter ?? Infinity)) {
    problems.push(UNUSABLE_TLS);
  }
  if (certificate?.unsaved) problems.push(UNSAVED_RENEWAL);
  const certificateExpires = certificate && expiryToReport(certificate, state.now);
  const primaries = state.primaryKnowledge?.(audience.has);
  const summaries = audience.isFiltered ? undefined : state.summaries;
  const keys = state.records && audience.entries &&
    reportKeys(state.records, audience.entries, ailing, checks);
  return boundReport({
    version: VERSION,
    services: audience.services,
    ...(certificateExpires && { certificateExpires }),
    ...(audience.tunnelProblems && { usesTunnel: true }),
    ...(audience.box && { box: audience.box }),
    ...(audience.reach && { reach: audience.reach }),
    ...(audience.isActiveElsewhere && { isActiveElsewhere: true }),
    ...(audience.edition && { edition: audience.edition }),
    counts: {
      configErrors: errors.length,
      blockedObjects: blocks.length + unlistedBlocks,
      unhealthyEndpoints: ailing.reduce((sum, { unhealthy }) => sum + unhealthy, 0),
      registryOutages: outages.length,
      alerts: alerts.length,
    },
    problems,
    omitted,
    health,
    ...(audience.files && { files: { ...audience.files, ...(summaries && { summaries }) } }),
    ...(primaries && { primaries }),
    ...(keys && { keys }),
  });
}

/** The subject of a registry's finding is the registry, so a filtered sink is not told the service. */
function ineffectiveProblems(
  findings: readonly Finding[],
  audience: ReportAudience,
): SiteProblem[] {
  const problem = { kind: "alert", severity: "error" } as const;
  return findings.flatMap(({ rule, subject, message }): SiteProblem[] => {
    if (rule === DRAIN_IGNORED) {
      const isSent = subject !== undefined && audience.has(subject);
      return isSent ? [{ ...problem, subject, message, remedy: INEFFECTIVE_REMEDIES.drain }] : [];
    }
    const shown = audience.isFiltered
      ? "a service of a registry is left without endpoints"
      : message;
    return [{ ...problem, message: shown, remedy: INEFFECTIVE_REMEDIES.emptied }];
  });
}

function unencryptedProblem(service: string): SiteProblem {
  return {
    kind: "alert",
    severity: "error",
    subject: unencryptedSubject(service),
    message: "its DestinationRule is blocked, so requests may be sent without TLS",
    remedy: REMEDIES.alert,
  };
}

/** Whether an alert repeats another part of the report, or concerns the stream that carries it. */
function isKnownTo({ sink, blocks }: ReportAudience, { kind, subject }: Alert): boolean {
  if (SINK_ALERTS.includes(kind)) return subject === sink;
  if (kind === "refused" || kind === "waveStopped") return blocks?.hasRefusal ?? false;
  return DESCRIBED_ALERTS.includes(kind);
}

/** The receiver knows the certificates that it renews, unless the edge fails to save them. */
function expiryToReport(
  { notAfter, warnAt = 0, unsaved }: StatusCertificate,
  now: number,
): string | undefined {
  const isKnown = now < warnAt && unsaved === undefined;
  return notAfter === undefined || isKnown ? undefined : new Date(notAfter).toISOString();
}

function outageProblem({ name, error }: Outage, { isFiltered }: ReportAudience): SiteProblem {
  return {
    kind: "registry",
    severity: "error",
    subject: isFiltered ? undefined : redact(name, {}),
    message: `a registry is unreachable${causeOf(error)}, so its services may be out of date`,
    remedy: REMEDIES.registry,
  };
}

function isCritical({ isFailingOpen, primaryFault }: AilingService): boolean {
  return isFailingOpen || primaryFault !== undefined;
}

function healthProblem(
  service: AilingService,
  checks: Pick<CheckResults, "endpoints">,
): SiteProblem {
  const { name, unhealthy, isFailingOpen, primaryFault, example } = service;
  const failure = example?.failure;
  const parts = [
    primaryFault && `${PRIMARY_FAULTS[primaryFault]}${unhealthy > 0 ? "; " : ""}`,
    unhealthy > 0 || isFailingOpen ? plural(unhealthy, "unhealthy endpoint") : "",
    example && `${unhealthy > 1 ? ", such as" : ":"} ${example.target}`,
    failure && ` (${describeFailure(failure)})`,
    isFailingOpen && "; too few are healthy, so the service fails open unless other sites serve it",
  ];
  return {
    kind: "health",
    severity: isCritical(service) ? "error" : "warning",
    subject: name,
    message: parts.filter(Boolean).join(""),
    remedy: primaryFault === undefined ? REMEDIES.health : PRIMARY_REMEDIES[primaryFault],
    ...(nonePasses(checks.endpoints(name)) && { nonePasses: true }),
    ...(failure && { failure }),
    unhealthy: unhealthyAddresses(checks.endpoints(name)),
  };
}

function emptyProblem(name: string): SiteProblem {
  return {
    kind: "health",
    severity: "error",
    subject: name,
    message: "it has no endpoints, so its requests fail unless other sites serve it",
    remedy: REMEDIES.health,
  };
}

function alertProblem(kind: AlertKind): SiteProblem {
  const { severity, title } = ALERTS[kind];
  // The alert of a sink is about another one, which does not affect this receiver.
  const isError = severity === "critical" && !SINK_ALERTS.includes(kind);
  return { kind: "alert", severity: isError ? "error" : "warning", subject: kind, message: title };
}

function causeOf(error: string): string {
  const cause = classifyFailure(error);
  return cause === undefined ? "" : ` (${cause})`;
}
