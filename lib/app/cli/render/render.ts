/** `pinnace render`: prints the Istio objects that sinks receive as Kubernetes manifests. */
import { nearest } from "../../../base/util/nearest.ts";
import { shellWord } from "../../../base/util/shell.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { KINDS } from "../../../base/model/kind.ts";
import { type ConfigObject, objectsOf, ownerOf } from "../config_objects.ts";
import { EXIT } from "../exit.ts";
import { exists } from "../input/paths.ts";
import type { ProbeFormat } from "../probe/flags.ts";
import { type ConfigPaths, describeFindings, describeOffline, readConfig } from "../read_config.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { print, safeJson } from "../output/terminal.ts";
import { dumpYaml } from "../output/dump_yaml.ts";

export interface RenderOptions {
  readonly config: ConfigPaths;
  /** The services or objects to print, as `namespace/name`. Empty means all. */
  readonly names: readonly string[];
  /** The kinds to print. Empty means all. */
  readonly kinds: readonly string[];
  /** The MCP collections to print, in addition to `kinds`. If both are empty, all are printed. */
  readonly collections: readonly string[];
  readonly format: ProbeFormat;
}

/**
 * Prints the objects, grouped by service and sorted by name. Findings and a note on remote sources
 * go to stderr. Objects with errors are omitted. Returns 2 for an unknown kind or collection, 1 for
 * an error finding or an unknown name, and otherwise 0.
 */
export async function render(options: RenderOptions): Promise<number> {
  const { config, names, format } = options;
  const kinds = readKinds(options);
  if (typeof kinds === "string") {
    await print(`error: ${kinds}\n`, Deno.stderr);
    return EXIT.usage;
  }
  const read = readConfig(config);
  const { findings } = read;
  await print(describeFindings(findings), Deno.stderr);
  const all = objectsOf(read).filter(({ kind }) => kinds.size === 0 || kinds.has(kind));
  const isNamed = (name: string, one: ConfigObject) =>
    name === ownerOf(one) || name === one.resource.name;
  const unknown = names.filter((name) => !all.some((one) => isNamed(name, one)));
  for (const name of unknown) await print(describeUnknown(name, kinds, all), Deno.stderr);
  const wanted = names.length === 0
    ? all
    : [...new Set(names.flatMap((name) => all.filter((one) => isNamed(name, one))))];
  for (const one of wanted) await print(formatObject(one, format), Deno.stdout);
  if (names.length === 0 || unknown.length > 0) {
    await print(describeOffline(read), Deno.stderr);
  }
  const failed = unknown.length > 0 || findings.some(({ severity }) => severity === "error");
  return failed ? EXIT.failure : EXIT.ok;
}

/** Returns the selected kinds (empty means all), or a usage error message. */
function readKinds(
  { kinds, collections }: RenderOptions,
): ReadonlySet<string> | string {
  const wanted = new Set<string>();
  for (const [option, given] of [["kind", kinds], ["collection", collections]] as const) {
    for (const name of given) {
      const found = KINDS.find((one) => one[option] === name);
      if (found === undefined) return unknownKind(option, name);
      wanted.add(found.kind);
    }
  }
  return wanted;
}

function unknownKind(option: "kind" | "collection", name: string): string {
  const known = KINDS.map((one) => one[option]);
  const near = nearest(name, known);
  const hint = near === undefined ? `expected one of ${known.join(", ")}` : `did you mean ${near}?`;
  return `unknown ${option} ${escapeControls(name)}; ${hint}`;
}

function describeUnknown(
  name: string,
  kinds: ReadonlySet<string>,
  known: readonly ConfigObject[],
): string {
  const what = kinds.size === 0 ? "resource" : [...kinds].join(" or ");
  const names = new Set(known.flatMap((one) => [ownerOf(one), one.resource.name]));
  const near = nearest(name, names) ?? [...names].find((one) => one.endsWith(`/${name}`));
  const hint = exists(name)
    ? `to read it as a file or directory, use -f ${shellWord(name)}`
    : near === undefined
    ? "use namespace/name"
    : `did you mean ${near}?`;
  return escapeControls(`${what} ${name} not found; ${hint}`) + "\n";
}

/** Formats one object, with a trailing newline. The text format shows `file` as its origin. */
export function formatObject(
  { kind, resource, file }: Pick<ConfigObject, "kind" | "resource" | "file">,
  format: ProbeFormat,
): string {
  const label = escapeControls(`${kind}/${resource.name}`);
  switch (format) {
    case "text":
      return `${label}  ${resource.version}  ${resource.bytes.length} bytes  ${
        escapeControls(file)
      }\n`;
    case "names":
      return `${label}\n`;
    case "yaml":
      return `---\n${dumpYaml(renderResource(resource))}`;
    case "json":
      return `${safeJson(renderResource(resource))}\n`;
  }
}
