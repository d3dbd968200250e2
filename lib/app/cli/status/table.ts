/** Formats the tables of `pinnace status --verbose`. Does no I/O. */
import { explainBlocks } from "../../admin/blocked.ts";
import {
  byOrigin,
  explanationOf,
  type Problem,
  type ProblemCode,
} from "../../admin/problems/problem.ts";
import { problemsOf } from "../../admin/problems/problems.ts";
import type { Status } from "../../admin/status.ts";
import { formatCauses } from "../../../base/model/cause.ts";
import { configLine, FINDING_COLUMNS, findingRows, runtimeLine } from "./findings.ts";
import {
  AILING_COLUMNS,
  ailingLine,
  ailingRows,
  HEALTH_COLUMNS,
  healthLine,
  healthRow,
} from "./health.ts";
import { peerLines } from "./peers.ts";
import { type Section, sectionLines } from "./sections.ts";
import { summarizeNames } from "../../../core/rollout/rollout_status.ts";
import { duration } from "../../../base/util/display.ts";
import {
  type Cell,
  cell,
  type Column,
  messageLines,
  minTableWidth,
  type TableLayout,
  tableLines,
  textLine,
  textOf,
} from "../output/text_table.ts";
import { hasCommand, plural, withoutPrefix } from "../../../base/util/text.ts";
import { BLOCKED_COLUMNS, blockedRows } from "./blocked.ts";
import { SUMMARY_COLUMNS, summaryRows } from "../fleet/shared_hosts.ts";
import { siteLines } from "./sites.ts";
import { describeDeadBackends, listTunnels } from "../../admin/tunnel_text.ts";
import { formatSize } from "../../../core/config/settings/units.ts";
import { lagPrefix } from "../../../base/model/wire_phrases.ts";

export interface StatusLayout extends TableLayout {
  /** The time that ages are measured against, in milliseconds since the epoch. */
  readonly now: number;
  /** Whether to show one row per subscription, and every finding. `--watch` has no room for that. */
  readonly verbose: boolean;
  /** Number of lines available. Unlimited if absent. */
  readonly rows?: number;
  /** Shown above everything else. */
  readonly warning?: string;
  /** The URL of the status page. */
  readonly page?: string;
}

/** Interval at which sections rotate if not all of them fit, in milliseconds. */
const ROTATION_MS = 4000;

/** The problems that are no alert, and have no table. */
const HEAD_CODES: readonly ProblemCode[] = [
  "restartNeeded",
  "withheld",
  "noFailover",
  "peerRefused",
  "certificateUnusable",
  "certificateExpiring",
  "certificateUnsaved",
  "sitesIncomplete",
];

/** The tables that explain the problems that can cause others. The rest are alerts. */
const PLACES: Readonly<Partial<Record<ProblemCode, string>>> = {
  blocked: "BLOCKED",
  refused: "PEERS or SINKS",
  sinkBehind: "SINKS",
  tunnelDown: "TUNNELS",
  certificateUnusable: "the certificate above",
};

/** Takes an item of the status. If its problem is only an effect, says where the cause is. */
type Refer = (item: object) => Cell | undefined;

/** Formats the status to fit within the layout's `width` and `rows`. */
export function statusLines(status: Status, layout: StatusLayout): string[] {
  const problems = problemsOf(status, layout.now);
  const problemOf = byOrigin(problems);
  const refer: Refer = (item) => {
    const { causedBy } = problemOf.get(item) ?? {};
    const isAlerted = status.alerts.some(({ kind }) => kind === causedBy);
    const place = causedBy && (PLACES[causedBy] ?? (isAlerted && `the alert ${causedBy}`));
    return place ? cell(`see ${place}`, "dim") : undefined;
  };
  const head = headLines(status, problems, refer, layout);
  const findings = findingRows(status, refer, layout.verbose);
  const { objects = [], count = 0 } = status.blocked ?? {};
  const details = explainBlocks(objects, status).map((text, at) => refer(objects[at]!) ?? text);
  const blocked = blockedRows({ objects, count }, layout.now, details);
  const failing = status.health?.endpoints.map((one) => healthRow(one, layout.now)) ?? [];
  // No other output has the whole of these causes and remedies.
  const isWhole = layout.rows === undefined;
  const sections: readonly Section[] = [
    section("SERVICES", AILING_COLUMNS, ailingRows(status), layout),
    section("BLOCKED", BLOCKED_COLUMNS, blocked, layout, isWhole),
    section("FINDINGS", FINDING_COLUMNS, findings, layout, isWhole),
    section("HEALTH", HEALTH_COLUMNS, failing, layout),
    section("SHARED HOSTS", SUMMARY_COLUMNS, summaryRows(status.sharedHosts), layout),
    section("WAVES", WAVE_COLUMNS, waveRows(status.rollout), layout),
    { title: "PEERS", ...peerLines(status.peers, refer, layout) },
    section("SINKS", SINK_COLUMNS, sinkRows(status, refer, layout), layout, isWhole),
    section("SOURCES", SOURCE_COLUMNS, sourceRows(status, refer, layout), layout, isWhole),
    section("TUNNELS", TUNNEL_COLUMNS, tunnelRows(status, layout), layout, isWhole),
    section("CHANGES", EVENT_COLUMNS, eventRows(status, layout), layout),
  ];
  const { rows, now } = layout;
  return sectionLines(
    head,
    sections.filter(({ groups }) => groups.length > 0),
    {
      ...(rows === undefined ? {} : { rows }),
      ...(layout.width === undefined ? {} : { width: layout.width }),
      rotation: Math.floor(now / ROTATION_MS),
      titleLine: (title, more) =>
        textLine([cell(title, "bold"), more === 0 ? "" : `  … ${more} more`], layout),
    },
  );
}

