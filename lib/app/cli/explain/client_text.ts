/** Formats as text what one client type receives for a service. */
import { widthOf } from "../output/text_width.ts";
import type { ClientExplanation } from "./schema.ts";
import { escapeControls } from "../../../base/util/display.ts";
import type { Styler } from "../output/terminal.ts";

type ServedResource = ClientExplanation["gets"][number];

/** Lists Istio objects, one line per name, followed by what sinks do not receive. */
export function sinkLines(client: ClientExplanation, styled: Styler): string[] {
  const byName = Map.groupBy(client.gets, ({ name }) => name);
  const lines = Array.from(byName, ([name, objects]) => {
    const kinds = objects.map(({ type }) => type).join(", ");
    return `${styled("+", "good")} ${escapeControls(`${kinds} ${name}`)}`;
  });
  return [...lines, ...omissionLines(client, styled)];
}

/** Lists xDS resources by type with a summary of each, then what the client does not receive. */
export function clientLines(client: ClientExplanation, styled: Styler): string[] {
  const { gets } = client;
  if (gets.length === 0) return ["nothing", ...omissionLines(client, styled)];
  const byType = Map.groupBy(gets, ({ type }) => type);
  return [
    ...Array.from(byType, ([type, resources]) => typeLines(type, resources, gets, styled)).flat(),
    ...omissionLines(client, styled),
  ];
}

function typeLines(
  type: string,
  resources: readonly ServedResource[],
  all: readonly ServedResource[],
  styled: Styler,
): string[] {
  const below = all.slice(all.indexOf(resources.at(-1)!) + 1);
  const named = new Set(below.map(({ name }) => name));
  const [first] = resources;
  const sameSummary = resources.every(({ says }) =>
    says.length === 1 && says[0] === first!.says[0]
  );
  // EDS clusters share the names of their load assignments and have identical summaries, so
  // collapse them into one line.
  if (sameSummary && resources.every(({ name }) => named.has(name))) {
    const count = `${resources.length} of type ${first!.says[0]} (names listed below)`;
    return [`${styled("+", "good")} ${escapeControls(type)}  ${styled(count, "dim")}`];
  }
  const width = Math.max(...resources.map(({ name }) => widthOf(name)));
  return [
    `${styled("+", "good")} ${escapeControls(type)}`,
    ...resources.flatMap(linesWith(width, styled)),
  ];
}

const linesWith =
  (width: number, styled: Styler) => ({ name, says, shared }: ServedResource): string[] => {
    const [head = "", ...rest] = says;
    const gap = " ".repeat(width - widthOf(name) + 2);
    const others = shared ? styled(", shared with other services", "dim") : "";
    return [
      `    ${escapeControls(name)}${gap}${escapeControls(head)}${others}`,
      ...rest.map((line) => `      ${escapeControls(line)}`),
    ];
  };

function omissionLines({ without, lookUps }: ClientExplanation, styled: Styler): string[] {
  return [
    ...without.map(({ what, rule, docs }) => {
      const named = rule === undefined ? "" : ` ${styled(`[${rule}] ${docs}`, "dim")}`;
      return `${styled("-", "warn")} ${escapeControls(what)}${named}`;
    }),
    ...(lookUps.length === 0
      ? []
      : [escapeControls(`? addresses of ${lookUps.join(", ")}: resolved through DNS at run time`)]),
  ];
}
