/** Formats a resource in each output format. Server-supplied text is escaped for the terminal. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { kindByCollection, kindByTypeUrl } from "../../../base/model/kind.ts";
import { xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import { mcpResourceCodec } from "../../../base/wire/messages.ts";
import { anyJson } from "../../../base/wire/proto_json.ts";
import { decodeLimits, type ProbedResource } from "./push.ts";
import { summarise } from "./summary.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { createStyler } from "../output/terminal.ts";
import { dumpYaml } from "../output/dump_yaml.ts";

/** Returns the name, the version and, for an xDS resource, a summary. Has no trailing newline. */
export function resourceText({ name, version, content }: ProbedResource, colours: boolean): string {
  const styled = createStyler(colours);
  const { text, lines } = content.kind === "any" ? summarise(content.any) : { text: "", lines: [] };
  const head = [
    `  ${styled("+", "good")} ${escapeControls(nameOf(name))}`,
    ...(version === "" ? [] : [styled(version, "dim")]),
    ...(text === "" ? [] : [` ${escapeControls(text)}`]),
  ];
  return [head.join(" "), ...lines.map((line) => `      ${escapeControls(line)}`)].join("\n");
}

/** Returns `Kind/namespace/name`, given a collection or type URL. The result is not escaped. */
export function resourceLabel(type: string, name: string): string {
  const kind = kindByCollection(type) ?? kindByTypeUrl(type);
  return `${kind?.kind ?? xdsTypeByUrl(type)?.name ?? type}/${nameOf(name)}`;
}

/** Returns a YAML document that starts with `---`. */
export function resourceYaml(resource: ProbedResource): string {
  return `---\n${dumpYaml(resourceObject(resource))}`;
}

/** Returns the resource as a JSON value. An unknown type is reduced to its type URL and size. */
export function resourceObject({ name, version, content }: ProbedResource): unknown {
  if (content.kind === "any") return anyJson(content.any, decodeLimits(content.any.value));
  const { resource } = content;
  try {
    return renderResource({ name, version, bytes: mcpResourceCodec.encode(resource) });
  } catch (error) {
    const { body } = resource;
    const bytes = body?.value?.length ?? 0;
    return { "@type": body?.typeUrl ?? "", bytes, name, error: errorMessage(error) };
  }
}

function nameOf(name: string): string {
  return name === "" ? "(no name)" : name;
}