/**
 * Lays out a table as a section. If it is too wide, the last column moves below each row. That
 * column is never cut if it has a command, or if `isWhole`.
 */
function section(
  title: string,
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
  layout: StatusLayout,
  isWhole = false,
): Section {
  const { width = Infinity } = layout;
  const mustNotCut = isWhole || rows.some((row) => hasCommand(textOf(row.at(-1)!)));
  const unshrunk = columns.with(-1, { title: columns.at(-1)!.title });
  const isNarrow = minTableWidth(mustNotCut ? unshrunk : columns, rows) > width;
  const [head = "", ...lines] = isNarrow
    ? tableLines(columns.slice(0, -1), rows.map((row) => row.slice(0, -1)), layout)
    : tableLines(mustNotCut ? unshrunk : columns, rows, layout);
  const below = (row: readonly Cell[]) => {
    const last = row.at(-1) ?? "";
    return !isNarrow || textOf(last) === "" ? [] : messageLines(["  ", last], layout, isWhole);
  };
  return { title, columns: head, groups: lines.map((line, at) => [line, ...below(rows[at]!)]) };
}

function headLines(
  status: Status,
  problems: readonly Problem[],
  refer: Refer,
  layout: StatusLayout,
): string[] {
  const { instance, version, startedAt, listen, reload, findings, alerts } = status;
  const problemOf = byOrigin(problems);
  const others = problems.filter(({ code, causedBy }) => HEAD_CODES.includes(code) && !causedBy);
  const loaded = reload && `configuration loaded ${age(reload.at, layout)} ago`;
  const lines: Cell[][] = [
    layout.warning === undefined ? [] : [cell(layout.warning, "bad")],
    [
      cell(instance, "bold"),
      `  pinnace ${version}, up ${age(startedAt, layout)}`,
      listen.length === 0 ? ", no `listen` address" : "",
      portsOf(status, "peers", ", listening on "),
      portsOf(status, "sources", ", accepting sources on "),
    ],
    snapshotLine(status, layout),
    configLine(findings, loaded, layout.verbose),
    ...siteLines(status),
    ailingLine(status),
    healthLine(status.health),
    runtimeLine(findings, layout.verbose),
    ...alerts.map((alert) => [
      cell(`alert: ${alert.kind}`, "bad"),
      ` for ${age(alert.since, layout)}: `,
      refer(alert) ?? explanationOf(problemOf.get(alert)!),
    ]),
    ...others.map((one) => [cell(explanationOf(one), one.severity === "error" ? "bad" : "warn")]),
    layout.page === undefined ? [] : [`status page: ${layout.page}`],
  ];
  return lines.filter((line) => line.length > 0).flatMap((line) =>
    messageLines(line, layout, layout.rows === undefined)
  );
}

function portsOf({ listen }: Status, use: "peers" | "sources", lead: string): string {
  const ports = listen.filter((one) => one.use === use);
  if (ports.length === 0) return "";
  return lead + ports.map(describePort).join(", ");
}

function describePort({ address, tls, alive, problem }: Status["listen"][number]): string {
  const more = [
    ...(tls ? ["TLS"] : []),
    ...(problem !== undefined ? ["not open yet"] : alive ? [] : ["not accepting connections"]),
  ];
  return more.length === 0 ? address : `${address} (${more.join(", ")})`;
}

