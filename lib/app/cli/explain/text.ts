/** Formats an explanation as text. */
import type { ViewKind } from "../../../core/view/client_views.ts";
import { HEALTH_COLUMNS, healthRow } from "../status/health.ts";
import { clientLines, sinkLines } from "./client_text.ts";
import type { Explanation } from "./schema.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { createStyler, type Styler } from "../output/terminal.ts";
import { type Cell, cell, tableLines } from "../output/text_table.ts";
import { CLIENT_NAMES } from "../../../core/view/view_builders.ts";
import { BLOCKED_COLUMNS, blockedRows } from "../status/blocked.ts";
import { PROTOCOL_SOURCES } from "./protocol_source.ts";

/** Formats a service's endpoints, objects, visibility, findings and per-client resources. */
export function explanationLines(explained: Explanation, colours: boolean): readonly string[] {
  const styled = createStyler(colours);
  const layout = { colours };
  const { blocked } = explained;
  const sections: readonly (readonly [string, readonly string[]])[] = [
    [
      "BLOCKED",
      blocked ? tableLines(BLOCKED_COLUMNS, blockedRows(blocked, Date.now()), layout) : [],
    ],
    ["ENDPOINTS", endpointLines(explained, layout)],
    ["HEALTH", healthLines(explained, layout)],
    ["ISTIO OBJECTS", objectLines(explained, layout)],
    ["VISIBLE TO", audienceLines(explained, styled)],
    ["FINDINGS", findingLines(explained, styled)],
    ...Object.entries(explained.clients).map(([kind, client]) =>
      [
        `SERVED TO ${titleOf(kind)}`,
        kind === "istio" ? sinkLines(client, styled) : clientLines(client, styled),
      ] as const
    ),
  ];
  return [
    ...headLines(explained, styled),
    ...sections.flatMap(([title, lines]) =>
      lines.length === 0 ? [] : ["", styled(title, "bold"), ...lines.map((line) => `  ${line}`)]
    ),
  ];
}

function titleOf(kind: string): string {
  return kind === "istio" ? "ISTIO SINKS" : CLIENT_NAMES[kind as ViewKind].toUpperCase();
}

function headLines(explained: Explanation, styled: Styler): string[] {
  const { service, file, line, column, hosts, aliases, addresses, ports, selector } = explained;
  const { location, resolution } = explained;
  const place = [file, line, column].filter((part) => part !== undefined).join(":");
  const fields: readonly (readonly [string, readonly string[]])[] = [
    ["hosts", hosts.map(hostText)],
    ["aliases", aliases],
    ["addresses", addresses],
    ["ports", ports.map(portText)],
    ["selector", Object.entries(selector ?? {}).map(([key, value]) => `${key}=${value}`)],
    ["location", [`${location}, resolution ${resolution}`]],
  ];
  return [
    `${styled(service, "bold")}  ${styled(place, "dim")}`,
    ...fields.filter(([, texts]) => texts.length > 0).map(([name, texts]) =>
      `  ${styled(name.padEnd(11), "dim")}${escapeControls(texts.join(", "))}`
    ),
  ];
}

function hostText({ host, takenBy }: Explanation["hosts"][number]): string {
  return takenBy === undefined ? host : `${host} (xDS clients reach ${takenBy} instead)`;
}

function portText(
  { name, number, protocol, targetPort, protocolFrom }: Explanation["ports"][number],
): string {
  const target = targetPort === undefined ? "" : ` → ${targetPort}`;
  const why = protocolFrom === undefined ? "" : `; ${PROTOCOL_SOURCES[protocolFrom]}`;
  return `${number}${target} ${protocol} (${name}${why})`;
}

const ENDPOINT_COLUMNS = ["ADDRESS", "PORTS", "LABELS", "LOCALITY", "NETWORK", "WEIGHT", "STATE"]
  .map((title) => ({ title }));

function endpointLines(
  { endpoints, resolution }: Explanation,
  layout: { colours: boolean },
): string[] {
  if (endpoints.length === 0) return resolution === "STATIC" ? ["none"] : [];
  const rows = endpoints.map((one): Cell[] => [
    one.address,
    pairs(one.ports),
    pairs(one.labels),
    one.locality ?? "",
    one.network ?? "",
    String(one.weight ?? ""),
    cell(stateText(one), one.why === undefined ? "plain" : "warn"),
  ]);
  return tableLines(ENDPOINT_COLUMNS, rows, layout);
}

function healthLines({ health }: Explanation, layout: { colours: boolean }): string[] {
  if (health === undefined) return [];
  const rows = health.map((one) => healthRow(one, Date.now()).slice(1));
  return tableLines(HEALTH_COLUMNS.slice(1), rows, layout);
}

function pairs(map: Readonly<Record<string, string | number>>): string {
  return Object.entries(map).map(([key, value]) => `${key}=${value}`).join(", ");
}

function stateText({ state, why }: Explanation["endpoints"][number]): string {
  return why === undefined ? state : `${state}: ${why}`;
}

const OBJECT_COLUMNS = ["KIND", "NAME", "BYTES", "FROM", "IN EFFECT"]
  .map((title) => ({ title }));

function objectLines(explained: Explanation, layout: { colours: boolean }): string[] {
  const rows = explained.objects.map((one): Cell[] => {
    const keys = one.madeOf.length === 0 ? "" : `, ${one.madeOf.join(", ")}`;
    return [
      one.kind,
      one.name,
      String(one.bytes),
      `${one.file}${keys}`,
      precedenceCell(one, explained),
    ];
  });
  return tableLines(OBJECT_COLUMNS, rows, layout);
}

function precedenceCell(
  { kind, name }: Explanation["objects"][number],
  { traffic }: Explanation,
): Cell {
  const rule = traffic.find((one) => one.kind === kind && one.name === name);
  const first = traffic.find((one) => one.kind === kind)?.name;
  if (rule?.noHttpPort) return cell("no: only HTTP routes, but no HTTP port", "warn");
  switch (rule?.standing) {
    case undefined:
      return "";
    case "followed":
      return cell("yes", "good");
    case "overruled":
      return cell(`no: ${first} takes precedence`, "warn");
    case "wider":
      return cell(`no: ${first} has a more specific host`, "warn");
  }
}

function audienceLines({ visibleTo, exportTo, audiences }: Explanation, styled: Styler): string[] {
  const written = exportTo.length === 0 ? "" : ` (exportTo ${exportTo.join(", ")})`;
  return [
    escapeControls(`${visibleTo}${written}`),
    ...audiences.map(({ who, gets, why }) =>
      gets
        ? `${styled("+", "good")} ${escapeControls(who)}`
        : `${styled("-", "warn")} ${escapeControls(`${who}: ${why}`)}`
    ),
  ];
}

function findingLines({ findings }: Explanation, styled: Styler): string[] {
  return findings.map(({ severity, message, hint, rule, line }) =>
    [
      `${styled(severity, severity === "error" ? "bad" : "warn")}: `,
      escapeControls(message + (hint === undefined ? "" : `; ${hint}`)),
      line === undefined ? "" : ` (line ${line})`,
      ` ${styled(`[${rule}]`, "dim")}`,
    ].join("")
  );
}
