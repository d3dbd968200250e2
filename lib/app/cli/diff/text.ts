/** Formats a comparison as text. */
import { leavesOf } from "./leaves.ts";
import {
  changedIn,
  type CollectionDiff,
  type DiffReport,
  isEqual,
  type ObjectChanges,
} from "./report.ts";
import type { ServiceChange } from "../../admin/description/schema.ts";
import { changeLines, headlineOf } from "../../admin/description/text.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { escapeControls } from "../../../base/util/display.ts";
import type { Json } from "../../../base/wire/proto_json.ts";
import { createStyler, type Styler } from "../output/terminal.ts";
import { tableLines } from "../output/text_table.ts";
import { listFirst, plural, truncate } from "../../../base/util/text.ts";

type Fields = CollectionDiff["changed"][number]["fields"];

/** Values longer than this are truncated, in UTF-16 code units. */
const MAX_VALUE_LENGTH = 160;

/** Maximum number of fields listed per object. The rest are only counted. */
const MAX_FIELDS = 100;

/** The hosts, ports and endpoints that are named for a new hand-written ServiceEntry. */
const MAX_ITEMS = 20;

/** A longer name of a service does not widen the column for the others. */
const MAX_NAME_WIDTH = 32;

const MARKS = { removed: ["-", "bad"], added: ["+", "good"], changed: ["~", "warn"] } as const;

export interface Layout {
  readonly colours: boolean;
  /** Whether to show the objects that services generate too. */
  readonly verbose: boolean;
}

/** Lists the services and the other objects that differ. */
export function diffLines(report: DiffReport, { colours, verbose }: Layout): readonly string[] {
  const styled = createStyler(colours);
  const { leftOut, services, collections, equal, skipped = [] } = report;
  const others = withoutExplained(collections, services);
  // The lines of the services have the settings under `services`.
  const settings = report.settings?.filter(({ path }) => !path.startsWith("services")) ?? [];
  const totals = [
    headlineOf(services, changedIn(others).length),
    settings.length > 0 && `${plural(settings.length, "setting")} changed`,
    skipped.length > 0 && `skipped ${plural(skipped.length, "object")} (!)`,
    equal && "no differences",
  ].filter(Boolean).join("; ");
  const changes = [
    ...serviceLines(services, styled),
    ...settingLines(settings, styled),
    ...(verbose ? collections : others).flatMap((one) => objectLines(one, styled, verbose)),
    ...skipped.map(({ kind, name, reason }) =>
      styled(`! ${kind} ${name}`, "bad") + `  ${escapeControls(reason)}`
    ),
  ];
  const ignored =
    `ignored ${leftOut} from remote sources: a configuration contains only local objects`;
  const paragraphs = [
    [styled(`--- ${headOf(report.old)}`, "bold"), styled(`+++ ${headOf(report.new)}`, "bold")],
    [totals, leftOut > 0 ? ignored : ""].filter(Boolean),
    changes,
    verbose ? tableOf(report, colours) : [],
  ];
  return paragraphs.filter(({ length }) => length > 0).flatMap((lines) => ["", ...lines]).slice(1);
}

/** Every line starts with the mark of its service, by which a `diff` block colours it. */
export function serviceLines(changes: readonly ServiceChange[], styled: Styler): string[] {
  const width = changes.map(({ name }) => name.length).filter((one) => one <= MAX_NAME_WIDTH)
    .reduce((a, b) => Math.max(a, b), 0);
  return changes.flatMap((change) => {
    const [mark, style] = MARKS[change.verb];
    const name = escapeControls(change.name).padEnd(width);
    return firstFields(
      changeLines(change).map((line, index) =>
        styled(`${mark} ${index === 0 ? name : " ".repeat(name.length)}`, style) +
        `  ${escapeControls(line)}`
      ),
    );
  });
}

/** Leaves out the objects whose changes the keys of a service account for. */
export function withoutExplained(
  collections: readonly ObjectChanges[],
  services: readonly ServiceChange[],
): ObjectChanges[] {
  const explained = new Set(services.flatMap(({ objects }) => objects));
  return collections.map(({ kind, added, removed, changed }) => {
    const isOther = ({ name }: { name: string }): boolean => !explained.has(keyOf({ kind, name }));
    return {
      kind,
      added: added.filter(isOther),
      removed: removed.filter(isOther),
      changed: changed.filter(isOther),
    };
  });
}

function headOf({ label, snapshot, owner }: DiffReport["old"]): string {
  if (owner !== undefined) return `${label}  (owner ${owner})`;
  return snapshot === undefined ? label : `${label}  (snapshot ${snapshot})`;
}

export function objectLines(
  { kind, added, removed, changed }: ObjectChanges,
  styled: Styler,
  showsSizes: boolean,
): string[] {
  const size = (bytes: string | number): string => showsSizes ? `  ${bytes} bytes` : "";
  // The spec shows what an added or removed rule does. Without one, its size stands in.
  const wholeLines = (title: string, { bytes, spec }: CollectionDiff["removed"][number]) =>
    spec === undefined ? [title + size(bytes)] : [title, ...specLines(spec)];
  return [
    ...removed.flatMap((one) => wholeLines(styled(`- ${kind} ${one.name}`, "bad"), one)),
    ...changed.flatMap(({ name, oldBytes, newBytes, fields, problem }) => [
      styled(`~ ${kind} ${name}`, "warn") + size(fromTo(oldBytes, newBytes)),
      ...fieldLines(fields, styled),
      ...(problem === undefined ? [] : [`    cannot compare fields: ${escapeControls(problem)}`]),
    ]),
    ...added.flatMap((one) => [
      ...wholeLines(styled(`+ ${kind} ${one.name}`, "good"), one),
      ...one.service === undefined ? [] : entryLines(one.service),
    ]),
  ];
}

function specLines(spec: Json): string[] {
  const lines = Array.from(
    leavesOf(spec, "spec"),
    ([path, value]) => `    ${escapeControls(path)}: ${shortTextOf(value)}`,
  );
  return firstFields(lines);
}

/** No setting is cut or left out, because its line is all that shows its effect. */
function settingLines(settings: Fields, styled: Styler): string[] {
  if (settings.length === 0) return [];
  return [styled("~ settings", "warn"), ...settings.map((one) => changeLine(one, textOf, styled))];
}

type AddedService = NonNullable<CollectionDiff["added"][number]["service"]>;

function entryLines(service: AddedService): string[] {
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

function fieldLines(fields: Fields, styled: Styler): string[] {
  return firstFields(fields.map((one) => changeLine(one, shortTextOf, styled)));
}

function firstFields(lines: string[]): string[] {
  const more = lines.length - MAX_FIELDS;
  return more > 0
    ? [...lines.slice(0, MAX_FIELDS), `    and ${plural(more, "more field")}`]
    : lines;
}

function changeLine(
  { path, old, new: now }: Fields[number],
  show: (value: unknown) => string,
  styled: Styler,
): string {
  const prefix = `    ${escapeControls(path)}: `;
  if (old === undefined) return `${prefix}${styled(`+ ${show(now)}`, "good")}`;
  if (now === undefined) return `${prefix}${styled(`- ${show(old)}`, "bad")}`;
  return `${prefix}${show(old)} → ${show(now)}`;
}

function textOf(value: unknown): string {
  return escapeControls(JSON.stringify(value));
}

function shortTextOf(value: unknown): string {
  return truncate(textOf(value), MAX_VALUE_LENGTH);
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