function snapshotLine({ snapshot, services: all }: Status, layout: StatusLayout): Cell[] {
  if (snapshot === undefined) return [cell("no snapshot published yet", "warn")];
  const { id, publishedAt, saved, services, resources } = snapshot;
  // `services` counts only the local list. Sources and manifests add ServiceEntries.
  // Those that `toCluster` adds are no services, so `all` does not count them.
  const entries = Math.min(resources.ServiceEntry ?? 0, all?.count ?? Infinity);
  const total = Math.max(services, entries);
  const kinds = Object.entries(resources).filter(([, count]) => count > 0)
    .map(([kind, count]) => `${kind} ${count}`);
  return [
    `snapshot ${id}, published ${age(publishedAt, layout)} ago, `,
    saved ? "saved" : cell("not saved", "warn"),
    `: ${plural(total, "service")}${kinds.length === 0 ? "" : `; ${kinds.join(", ")}`}`,
  ];
}

const SINK_COLUMNS: readonly Column[] = [
  { title: "NAME", minWidth: 12 },
  { title: "ADDRESS", minWidth: 15 },
  { title: "STATE" },
  { title: "FOR" },
  { title: "TRIES" },
  { title: "NEXT" },
  { title: "LAST ERROR", minWidth: 10 },
];

function sinkRows({ sinks }: Status, refer: Refer, layout: StatusLayout): Cell[][] {
  return sinks.flatMap((sink) => {
    const { name, address, unresolved, behind, links } = sink;
    const cause = refer(sink);
    const rows: Cell[][] = [];
    if (unresolved !== undefined || links.length === 0) {
      const state = unresolved === undefined
        ? cell("resolving", "plain")
        : cell("unresolved", "bad");
      rows.push([name, address, state, "", "", "", unresolved ?? ""]);
    }
    const isDown = links.every(({ state }) => state !== "up");
    const errorOf = ({ lastError = "" }): Cell => (lastError && isDown && cause) || lastError;
    // The reason starts with the address that it is about, unless the sink has only one link.
    const lagging = links.find((link) => behind?.reason.startsWith(lagPrefix(link.address))) ??
      links.find(({ state }) => state === "up");
    for (const link of links) {
      // A sink without an `address` setting reports its name until it connects.
      const at = link.address === name && !/:\d+$/.test(name) ? "-" : link.address;
      if (behind !== undefined && link === lagging && link.state === "up") {
        const reason = cause ?? withoutPrefix(behind.reason, lagPrefix(link.address));
        rows.push([name, at, cell("behind", "warn"), age(behind.since, layout), "", "", reason]);
      } else rows.push([name, at, ...linkCells(link, layout), errorOf(link)]);
    }
    return rows;
  });
}

function linkCells(link: Status["sinks"][number]["links"][number], layout: StatusLayout): Cell[] {
  const { state, since, retryAt, attempts, standbyFor } = link;
  const style = state === "up" ? "good" : state === "waiting" ? "bad" : "warn";
  return [
    cell(standbyFor === undefined && !link.isStandby ? state : "standby", style),
    since === undefined ? "" : age(since, layout),
    attempts === 0 ? "" : String(attempts),
    retryAt === undefined ? "" : `in ${duration(Date.parse(retryAt) - layout.now)}`,
  ];
}

const SOURCE_COLUMNS: readonly Column[] = [
  { title: "NAME", minWidth: 16 },
  { title: "VIA" },
  { title: "ADDRESS", minWidth: 15 },
  { title: "STATE" },
  { title: "FOR" },
  { title: "LAST PUSH" },
  { title: "RESOURCES", minWidth: 12 },
  { title: "PROBLEM", minWidth: 10 },
];

/** Returns only the SOURCES table. */
export function sourceLines(status: Pick<Status, "sources">, layout: StatusLayout): string[] {
  if (status.sources.length === 0) return ["no sources"];
  return tableLines(SOURCE_COLUMNS, sourceRows(status, undefined, layout), layout);
}

/** Without `refer`, no other table is shown. */
function sourceRows(
  { sources }: Pick<Status, "sources">,
  refer: Refer | undefined,
  layout: StatusLayout,
): Cell[][] {
  return sources.map((one) => {
    const style = one.state === "connected" ? "good" : "warn";
    const kinds = Object.entries(one.resources).filter(([, count]) => count > 0);
    const named = one.instance === undefined || one.instance === one.name
      ? one.name
      : `${one.name} (${one.instance})`;
    return [
      named,
      one.site === undefined ? one.via : `site ${one.site}`,
      one.activeMember ?? one.address ?? "",
      one.movedTo === undefined ? cell(one.state, style) : cell("moved", "dim"),
      one.since === undefined ? "" : age(one.since, layout),
      one.lastPushAt === undefined ? "" : `${age(one.lastPushAt, layout)} ago`,
      kinds.map(([kind, count]) => `${kind} ${count}`).join(", "),
      one.movedTo === undefined
        ? refer?.(one) ?? sourceCell(one, refer === undefined)
        : `none; connected to replica ${one.movedTo}`,
    ];
  });
}

