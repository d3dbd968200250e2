/** The `include` section: service files, xDS servers, and sources of other registered kinds. */
import * as z from "zod";
import { nearest } from "../../../base/util/nearest.ts";
import type { SourceSettings, XdsSourceSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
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
  plainName,
  text,
  toModel,
  toWarmupLimit,
  warmup,
} from "./fields.ts";
import { Kinds } from "./kinds.ts";
import { shortFor, withVariables } from "./traits.ts";
import { matchesAny } from "../../../base/util/pattern.ts";

const SCHEME = "xds://";

const sourceKeys = {
  namespaces: orEmpty(namespacePatterns("Namespaces that the source may write to. Default: all.")),
  warmup: warmup.transform(toWarmupLimit).optional(),
};

/** The value of a kind's own key is its address, or a list of them. */
export const sourceKinds: Kinds<SourceSettings> = new Kinds({
  builtInKey: "xds",
  keys: () => ({
    name: plainName.describe(
      "Name of the source in logs, metrics and status. Default: its first address.",
    ).optional(),
    ...sourceKeys,
  }),
  toEntry: (kind, entry) => {
    const name = entry.name ?? locationOf(String([entry[kind]].flat()[0]));
    // `tls: false` is about the source's services, but the field `tls` is about its connection.
    const { tls, ...others } = entry;
    const keys = tls === false ? { ...others, allowsPlaintext: true } : entry;
    return { kind, url: `${kind}://${name}`, ...keys } as SourceSettings;
  },
});

/** Matches the user name and password in an address. */
const CREDENTIALS = /^\w+:\/\/[^/]*@|^(?:\w+:\/\/)?[^/$]*:(?!\/\/).*@/;

