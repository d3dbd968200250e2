/** Formats the pushes that the probe receives. */
import type { ProbedPush } from "./push.ts";
import { resourceLabel, resourceObject, resourceText, resourceYaml } from "./resource.ts";
import type { ProbeFormat } from "./flags.ts";
import { duration, escapeControls } from "../../../base/util/display.ts";
import { createStyler, safeJson } from "../output/terminal.ts";
import { plural } from "../../../base/util/text.ts";

export interface PrintedPush {
  readonly push: ProbedPush;
  /** Milliseconds since the probe started. */
  readonly after: number;
  /** The NACK message, if the push was NACKed. */
  readonly refused: string | undefined;
}

/** Formats a push as newline-terminated lines. Escapes server-supplied text for the terminal. */
export function formatPush(printed: PrintedPush, format: ProbeFormat, colours: boolean): string {
  switch (format) {
    case "text":
      return textOf(printed, colours);
    case "names":
      return namesOf(printed.push);
    case "yaml":
      return yamlOf(printed);
    case "json":
      return `${safeJson(jsonOf(printed))}\n`;
  }
}

function textOf({ push, after, refused }: PrintedPush, colours: boolean): string {
  const styled = createStyler(colours);
  const head = [
    styled(`+${duration(after)}`, "dim"),
    styled(push.type, "bold"),
    countsOf(push),
    escapeControls(`version=${push.version} nonce=${push.nonce}`),
    ...(refused === undefined ? [] : [styled(`NACKed: ${refused}`, "warn")]),
  ].join("  ");
  const resources = push.resources.map((resource) => resourceText(resource, colours));
  const removed = push.removed.map((name) => `  ${styled("-", "bad")} ${escapeControls(name)}`);
  return `${[head, ...resources, ...removed].join("\n")}\n`;
}

function countsOf({ incremental, resources, removed }: ProbedPush): string {
  const count = plural(resources.length, "resource");
  if (!incremental) return count;
  return `incremental: ${count}${removed.length === 0 ? "" : `, ${removed.length} removed`}`;
}

/** Lists resources as `Kind/namespace/name`. Removed resources are prefixed with `-`. */
function namesOf({ type, resources, removed }: ProbedPush): string {
  const lines = [
    ...resources.map(({ name }) => resourceLabel(type, name)),
    ...removed.map((name) => `-${resourceLabel(type, name)}`),
  ];
  return lines.map((line) => `${escapeControls(line)}\n`).join("");
}

function yamlOf({ push, refused }: PrintedPush): string {
  const { type, version, nonce, removed, resources } = push;
  const comments = [
    `# ${type}, ${countsOf(push)}, version ${version}, nonce ${nonce}`,
    ...(refused === undefined ? [] : [`# NACKed: ${refused}`]),
    ...removed.map((name) => `# removed: ${name}`),
  ];
  return [...comments.map((line) => `${escapeControls(line)}\n`), ...resources.map(resourceYaml)]
    .join("");
}

function jsonOf({ push, after, refused }: PrintedPush) {
  const { resources, ...head } = push;
  return {
    ...head,
    afterMs: Math.round(after),
    ...(refused === undefined ? {} : { refused }),
    resources: resources.map((one) => ({
      name: one.name,
      ...(one.version === "" ? {} : { version: one.version }),
      object: resourceObject(one),
    })),
  };
}
