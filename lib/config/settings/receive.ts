/**
 * The `receive` section: the MCP ResourceSink that other sources connect to.
 *
 * @module
 */
import * as z from "zod";
import { matchesPattern } from "../../base/pattern.ts";
import { fitsIdentity } from "../../model/identity_pattern.ts";
import {
  DEFAULT_WARMUP,
  type ReceiveSettings,
  type Settings,
  type SourceRule,
} from "../../model/settings.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import { bearerKeys, checkAccess } from "./access.ts";
import {
  addressPath,
  checkAddress,
  checkPlaintext,
  longForm,
  shadowed,
  warning,
} from "./checks.ts";
import type { Environment } from "./expand.ts";
import {
  address,
  collections,
  duration,
  kindNames,
  mapping,
  namespacePatterns,
  orEmpty,
  rules,
  shorthand,
  toModel,
  toWarmupLimit,
  warmup,
} from "./fields.ts";
import { checkTlsFiles, serverTls } from "./tls.ts";

const sourcePattern = z.string().regex(
  /^\S{1,512}$/,
  "must be the name of a source, without spaces, in which * stands for any text",
).meta({ examples: ["spiffe://example.org/edge/*", "edge-fra-*"] });

const EMPTY_FROM =
  "must not be empty: that could mean nobody or everybody; leave it out for every source, or take out `receive` for none";

const longSourceRule = mapping({
  source: sourcePattern.describe("Names of sources."),
  namespaces: orEmpty(namespacePatterns("Namespaces that they may fill. Default: all.")),
  kinds: kindNames("Kinds that they may give. Default: all.").optional(),
  site: z.string().regex(/^[\w.-]{1,63}$/, "must be 1 to 63 letters, digits, '-', '_' or '.'")
    .describe("Groups the sources into a site (an HA pair). A connected member is served.")
    .optional(),
}).transform(toModel<SourceRule>());

const sourceRule = shorthand(
  sourcePattern.describe("Sources that may fill every namespace."),
  "source",
  longSourceRule,
);

const from = rules(sourceRule).min(1, EMPTY_FROM).describe(
  "Which sources are taken in, and what they may fill; the first that matches counts. A source is named by its " +
    "certificate's SPIFFE URI or DNS name, its token's name, jwt:SUBJECT, its instance or its address. Default: all.",
);

const longReceive = mapping({
  address: address("Where sources dial in."),
  tls: serverTls.optional(),
  insecure: z.boolean().describe(
    "Whether it is meant that sources can prove nothing, or use plaintext.",
  ).default(false),
  from: orEmpty(from),
  ...bearerKeys,
  tokens: bearerKeys.tokens.default({}),
  merge: z.enum(["endpoints", "refuse"]).describe(
    "What becomes of equal hosts in entries of different names.",
  ).default("refuse"),
  keep: duration(
    "How long the set of a source that is away is kept. Default: for ever.",
    "1s",
    "87600h",
  ).optional(),
  expect: rules(sourcePattern).describe(
    "Sources and sites that warm-up waits for. Default: the literal names in `from` and `tokens`, else the first source.",
  ).optional(),
  warmup: warmup.meta({ default: `${DEFAULT_WARMUP / 1000}s` }).transform(toWarmupLimit)
    .optional(),
  collections: collections("MCP collections asked for; empty: all."),
}, { elsewhere: { allow: "`from` says which sources are taken in" } })
  .transform(toModel<ReceiveSettings>());

/** The `receive` section. */
export const receiveSchema = shorthand(address("Where sources dial in."), "address", longReceive)
  .describe("Be a ResourceSink for other sources. Default: not.");

/** Validates the receiver's address, authentication and source rules. */
export function checkReceive(
  input: z.input<typeof receiveSchema> | undefined,
  environment: Environment,
): Problem[] {
  if (input === undefined) return [];
  const path = ["receive"];
  const long = longForm(input);
  const receive = receiveSchema.parse(input);
  const at = addressPath(input, path);
  return [
    ...checkAddress(long.address, at, environment, { anyPort: true }),
    ...(long.tls === undefined
      ? checkPlaintext(long, at, environment)
      : checkTlsFiles(long.tls, [...path, "tls"], environment)),
    ...checkIdentity(receive, path),
    ...checkFrom(receive.from, [...path, "from"]),
    ...checkSites(receive.from, [...path, "from"]),
    ...checkExpect(receive, [...path, "expect"]),
    ...checkAccess(long, path, environment),
  ];
}

/** Rejects a receiver address that `listen` or `admin` also uses. */
export function checkReceivePlace({ receive, listen, admin }: Settings): Problem[] {
  if (receive === undefined || receive.address.endsWith(":0")) return [];
  const { address } = receive;
  const other = listen.some((listener) => listener.address === address)
    ? "listen"
    : admin === address
    ? "admin"
    : undefined;
  if (other === undefined) return [];
  const message = `${address} is the address of \`${other}\` as well`;
  return [problem("config/duplicate", ["receive"], message, "give one of them another port")];
}

/** TLS without a CA or tokens encrypts the connection but admits any source. */
function checkIdentity({ tls, tokens, jwt, insecure }: ReceiveSettings, path: Path): Problem[] {
  if (tls?.kind !== "files" || tls.ca !== undefined) return [];
  if (insecure || jwt !== undefined || Object.keys(tokens).length > 0) return [];
  const message = "`tls` has no `ca` and there are no `tokens`, so no source can prove who it is";
  const hint = "give `ca` or `tokens`, or, where anybody may fill in anything, `insecure: true`";
  return [problem("config/security", [...path, "tls"], message, hint)];
}

/** Members of a site replace each other's resources, so they need equal permissions. */
function checkSites(from: readonly SourceRule[], path: Path): Problem[] {
  const permissions = ({ namespaces, kinds }: SourceRule) =>
    JSON.stringify([namespaces.toSorted(), kinds?.toSorted()]);
  return from.flatMap((rule, index) => {
    if (rule.site === undefined) return [];
    const first = from.findIndex(({ site }) => site === rule.site);
    if (permissions(from[first]!) === permissions(rule)) return [];
    const message = `items ${first + 1} and ${index + 1} of \`from\` give members of the site ` +
      `${rule.site} different permissions`;
    const hint = "use the same `namespaces` and `kinds` for every member of a site";
    return [problem("config/security", [...path, index], message, hint)];
  });
}

/** Only warns, because a leftover entry must not block the revocation of a source. */
function checkExpect({ expect = [], from }: ReceiveSettings, path: Path): Problem[] {
  if (from.length === 0) return [];
  return expect.flatMap((name, index) => {
    const admits = ({ source, site }: SourceRule) =>
      (site !== undefined && [site, `site://${site}`].includes(name)) ||
      matchesPattern(source, name) || fitsIdentity(source, name);
    if (name.includes("*") || name.startsWith("xds://") || from.some(admits)) return [];
    const message = `warm-up waits for ${JSON.stringify(name)}, which \`from\` does not admit`;
    return [
      warning("config/never", [...path, index], message, "correct the name, or add it to `from`"),
    ];
  });
}

function checkFrom(from: readonly SourceRule[], path: Path): Problem[] {
  const firsts = new Map<string, number>();
  let everything: number | undefined;
  return from.flatMap(({ source }, index) => {
    const first = everything ?? firsts.get(source);
    if (first === undefined) {
      firsts.set(source, index);
      if (/^\*+$/.test(source)) everything = index;
      return [];
    }
    const whom = everything === undefined ? "the same sources" : "every source";
    return [shadowed(path, index, first, whom)];
  });
}