/** Returns an address without its scheme, credentials, query and trailing slash. */
function locationOf(address: string): string {
  return address.replace(CREDENTIALS, "").replace(/^\w+:\/\//, "").replace(/\/*(?:\?.*)?$/, "");
}

/** Returns the long form of `kind://address`, if that is a registered kind. */
function expandShortForm(item: IncludeInput): object | undefined {
  const [, kind, address] = typeof item === "string" && /^(\w+):\/\/(.*)$/s.exec(item) || [];
  return kind !== undefined && sourceKinds.names.includes(kind) ? { [kind]: address } : undefined;
}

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

const fileOrServer = withVariables(
  text(
    "A file, a folder (its *.yaml, *.yml and *.json files), a glob pattern, or a server " +
      'such as xds://host:port. "!PATTERN" excludes files.',
  ),
  (entry) => !isFile(entry),
);

/** The `include` section. It is limited because every load and poll looks up each entry. */
export const includeSchema = z.array(
  sourceKinds.entrySchema([
    shortFor(
      fileOrServer,
      (entry) => isFile(entry) ? undefined : expandShortForm(entry) ?? serverOf(entry),
    ),
    xdsIncludeSchema,
  ]) as z.ZodType<string | SourceSettings, IncludeInput>,
).max(5000, "must have at most 5000 items; use a folder or a glob pattern instead")
  .describe("Additional service files, relative to this file, and servers to pull from.")
  .optional();

function isFile(item: IncludeInput): boolean {
  return typeof item === "string" && !item.startsWith(SCHEME) &&
    expandShortForm(item) === undefined;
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
    .map((item) =>
      sourceKinds.parse(expandShortForm(item) ?? item) ?? xdsIncludeSchema.parse(serverOf(item))
    );
}

/** Validates each entry and rejects duplicate servers. Does not access the file system. */
export function checkInclude(
  items: readonly IncludeInput[],
  environment: Environment,
  defaultNamespace = "default",
): Problem[] {
  const firsts = new Map<string, number>();
  /** Returns the start of an error message if an earlier item has the same key. */
  const findDuplicate = (key: string, index: number) => {
    const first = firsts.get(key);
    firsts.set(key, first ?? index);
    return first === undefined ? undefined : `items ${first + 1} and ${index + 1} of \`include\``;
  };
  return items.flatMap((item, index) => {
    const path = ["include", index];
    if (isFile(item)) return checkScheme(item as string, path);
    const long = expandShortForm(item);
    const invalid = long && sourceKinds.firstIssue(long);
    if (invalid) return [problem("config/value", path, `invalid address: ${invalid}`)];
    const entry = sourceKinds.parse(long ?? item);
    if (entry !== undefined) {
      const problems = checkPluginEntry(entry, path, environment);
      if (!problems.some((one) => one.path?.at(-1) === "namespaces")) {
        problems.push(...checkTarget(entry, defaultNamespace, path));
      }
      const both = findDuplicate(entry.url, index);
      const hint = "give each its own `name`, or remove one of them";
      return [
        ...long === undefined ? problems : problems.map((one) => ({ ...one, path })),
        ...both
          ? [problem("config/duplicate", path, `${both} are both named ${entry.url}`, hint)]
          : [],
      ];
    }
    const problems = checkXdsInclude(item, path, environment);
    const { xds } = serverOf(item);
    const expanded = expandAddress(xds, environment);
    const both = findDuplicate(expanded.ok ? expanded.text : xds, index);
    if (both === undefined) return problems;
    const message = `${both} refer to the same server`;
    const duplicate = problem(
      "config/duplicate",
      xdsPath(item, path),
      message,
      "remove one of them",
    );
    return [...problems, duplicate];
  });
}

function checkTarget(
  entry: SourceSettings & { readonly namespace?: string },
  defaultNamespace: string,
  path: Path,
): Problem[] {
  const { kind, namespaces, namespace = defaultNamespace } = entry;
  if (namespaces.length === 0 || matchesAny(namespaces, namespace)) return [];
  if (!sourceKinds.keysOf(kind!).includes("namespace")) return [];
  const message = `\`namespaces\` forbids the target namespace ${namespace}, so nothing is served`;
  const hint = `to choose the target, write namespace: ${namespaces[0]}`;
  return [warning("config/value", [...path, "namespaces"], message, hint)];
}

/** Rejects credentials first, because the kind's own messages may quote the address. */
function checkPluginEntry(entry: SourceSettings, path: Path, environment: Environment): Problem[] {
  const kind = entry.kind!;
  const addresses = [(entry as unknown as Record<string, unknown>)[kind]].flat();
  if (!addresses.some((one) => CREDENTIALS.test(String(one)))) {
    return sourceKinds.check(entry, path, environment);
  }
  const message = "an address must not contain credentials, because it is stored and logged";
  const files = sourceKinds.keysOf(kind).filter((key) => key.endsWith("File"));
  const hint = files.length === 0 ? "remove them" : `use \`${files.join("` or `")}\``;
  return [problem("config/value", [...path, kind], message, hint)];
}

function checkScheme(pattern: string, path: Path): Problem[] {
  const scheme = /^([A-Za-z][A-Za-z0-9+.-]*):\/\//.exec(pattern)?.[1];
  if (scheme === undefined) return [];
  const message = `unsupported scheme ${scheme}:// in \`include\``;
  const server = pattern.slice(`${scheme}://`.length).replace(/\/$/, "");
  const kind = nearest(scheme.toLowerCase(), sourceKinds.names);
  const isXds = /^(?:grpc|tcp|mcp|ads|xds)$/i.test(scheme) && parseHostPort(server) !== undefined;
  const others = sourceKinds.names.map((name) => `{ ${name}: ADDRESS }, `).join("");
  const hint = isXds
    ? `to pull from an MCP-over-xDS server, write ${SCHEME}${server}`
    : kind !== undefined
    ? `write ${kind}://${locationOf(pattern)}`
    : `use xds://host:port for an MCP-over-xDS server, ${others}or a path for files`;
  return [problem("config/value", path, message, hint)];
}
