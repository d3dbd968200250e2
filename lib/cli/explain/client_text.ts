/**
 * What a kind of client gets of a service, for people.
 *
 * @module
 */
import { widthOf } from "../output/text_width.ts";
import type { ClientExplanation } from "./schema.ts";
import { paint, type Style, visible } from "../output/terminal.ts";

type Given = ClientExplanation["gets"][number];

/** Writes a text in a style, fit for a terminal. */
export type Say = (text: string, style: Style) => string;

/** A {@link Say} with or without colours. */
export function sayWith(colours: boolean): Say {
  return (text, style) => paint({ text: visible(text), style }, colours);
}

/** Objects of Istio: those of one name in a line; then what sinks are not told. */
export function sinkLines(client: ClientExplanation, say: Say): string[] {
  const byName = Map.groupBy(client.gets, ({ name }) => name);
  const lines = Array.from(byName, ([name, objects]) => {
    const kinds = objects.map(({ type }) => type).join(", ");
    return `${say("+", "good")} ${visible(`${kinds} ${name}`)}`;
  });
  return [...lines, ...lacks(client, say)];
}

/** Resources type by type, each with what it says of the service; then what such clients do not get. */
export function clientLines(client: ClientExplanation, say: Say): string[] {
  const { gets } = client;
  if (gets.length === 0) return ["nothing", ...lacks(client, say)];
  const byType = Map.groupBy(gets, ({ type }) => type);
  return [
    ...Array.from(byType, ([type, resources]) => typeLines(type, resources, gets, say)).flat(),
    ...lacks(client, say),
  ];
}

function typeLines(
  type: string,
  resources: readonly Given[],
  all: readonly Given[],
  say: Say,
): string[] {
  const below = all.slice(all.indexOf(resources.at(-1)!) + 1);
  const named = new Set(below.map(({ name }) => name));
  const [first] = resources;
  const isAlike = resources.every(({ says }) => says.length === 1 && says[0] === first!.says[0]);
  // Clusters have the names of their endpoints, and nothing to say but that they have them.
  if (isAlike && resources.every(({ name }) => named.has(name))) {
    const count = `${resources.length} of the names below: ${first!.says[0]}`;
    return [`${say("+", "good")} ${visible(type)}  ${say(count, "dim")}`];
  }
  const width = Math.max(...resources.map(({ name }) => widthOf(name)));
  return [`${say("+", "good")} ${visible(type)}`, ...resources.flatMap(linesWith(width, say))];
}

const linesWith = (width: number, say: Say) => ({ name, says, shared }: Given): string[] => {
  const [head = "", ...rest] = says;
  const gap = " ".repeat(width - widthOf(name) + 2);
  const others = shared ? say(", shared with other services", "dim") : "";
  return [
    `    ${visible(name)}${gap}${visible(head)}${others}`,
    ...rest.map((line) => `      ${visible(line)}`),
  ];
};

function lacks({ without, lookUps }: ClientExplanation, say: Say): string[] {
  return [
    ...without.map(({ what, rule, docs }) => {
      const named = rule === undefined ? "" : ` ${say(`[${rule}] ${docs}`, "dim")}`;
      return `${say("-", "warn")} ${visible(what)}${named}`;
    }),
    ...(lookUps.length === 0
      ? []
      : [visible(`? addresses of ${lookUps.join(", ")}: a running Pinnace looks them up`)]),
  ];
}
