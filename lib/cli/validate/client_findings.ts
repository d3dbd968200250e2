/**
 * Reports what directly served clients would lose. A loss is a warning if the user has said that
 * such clients exist. Otherwise it is a note, and only the notes that most likely matter are listed.
 */
import { listAll, plural } from "../../base/text.ts";
import type { ClientKind } from "../../model/settings.ts";
import type { ViewKind } from "../../view/client_views.ts";
import type { ClientWorkload } from "../../view/client_workload.ts";
import { CLIENT_NAMES } from "../../view/view_builders.ts";
import { snapshotOf } from "../config_snapshot.ts";
import type { ReadConfig } from "../read_config.ts";
import { audiencesOf, VIEW_KINDS } from "./audiences.ts";
import type { ReportedFinding } from "./findings_report.ts";
import { LossOrigins } from "./loss_origins.ts";
import { LOSS_RULES } from "./loss_rules.ts";
import { type Loss, lossesOf, NOT_SERVED, SAMPLE_SIZE } from "./losses.ts";

/** The number of notes listed per rule, or per kind of ignored object. */
const NOTES_PER_RULE = 10;

/** Returns the findings for the `chosen` kinds of client. `folder` is the base of file names. */
export function clientFindings(
  read: ReadConfig,
  folder: string,
  chosen?: readonly ClientKind[],
): ReportedFinding[] {
  const { settings } = read.result;
  const audiences = settings === undefined ? [] : audiencesOf(settings, read.written, chosen);
  if (audiences.length === 0) return [];
  const declared = new Set(audiences.filter((one) => one.declared).map(({ kind }) => kind));
  const { losses, unchecked, sampled } = lossesOf(snapshotOf(read)!, audiences);
  const origins = new LossOrigins(read, folder);
  const findings: ReportedFinding[] = [];
  const listed = new Map<string, number>();
  const unlisted = new Set<Loss>();
  const reported = new Set(read.findings.map(({ rule, subject }) => `${rule} ${subject}`));
  for (const loss of losses) {
    // A loader rule of the same name has already reported it for all clients.
    if (reported.has(`${loss.rule.replace("view/", "pinnace/")} ${loss.key}`)) continue;
    const isWarning = !loss.kinds.isDisjointFrom(declared);
    const group = loss.ignored?.kind ?? loss.rule;
    const count = listed.get(group) ?? 0;
    if (isWarning || (count < NOTES_PER_RULE && isLikely(loss))) {
      if (!isWarning) listed.set(group, count + 1);
      findings.push({ ...findingOf(loss, isWarning ? "warning" : "note"), ...origins.of(loss) });
    } else {
      unlisted.add(loss);
    }
  }
  for (const kind of VIEW_KINDS) {
    const [first, ...more] = [...unlisted].filter(({ kinds }) => kinds.has(kind));
    if (first === undefined) continue;
    // A summary of one finding would be no shorter than the finding.
    if (more.length === 0) unlisted.delete(first);
    const note = more.length === 0 ? findingOf(first, "note") : summaryOf(kind, [first, ...more]);
    findings.push({ ...note, ...origins.of(first) });
  }
  return [
    ...findings,
    ...(sampled.length === 0 ? [] : [sampledNote(sampled)]),
    ...(unchecked === 0 ? [] : [uncheckedNote(unchecked)]),
  ];
}

/** Envoy can call any service. Of the others, only a gRPC port suggests its kind of client. */
function isLikely({ kinds, served }: Loss): boolean {
  const speaksGrpc = served?.service.ports.some(({ protocol }) =>
    protocol.toUpperCase() === "GRPC"
  );
  return kinds.has("envoy") || (kinds.has("grpc") && speaksGrpc === true);
}

function findingOf(loss: Loss, severity: "warning" | "note"): ReportedFinding {
  const { rule, key, message, client } = loss;
  const clients = VIEW_KINDS.filter((kind) => loss.kinds.has(kind));
  const who = listAll(clients.map((kind) => CLIENT_NAMES[kind])) + describeClient(client);
  const hasRemedy = /[;:] use /.test(message);
  const hint = hasRemedy ? undefined : LOSS_RULES[rule]?.hint;
  return {
    severity,
    rule,
    ...(key === "" ? {} : { subject: loss.ignored?.name ?? key }),
    message: message.startsWith(NOT_SERVED) ? `${who} ${message}` : `for ${who}: ${message}`,
    ...(hint === undefined ? {} : { hint }),
    clients,
  };
}

function describeClient(client: ClientWorkload | undefined): string {
  if (client === undefined) return "";
  const labels = Object.entries(client.labels).map(([key, value]) => `${key}=${value}`).join(",");
  return ` in namespace ${client.namespace}${labels === "" ? "" : ` with labels ${labels}`}`;
}

function summaryOf(kind: ViewKind, losses: readonly Loss[]): ReportedFinding {
  const rules = [...new Set(losses.map(({ rule }) => rule))].sort().join(", ");
  return {
    severity: "note",
    rule: "view/more",
    message: `for ${CLIENT_NAMES[kind]}: ${plural(losses.length, "finding")} not listed (${rules})`,
    hint: `if you serve such clients, run \`pinnace validate --as ${kind}\``,
    clients: [kind],
  };
}

function sampledNote(clients: readonly ViewKind[]): ReportedFinding {
  const who = listAll(clients.map((kind) => CLIENT_NAMES[kind]));
  const flags = clients.map((kind) => `--as ${kind}`).join(" ");
  return {
    severity: "note",
    rule: "view/more",
    message: `only ${SAMPLE_SIZE} services were checked for ${who}`,
    hint: `if you serve such clients, run \`pinnace validate ${flags}\``,
    clients,
  };
}

function uncheckedNote(views: number): ReportedFinding {
  return {
    severity: "note",
    rule: "view/more",
    message: `the configuration is too large to check the views of ${views} more client ` +
      "namespaces or label sets",
    hint: "validate fewer files at a time, or see `pinnace status` once those clients connect",
  };
}
