/** The `include` section: service files, xDS servers, and sources of other registered kinds. */
import * as z from "zod";
import type { SourceSettings, XdsSourceSettings } from "../../model/settings.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import { parseHostPort } from "./address.ts";
import { checkAddress } from "./checks.ts";
import { checkDial, dialKeys } from "./dial.ts";
import type { Environment } from "./expand.ts";
import { expandAddress } from "./expand_address.ts";
import {
  address,
  mapping,
  namespacePatterns,
  orEmpty,
  text,
  toModel,
  toWarmupLimit,
  warmup,
} from "./fields.ts";
import { Kinds } from "./kinds.ts";
import { withVariables } from "./traits.ts";

const SCHEME = "xds://";

const sourceKeys = {
  namespaces: orEmpty(namespacePatterns("Namespaces that the source may write to. Default: all.")),
  warmup: warmup.transform(toWarmupLimit).optional(),
};

/** The value of a kind's own key is its address, from which the source gets its name. */
export const sourceKinds: Kinds<SourceSettings> = new Kinds({
  builtInKey: "xds",
  keys: () => sourceKeys,
  toEntry: (kind, entry) => {
    const location = String(entry[kind]).replace(/^\w+:\/\//, "");
    return { kind, url: `${kind}://${location}`, ...entry } as SourceSettings;
  },
});

/** One `xds` entry in its long form. `xds://host:port` is short for `{ xds: "host:port" }`. */
const xdsIncludeSchema = mapping({
  xds: address("MCP-over-xDS server whose resources are served together with the local ones."),
  ...dialKeys,
  ...sourceKeys,
}).transform(({ xds, ...rest }) => ({ url: SCHEME + xds, address: xds, ...rest }))
  .transform(toModel<XdsSourceSettings>());

type XdsInput = z.input<typeof xdsIncludeSchema>;
type IncludeInput = string | XdsInput;

/** Validates the `xds` entry at `path`, in either form. */
function checkXdsInclude(
  entry: IncludeInput,
  path: Path,
  environment: Environment,
): Problem[] {
  const server = serverOf(entry);
  return [
    ...checkAddress(server.xds, xdsPath(entry, path), environment, { anyPort: false }),
    ...checkDial(server, { name: SCHEME + server.xds, address: server.xds }, path, environment),
  ];
}

function serverOf(entry: IncludeInput): XdsInput {
  return typeof entry === "string" ? { xds: entry.slice(SCHEME.length) } : entry;
}

function xdsPath(entry: IncludeInput, path: Path): Path {
  return typeof entry === "string" ? path : [...path, "xds"];
}

/** The `include` section. It is limited because every load and poll looks up each entry. */
export const includeSchema = z.array(
  sourceKinds.entrySchema([
    withVariables(
      text(
        "A file, a folder (its *.yaml, *.yml and *.json files), a glob pattern, or xds://host:port.",
      ),
      (entry) => !isFile(entry),
    ),
    xdsIncludeSchema,
  ]) as z.ZodType<string | SourceSettings, IncludeInput>,
).max(5000, "must have at most 5000 items; use a folder or a glob pattern instead")
  .describe("Additional service files, relative to this file, and servers to pull from.")
  .optional();

function isFile(item: IncludeInput): boolean {
  return typeof item === "string" && !item.startsWith(SCHEME);
}

/** Returns the entries that name files, folders and patterns, each with its index in `include`. */
export function includedFiles(
  items: readonly IncludeInput[],
): readonly { readonly pattern: string; readonly index: number }[] {
  return items.flatMap((item, index) => isFile(item) ? [{ pattern: item as string, index }] : []);
}

/** Returns the settings of the entries that name servers. They must have passed {@link checkInclude}. */
export function includedServers(items: readonly IncludeInput[]): readonly SourceSettings[] {
  return items.filter((item) => !isFile(item))
    .map((item) => sourceKinds.parse(item) ?? xdsIncludeSchema.parse(serverOf(item)));
}

/** Validates each entry and rejects duplicate servers. Does not access the file system. */
export function checkInclude(items: readonly IncludeInput[], environment: Environment): Problem[] {
  const firsts = new Map<string, number>();
  return items.flatMap((item, index) => {
    const path = ["include", index];
    if (isFile(item)) return checkScheme(item as string, path);
    const plugin = sourceKinds.parse(item);
    const problems = plugin === undefined
      ? checkXdsInclude(item, path, environment)
      : sourceKinds.check(plugin, path, environment);
    const name = plugin?.url ?? serverOf(item).xds;
    const expanded = expandAddress(name, environment);
    const server = expanded.ok ? expanded.text : name;
    const first = firsts.get(server);
    firsts.set(server, first ?? index);
    if (first === undefined) return problems;
    const message = `items ${first + 1} and ${index + 1} of \`include\` refer to the same server`;
    return [
      ...problems,
      problem(
        "config/duplicate",
        plugin ? path : xdsPath(item, path),
        message,
        "remove one of them",
      ),
    ];
  });
}

function checkScheme(pattern: string, path: Path): Problem[] {
  const scheme = /^([A-Za-z][A-Za-z0-9+.-]*):\/\//.exec(pattern)?.[1];
  if (scheme === undefined) return [];
  const message = `unsupported scheme ${scheme}:// in \`include\``;
  const server = pattern.slice(`${scheme}://`.length).replace(/\/$/, "");
  const hint = /^(?:grpc|tcp|mcp|ads|xds)$/i.test(scheme) && parseHostPort(server) !== undefined
    ? `to pull from an MCP-over-xDS server, write ${SCHEME}${server}`
    : "use xds://host:port for an MCP-over-xDS server, or a path for files";
  return [problem("config/value", path, message, hint)];
}