function sourceCell(
  { held, refused, findings, lastError, report }: Status["sources"][number],
  isAlone: boolean,
): Cell {
  if (refused !== undefined) return cell(`rejected: ${refused.message}`, "bad");
  if (held !== undefined) return cell(`held ${held.id}: ${held.message}`, "warn");
  if (lastError === undefined && report?.problem) {
    return cell(report.problem, report.state === "error" ? "bad" : "warn");
  }
  if (lastError !== undefined || findings === undefined) return lastError ?? "";
  return cell(
    `${plural(findings.count, "finding")}: ${isAlone ? findings.first : "see FINDINGS"}`,
    "warn",
  );
}

const TUNNEL_COLUMNS: readonly Column[] = [
  { title: "NAME", minWidth: 12 },
  { title: "ADDRESS", minWidth: 15 },
  { title: "STATE" },
  { title: "FOR" },
  { title: "OPEN" },
  { title: "FAILED" },
  { title: "TO SITE" },
  { title: "FROM SITE" },
  { title: "LAST ERROR", minWidth: 10 },
];

function tunnelRows(status: Status, layout: StatusLayout): Cell[][] {
  return listTunnels(status).map((one) => [
    one.name,
    one.address ?? "",
    cell(one.state, one.state === "up" ? "good" : "bad"),
    age(one.since, layout),
    String(one.connections),
    `${one.failedConnections}/${one.totalConnections}`,
    formatSize(one.bytesToSite),
    formatSize(one.bytesFromSite),
    [
      describeDeadBackends(one),
      one.lastError && `${age(one.lastError.at, layout)} ago: ${one.lastError.message}`,
    ].filter(Boolean).join("; "),
  ]);
}

const EVENT_COLUMNS: readonly Column[] = [
  { title: "SEQ" },
  { title: "AGE" },
  { title: "SERVICES" },
  { title: "RESOURCES" },
  { title: "RESPONSES", minWidth: 10 },
  { title: "CAUSE", minWidth: 12 },
];

function eventRows({ events }: Status, layout: StatusLayout): Cell[][] {
  return events.map(({ seq, at, services, resources, answers, causes }) => [
    String(seq),
    age(at, layout),
    change(services),
    change(resources),
    responsesCell(answers),
    formatCauses(causes),
  ]);
}

function change({ added, changed, removed }: Status["events"][number]["services"]): string {
  return `+${added.count} ~${changed.count} -${removed.count}`;
}

function responsesCell(
  { acks, nacks, lost, pending, slowestMs }: Status["events"][number]["answers"],
) {
  const parts: string[] = [];
  if (acks > 0) parts.push(`${acks} ACK`);
  if (nacks > 0) parts.push(`${nacks} NACK`);
  if (lost > 0) parts.push(`${lost} lost`);
  if (pending > 0) parts.push(`${pending} pending`);
  if (slowestMs !== undefined) parts.push(`in ${duration(slowestMs)}`);
  return cell(parts.join(", "), nacks > 0 ? "bad" : pending > 0 ? "warn" : "plain");
}

function age(since: string, { now }: StatusLayout): string {
  return duration(now - Date.parse(since));
}

const WAVE_COLUMNS: readonly Column[] = [
  { title: "WAVE" },
  { title: "SNAPSHOT" },
  { title: "STREAMS" },
  { title: "PHASE" },
  { title: "DETAIL", minWidth: 12 },
];

/** Returns one row per wave, or no rows if the only wave is settled. */
function waveRows({ waves }: Status["rollout"]): Cell[][] {
  if (waves.length === 1 && waves[0]!.phase === "settled") return [];
  return waves.map(({ wave, snapshot, streams, phase, waitingFor, holdLeftMs, parked }) => [
    String(wave),
    snapshot,
    String(streams),
    phase === "stopped" ? cell(phase, "bad") : phase === "manual" ? cell(phase, "warn") : phase,
    [
      ...(holdLeftMs === undefined ? [] : [`${duration(holdLeftMs)} left`]),
      ...(waitingFor.length === 0 ? [] : [`waiting for ${summarizeNames(waitingFor)}`]),
      ...(parked === undefined
        ? []
        : [`parked: ${summarizeNames(parked.resources, parked.count)}`]),
    ].join("; "),
  ]);
}
