/**
 * `pinnace render`: the resources that sinks get, as Kubernetes would write them.
 *
 * @module
 */
import { nearest } from "../../base/nearest.ts";
import { renderResource } from "../../convert/render.ts";
import { KINDS } from "../../model/kind.ts";
import { type ConfigObject, objectsOf, ownerOf } from "../config_objects.ts";
import { EXIT } from "../exit.ts";
import type { ProbeFormat } from "../probe/flags.ts";
import { describeElsewhere, describeFindings, print, readConfig } from "../read_config.ts";
import { safeJson } from "../output/safe_json.ts";
import { visible } from "../output/terminal.ts";
import { writtenYaml } from "../output/written_yaml.ts";

/** Options of {@link render}. */
export interface RenderOptions {
  readonly config: string;
  /** Only what these services (each as `namespace/name`) become, or the objects of these names; none: all. */
  readonly names: readonly string[];
  /** Only objects of these kinds; none: all. */
  readonly kinds: readonly string[];
  /** Only objects of these MCP collections; none: all. With `kinds`, those of either. */
  readonly collections: readonly string[];
  readonly format: ProbeFormat;
}

/**
 * Prints the resources as YAML documents, service by service in the order of their names; to standard
 * error the findings, and that other sources may give more. 1 if any finding is an error (what it is
 * about is left out) or a name is unknown, 2 if a kind or collection is, else 0.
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
  for (const one of wanted) await print(printed(one, format), Deno.stdout);
  if (names.length === 0 || unknown.length > 0) {
    await print(describeElsewhere(read), Deno.stderr);
  }
  const failed = unknown.length > 0 || findings.some(({ severity }) => severity === "error");
  return failed ? EXIT.failure : EXIT.ok;
}

/** The kinds that are wanted, none where all are; or what is wrong with how they are named. */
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
  const hint = near === undefined ? `one of ${known.join(", ")}` : `did you mean ${near}?`;
  return `there is no ${option} ${visible(name)}; ${hint}`;
}

function describeUnknown(
  name: string,
  kinds: ReadonlySet<string>,
  known: readonly ConfigObject[],
): string {
  const what = kinds.size === 0 ? "resource" : [...kinds].join(" or ");
  const names = new Set(known.flatMap((one) => [ownerOf(one), one.resource.name]));
  const near = nearest(name, names) ?? [...names].find((one) => one.endsWith(`/${name}`));
  const hint = near === undefined ? "names are namespace/name" : `did you mean ${near}?`;
  return visible(`no ${what} is named ${name}; ${hint}`) + "\n";
}

/** One object in a format, with the end of its line; `file` says where it is from. */
export function printed(
  { kind, resource, file }: Pick<ConfigObject, "kind" | "resource" | "file">,
  format: ProbeFormat,
): string {
  const label = `${kind}/${resource.name}`;
  switch (format) {
    case "text":
      return `${label}  ${resource.version}  ${resource.bytes.length} bytes  ${visible(file)}\n`;
    case "names":
      return `${label}\n`;
    case "yaml":
      return `---\n${writtenYaml(renderResource(resource))}`;
    case "json":
      return `${safeJson(renderResource(resource))}\n`;
  }
}
