/**
 * Reports what directly served clients would lose. A loss is a warning if the user has said that
 * such clients exist. Otherwise it is a note, and only the notes that most likely matter are listed.
 */
import { listAll, plural } from "../../../base/util/text.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import type { ClientWorkload } from "../../../core/view/client_workload.ts";
import { detectsProtocol, protocolClass } from "../../../core/view/shared/names.ts";
import { CLIENT_NAMES } from "../../../core/view/view_builders.ts";
import { snapshotOf } from "../config_snapshot.ts";
import type { ReadConfig } from "../read_config.ts";
import { audiencesOf, type CheckedKind, VIEW_KINDS } from "./audiences.ts";
import type { ReportedFinding } from "./findings_report.ts";
import { LossOrigins } from "./loss_origins.ts";
import { type GeneratedLoss, LOSS_RULES } from "./loss_rules.ts";
import { type Loss, lossesOf } from "./losses.ts";
import { RegistryStandIns } from "./registry_stand_ins.ts";
import { sampleOf } from "./sample.ts";

/** The number of notes listed per rule, or per kind of ignored object. */
const NOTES_PER_RULE = 10;

export interface ClientFindings {
  readonly findings: readonly ReportedFinding[];
  /** Lines that say what was not listed or not checked. They are not findings. */
  readonly remarks: readonly string[];
}

/** Returns the findings for the `chosen` kinds of client. `folder` is the base of file names. */
export function clientFindings(
  read: ReadConfig,
  folder: string,
  chosen?: readonly CheckedKind[],
): ClientFindings {
  const { settings } = read.result;
  const audiences = settings === undefined ? [] : audiencesOf(settings, read.written, chosen);
  if (audiences.length === 0) return { findings: [], remarks: [] };
  const declared = new Set(audiences.filter((one) => one.declared).map(({ kind }) => kind));
  const local = snapshotOf(read)!;
  const standIns = new RegistryStandIns(local);
  const snapshot = standIns.addTo(local);
  const { losses, unchecked, sampled } = lossesOf(snapshot, sampleOf(snapshot, read), audiences);
  const origins = new LossOrigins(read, folder);
  const findings: ReportedFinding[] = [];
  const listed = new Map<string, number>();
  const unlisted: Loss[] = [];
  const reported = new Set(read.findings.map(({ rule, subject }) => `${rule} ${subject}`));
  for (const loss of losses) {
    // A loader rule has already reported it for all clients.
    const { sameAs = loss.rule.replace("view/", "pinnace/") } = LOSS_RULES[loss.rule] ?? {};
    if (reported.has(`${sameAs} ${loss.key}`)) continue;
    if (dependsOnRegistry(loss, standIns, origins)) continue;
    const isWarning = !loss.kinds.isDisjointFrom(declared);
    const group = loss.ignored?.kind ?? loss.rule;
    const count = listed.get(group) ?? 0;
    const generated = origins.generatedLoss(loss);
    if (isWarning || (count < NOTES_PER_RULE && isLikely(loss, generated))) {
      if (!isWarning) listed.set(group, count + 1);
      const finding = findingOf(loss, isWarning ? "warning" : "note", generated);
      findings.push({ ...finding, ...origins.of(loss) });
    } else {
      unlisted.push(loss);
    }
  }
  const remarks = VIEW_KINDS.flatMap((kind) =>
    summaryOf(kind, unlisted.filter(({ kinds }) => kinds.has(kind)))
  );
  if (sampled.length > 0) remarks.push(describeSample(sampled));
  if (unchecked > 0) {
    remarks.push(
      `Not checked: the views of up to ${unchecked} more client namespaces or label sets; ` +
        "validate fewer files at a time",
    );
  }
  return { findings, remarks };
}

/** Only the losses of the local rules are certain, since a registry's ports and endpoints are not. */
function dependsOnRegistry(loss: Loss, standIns: RegistryStandIns, origins: LossOrigins): boolean {
  const isStandIn = standIns.has(loss.key);
  if (loss.rule === "view/missing-target") return isStandIn || standIns.isMissedBy(loss);
  return isStandIn && origins.of(loss).position === undefined;
}

/** Envoy can call any service. gRPC clients are likely on a gRPC port, and possible on HTTP. */
function isLikely({ kinds, served, rule }: Loss, generated: GeneratedLoss | undefined): boolean {
  if (kinds.has("envoy")) return true;
  const isWrittenRule = generated === undefined &&
    (rule === "view/unserved-traffic" || rule === "view/grpc-match");
  return kinds.has("grpc") &&
    (served?.service.ports ?? []).some((port) =>
      port.protocol.toUpperCase() === "GRPC" ||
      (isWrittenRule && (protocolClass(port) === "http" || detectsProtocol(port)))
    );
}

function findingOf(
  loss: Loss,
  severity: "warning" | "note",
  generated: GeneratedLoss | undefined,
): ReportedFinding {
  const { rule, key, message, omitted, hasRemedy, client } = loss;
  const clients = VIEW_KINDS.filter((kind) => loss.kinds.has(kind));
  const who = listAll(clients.map((kind) => CLIENT_NAMES[kind])) + describeClient(client);
  const hint = hasRemedy ? undefined : (generated ?? LOSS_RULES[rule])?.hint;
  return {
    severity,
    rule,
    ...(key === "" ? {} : { subject: loss.ignored?.name ?? key }),
    message: omitted === undefined ? `for ${who}: ${message}` : `${who} do not get ${omitted}`,
    ...(hint === undefined ? {} : { hint }),
    clients,
  };
}

function describeClient(client: ClientWorkload | undefined): string {
  if (client === undefined) return "";
  const labels = Object.entries(client.labels).map(([key, value]) => `${key}=${value}`).join(",");
  return ` in namespace ${client.namespace}${labels === "" ? "" : ` with labels ${labels}`}`;
}

function summaryOf(kind: ViewKind, losses: readonly Loss[]): string[] {
  if (losses.length === 0) return [];
  const rules = [...new Set(losses.map(({ rule }) => rule))].sort().join(", ");
  const count = plural(losses.length, "finding");
  return [`Not listed: ${count} for ${CLIENT_NAMES[kind]} (${rules}); use --as ${kind}`];
}

function describeSample(kinds: readonly ViewKind[]): string {
  const who = listAll(kinds.map((kind) => CLIENT_NAMES[kind]));
  const flags = kinds.map((kind) => `--as ${kind}`).join(" ");
  return `Only some services were checked for ${who}; use ${flags}`;
}
