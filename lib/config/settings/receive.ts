/**
 * `receive` as written → its settings, and what is wrong with them.
 *
 * @module
 */
import { fitsIdentity } from "../../model/identity_pattern.ts";
import { matchesPattern } from "../../base/pattern.ts";
import type { ReceiveSettings, Settings, SourceRule, WarmupLimit } from "../../model/settings.ts";
import { DEFAULTS } from "./defaults.ts";
import type { Environment } from "./expand.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import type { SettingsInput } from "./schema.ts";
import { checkAccess } from "./access.ts";
import {
  addressPath,
  checkAddress,
  checkTlsFiles,
  normaliseTlsFiles,
  warning,
} from "./checks.ts";
import { checkPlaintext } from "./listen.ts";
import { parseDuration } from "./units.ts";

/** `receive` as written. */
export type ReceiveInput = NonNullable<SettingsInput["receive"]>;

type LongReceive = Exclude<ReceiveInput, string>;

const longForm = (input: ReceiveInput): LongReceive =>
  typeof input === "string" ? { address: input } : input;

/** What being a ResourceSink is set to. */
export function normaliseReceive(input: ReceiveInput): ReceiveSettings {
  const { address, tls, insecure, from, tokens, jwt, merge, keep, collections } = longForm(input);
  const { expect, warmup } = longForm(input);
  return {
    address,
    ...(tls === undefined ? {} : { tls: normaliseTlsFiles(tls) }),
    insecure: insecure ?? false,
    from: from?.map(normaliseSource) ?? [],
    tokens: tokens ?? {},
    ...(jwt && { jwt }),
    merge: merge ?? DEFAULTS.merge,
    ...(keep === undefined ? {} : { keep: parseDuration(keep)! }),
    ...(expect && { expect }),
    ...normaliseWarmup(warmup),
    collections: collections ?? [],
  };
}

/** Converts a validated `warmup` value to the settings field of the same name. */
export function normaliseWarmup(warmup: string | undefined): { readonly warmup?: WarmupLimit } {
  if (warmup === undefined) return {};
  return { warmup: warmup === "unlimited" ? warmup : parseDuration(warmup)! };
}

function normaliseSource(input: NonNullable<LongReceive["from"]>[number]): SourceRule {
  if (typeof input === "string") return { source: input, namespaces: [] };
  const { source, namespaces = [], kinds, site } = input;
  return { source, namespaces, ...(kinds && { kinds }), ...(site && { site }) };
}

/** What is wrong with `receive`. */
export function checkReceive(input: ReceiveInput, environment: Environment): Problem[] {
  const path = ["receive"];
  const long = longForm(input);
  const at = addressPath(input, path);
  return [
    ...checkAddress(long.address, at, environment, { anyPort: true }),
    ...(long.tls === undefined
      ? checkPlaintext(long, at, environment)
      : checkTlsFiles(long.tls, [...path, "tls"], environment)),
    ...checkIdentity(long, path),
    ...checkFrom(long.from ?? [], [...path, "from"]),
    ...checkSites(long.from ?? [], [...path, "from"]),
    ...checkExpect(long, [...path, "expect"]),
    ...checkAccess(long, path, environment),
  ];
}

/** Whether something else listens where sources are to dial in. */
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

/** TLS alone keeps others from listening in, but lets anybody in. */
function checkIdentity({ tls, tokens, jwt, insecure }: LongReceive, path: Path): Problem[] {
  if (tls === undefined || typeof tls === "string" || tls.ca !== undefined) return [];
  if (insecure === true || jwt !== undefined || Object.keys(tokens ?? {}).length > 0) return [];
  const message = "`tls` has no `ca` and there are no `tokens`, so no source can prove who it is";
  const hint = "give `ca` or `tokens`, or, where anybody may fill in anything, `insecure: true`";
  return [problem("config/security", [...path, "tls"], message, hint)];
}

/** Members of a site replace each other's resources, so they need equal permissions. */
function checkSites(from: NonNullable<LongReceive["from"]>, path: Path): Problem[] {
  const rules = from.map(normaliseSource);
  const permissions = ({ namespaces, kinds }: SourceRule) =>
    JSON.stringify([namespaces.toSorted(), kinds?.toSorted()]);
  return rules.flatMap((rule, index) => {
    if (rule.site === undefined) return [];
    const first = rules.findIndex(({ site }) => site === rule.site);
    if (permissions(rules[first]!) === permissions(rule)) return [];
    const message = `items ${first + 1} and ${index + 1} of \`from\` give members of the site ` +
      `${rule.site} different permissions`;
    const hint = "use the same `namespaces` and `kinds` for every member of a site";
    return [problem("config/security", [...path, index], message, hint)];
  });
}

/** Only a warning: a leftover entry must not block the revocation of a source. */
function checkExpect({ expect = [], from }: LongReceive, path: Path): Problem[] {
  if (from === undefined) return [];
  const rules = from.map(normaliseSource);
  return expect.flatMap((name, index) => {
    const admits = ({ source, site }: SourceRule) =>
      (site !== undefined && [site, `site://${site}`].includes(name)) ||
      matchesPattern(source, name) || fitsIdentity(source, name);
    if (name.includes("*") || name.startsWith("xds://") || rules.some(admits)) return [];
    const message = `warm-up waits for ${JSON.stringify(name)}, which \`from\` does not admit`;
    return [
      warning("config/never", [...path, index], message, "correct the name, or add it to `from`"),
    ];
  });
}

function checkFrom(from: NonNullable<LongReceive["from"]>, path: Path): Problem[] {
  const firsts = new Map<string, number>();
  let everything: number | undefined;
  return from.flatMap((item, index) => {
    const { source } = normaliseSource(item);
    const first = everything ?? firsts.get(source);
    if (first === undefined) {
      firsts.set(source, index);
      if (/^\*+$/.test(source)) everything = index;
      return [];
    }
    const whom = everything === undefined ? "the same sources" : "every source";
    const message = `item ${index + 1} of \`from\` never counts: item ${first + 1} matches ` +
      `${whom}, and the first counts`;
    return [warning("config/never", [...path, index], message, "move it up, or take it out")];
  });
}
