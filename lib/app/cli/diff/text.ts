/** Formats a comparison as text. */
import { type CollectionDiff, type DiffReport, isEqual } from "./report.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { createStyler, type Styler } from "../output/terminal.ts";
import { tableLines } from "../output/text_table.ts";
import { listFirst, plural, truncate } from "../../../base/util/text.ts";

/** Values longer than this are truncated, in UTF-16 code units. */
const MAX_VALUE_LENGTH = 160;

/** Maximum number of fields listed per object. The rest are only counted. */
const MAX_FIELDS = 100;

/** The hosts, ports and endpoints that are named for a new service. */
const MAX_ITEMS = 20;

/** Lists each object that differs, followed by object and byte counts per collection. */
export function diffLines(report: DiffReport, colours: boolean): readonly string[] {
  const styled = createStyler(colours);
  const { leftOut, collections, equal, skipped = [], healthChecks = [] } = report;
  return [
    styled(`--- ${headOf(report.old)}`, "bold"),
    styled(`+++ ${headOf(report.new)}`, "bold"),
    ...collections.flatMap((one) => objectLines(one, styled)),
    ...healthChecks.flatMap(({ name, fields }) => [
      styled(`~ health check of ${name}`, "warn"),
      ...fieldLines(fields, styled),
    ]),
    ...skipped.map(({ kind, name, reason }) =>
      styled(`! ${kind} ${name}`, "bad") + `  ${escapeControls(reason)}`
    ),
    "",
    ...(equal ? ["no differences"] : []),
    ...tableOf(report, colours),
    ...(skipped.length > 0 ? [`skipped ${plural(skipped.length, "object")} (!)`] : []),
    ...(leftOut > 0
      ? [`ignored ${leftOut} from remote sources: a configuration contains only local objects`]
      : []),
  ];
}

function headOf({ label, snapshot, owner }: DiffReport["old"]): string {
  if (owner !== undefined) return `${label}  (owner ${owner})`;
  return snapshot === undefined ? label : `${label}  (snapshot ${snapshot})`;
}

function objectLines({ kind, added, removed, changed }: CollectionDiff, styled: Styler): string[] {
  return [
    ...removed.map(({ name, bytes }) => styled(`- ${kind} ${name}`, "bad") + `  ${bytes} bytes`),
    ...changed.flatMap(({ name, oldBytes, newBytes, fields, problem }) => [
      styled(`~ ${kind} ${name}`, "warn") +
      (oldBytes === newBytes ? `  ${newBytes} bytes` : `  ${oldBytes} → ${newBytes} bytes`),
      ...fieldLines(fields, styled),
      ...(problem === undefined ? [] : [`    cannot compare fields: ${escapeControls(problem)}`]),
    ]),
    ...added.flatMap(({ name, bytes, service }) => [
      styled(`+ ${kind} ${name}`, "good") + `  ${bytes} bytes`,
      ...service === undefined ? [] : serviceLines(service),
    ]),
  ];
}

type AddedService = NonNullable<CollectionDiff["added"][number]["service"]>;

function serviceLines(service: AddedService): string[] {
  const lines = [
    `hosts: ${listFirst(service.hosts, MAX_ITEMS)}`,
    `ports: ${listFirst(service.ports, MAX_ITEMS)}`,
    `endpoints: ${describeEndpoints(service)}`,
  ];
  return lines.map((line) => `    ${escapeControls(line)}`);
}

function describeEndpoints({ endpoints, resolution, selector }: AddedService): string {
  if (endpoints.length > 0) return listFirst(endpoints, MAX_ITEMS);
  if (selector !== undefined) {
    const labels = Object.entries(selector).map(([key, value]) => `${key}=${value}`);
    return `those with the labels ${labels.join(", ")}`;
  }
  return resolution === "STATIC" ? "none" : `none listed (resolution ${resolution})`;
}

function fieldLines(fields: CollectionDiff["changed"][number]["fields"], styled: Styler): string[] {
  const lines = fields.slice(0, MAX_FIELDS).map(({ path, old, new: now }) => {
    const prefix = `    ${escapeControls(path)}: `;
    if (old === undefined) return `${prefix}${styled(`+ ${textOf(now)}`, "good")}`;
    if (now === undefined) return `${prefix}${styled(`- ${textOf(old)}`, "bad")}`;
    return `${prefix}${textOf(old)} → ${textOf(now)}`;
  });
  const more = fields.length - lines.length;
  return more > 0 ? [...lines, `    and ${more} more fields`] : lines;
}

function textOf(value: unknown): string {
  return truncate(escapeControls(JSON.stringify(value)), MAX_VALUE_LENGTH);
}

const COLUMNS = ["COLLECTION", "OBJECTS", "BYTES", "CHANGE"].map((title) => ({ title }));

function tableOf({ collections, total }: DiffReport, colours: boolean): readonly string[] {
  const row = (
    name: string,
    before: Totals,
    after: Totals,
    change: string,
  ) => [name, fromTo(before.objects, after.objects), fromTo(before.bytes, after.bytes), change];
  const rows = collections.map((one) => row(one.kind, one.old, one.new, changeOf(one)));
  const all = collections.length > 1 ? [row("total", total.old, total.new, "")] : [];
  return rows.length === 0 ? [] : tableLines(COLUMNS, [...rows, ...all], { colours });
}

type Totals = CollectionDiff["old"];

function fromTo(before: number, after: number): string {
  return before === after ? String(after) : `${before} → ${after}`;
}

function changeOf(one: CollectionDiff): string {
  if (isEqual(one)) return "none";
  const { added, changed, removed } = one;
  return `+${added.length} ~${changed.length} -${removed.length}`;
}
