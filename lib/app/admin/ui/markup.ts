/** HTML building blocks. Every interpolated string is escaped; only {@link Markup} is trusted. */
import { html as escapingHtml } from "hono/html";
import type { HtmlEscapedString } from "hono/utils/html";
import { duration, escapeControls } from "../../../base/util/display.ts";
import { hasCommand, truncate } from "../../../base/util/text.ts";
import type { State, Tone } from "../shown_state.ts";

export type { State, Tone };

export type Markup = HtmlEscapedString;

/** A value in a template. `false` and `undefined` render as nothing. */
export type MarkupContent = Markup | string | number | false | undefined | readonly MarkupContent[];

/** Builds markup. Control and bidirectional characters in strings are made visible. */
export function html(strings: TemplateStringsArray, ...values: readonly MarkupContent[]): Markup {
  return escapingHtml(strings, ...values.map(visible)) as Markup;
}

function visible(value: MarkupContent): unknown {
  if (Array.isArray(value)) return value.map(visible);
  return typeof value === "string" ? escapeControls(value) : value;
}

const URGENCY: Readonly<Record<Tone, number>> = { bad: 0, warn: 1, idle: 2, good: 3 };

/** Sorts the worst state first. */
export function byUrgency(a: Pick<State, "tone">, b: Pick<State, "tone">): number {
  return URGENCY[a.tone] - URGENCY[b.tone];
}

export function badge({ tone, label, isImposed }: State): Markup {
  return html`<span class="badge ${tone}${isImposed && " imposed"}">${label}</span>`;
}

/** A relative URL, so that the pages also work behind a proxy that adds a path prefix. */
export function href(
  page: string,
  query: Readonly<Record<string, string | number | undefined>> = {},
): string {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== "")
    .map(([key, value]) => [key, String(value)]);
  return pairs.length === 0 ? page : `${page}?${new URLSearchParams(pairs)}`;
}

export function link(url: string, content: MarkupContent): Markup {
  return html`<a href="${url}">${content}</a>`;
}

export function code(text: MarkupContent): Markup {
  return html`<code>${text}</code>`;
}

/** Secondary text on a line of its own. */
export function detail(text: MarkupContent): MarkupContent {
  return text !== undefined && text !== false && text !== "" && html`<small>${text}</small>`;
}

/** Longer messages are cut. The API has them in full. In UTF-16 code units. */
const MAX_MESSAGE_LENGTH = 500;

/** The limit for a message with a command, which usually comes last. */
const MAX_LENGTH_WITH_COMMAND = 2500;

export function brief(message = ""): string {
  const limit = hasCommand(message) ? MAX_LENGTH_WITH_COMMAND : MAX_MESSAGE_LENGTH;
  return truncate(message.trim(), limit);
}

const TIMESTAMP = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;

/** Formats a message that was written for a terminal: its backticks and its timestamps. */
export function prose(message = ""): MarkupContent {
  if (message === "") return "";
  const readable = (time: string): string => Date.parse(time) >= 0 ? utc(Date.parse(time)) : time;
  return message.split(/`([^`]+)(?:`|(?<=…)$)/)
    .map((part, at) => at % 2 === 1 ? quoted(part) : unquoted(part.replace(TIMESTAMP, readable)));
}

/** Some messages have a command without backticks. */
function unquoted(text: string): MarkupContent {
  return hasCommand(text) ? words(text) : text;
}

/** A click selects the whole of a command. It has no copy button, because it may quote a peer. */
function quoted(text: string): Markup {
  const isCommand = hasCommand(`\`${text}`) && text.includes(" --");
  return isCommand ? html`<code class="command">${words(text)}</code>` : code(words(text));
}

/** Browsers break a line after any hyphen, as in `--config`, unless the word is a box of its own. */
function words(command: string): MarkupContent {
  return command.split(" ").map((word, at) => [
    at > 0 && " ",
    word.includes("-") ? html`<kbd>${word}</kbd>` : word,
  ]);
}

export function note(text: MarkupContent): Markup {
  return html`<p class="note">${text}</p>`;
}

/** Shows the time since an RFC 3339 timestamp, which appears in full on hover. */
export function age(at: string, now: number): Markup {
  const ms = now - Date.parse(at);
  return html`<time datetime="${at}" title="${at}">${ms < 1000 ? "0s" : duration(ms)}</time>`;
}

/** Formats milliseconds since the epoch as `2026-01-02 03:04:05 UTC`. */
export function utc(at: number): string {
  return `${new Date(at).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}

export function count(number: number, noun: string): string {
  return `${number.toLocaleString("en-US")} ${noun}${number === 1 ? "" : "s"}`;
}

/** Joins the first `limit` of `total` items with commas, and counts the rest. */
export function commas(
  items: readonly MarkupContent[],
  limit: number,
  total = items.length,
): MarkupContent {
  const shown = items.slice(0, limit);
  const more = total > shown.length &&
    ` and ${(total - shown.length).toLocaleString("en-US")} more`;
  return [shown.map((item, at) => [at > 0 && ", ", item]), more];
}

/** A shell command and the purpose of running it. */
export interface Action {
  readonly purpose: string;
  readonly command: string;
}

export function action({ purpose, command }: Action): Markup {
  const copy = html`<button type="button" data-copy>Copy</button>`;
  return html`<div class="action"><span>${purpose}</span>${code(words(command))}${copy}</div>`;
}

export function section(title: string, ...content: readonly MarkupContent[]): Markup {
  return html`<section><h2>${title}</h2>${content}</section>`;
}

/** A table. A narrow screen stacks the cells of each row. `label` must be unique on its page. */
export function table(
  label: string,
  columns: readonly string[],
  rows: readonly (readonly MarkupContent[])[],
): Markup {
  const head = columns.map((title) => html`<th scope="col">${title}</th>`);
  const cellOf = (cell: MarkupContent, at: number) =>
    html`<td data-label="${columns[at]}">${cell}</td>`;
  const body = rows.map((row) => html`<tr>${row.map(cellOf)}</tr>`);
  const content = html`
    <table>
      <thead>
        <tr>${head}</tr>
      </thead>
      <tbody>${body}</tbody>
    </table>
  `;
  return html`<div class="table" role="region" aria-label="${label}" tabindex="0">${content}</div>`;
}

/** A list of labelled values. Entries without a value are omitted. */
export function facts(entries: Readonly<Record<string, MarkupContent>>): Markup {
  const rows = Object.entries(entries)
    .filter(([, value]) => value !== undefined && value !== false && value !== "")
    .map(([name, value]) => html`
      <dt>${name}</dt>
      <dd>${value}</dd>
    `);
  return html`<dl>${rows}</dl>`;
}
