/**
 * `tokens`, `jwt` and `allow` as written → who may come in, and what is wrong with that.
 *
 * @module
 */
import type { z } from "zod";
import {
  type Access,
  type AllowRule,
  isLimited,
  type JwtSettings,
  longRule,
} from "../../model/access.ts";
import { matchesPattern } from "../../base/pattern.ts";
import type { AdminAccess } from "../../model/settings.ts";
import type { Environment } from "./expand.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import type { SettingsInput } from "./schema.ts";
import type { adminAllow, listenAllow } from "./schema_access.ts";
import {
  checkPath,
  checkTlsFiles,
  isOffLoopback,
  normaliseTlsFiles,
  type TlsFilesInput,
  warning,
} from "./checks.ts";

type ItemInput = z.infer<typeof listenAllow | typeof adminAllow>[number];

/** A port as written, as far as it says who may come in. */
export interface AccessInput {
  readonly address: string;
  readonly tls?: TlsFilesInput | undefined;
  readonly tokens?: Readonly<Record<string, string>> | undefined;
  readonly jwt?: JwtSettings | undefined;
  readonly allow?: readonly ItemInput[] | undefined;
}

/** Who may come in at a port. */
export function normaliseAccess({ allow = [], tokens, jwt }: AccessInput): Access {
  return { allow: allow.map(normaliseItem), ...(tokens && { tokens }), ...(jwt && { jwt }) };
}

function normaliseItem(item: ItemInput): string | AllowRule {
  if (typeof item === "string") return item;
  return Object.fromEntries(Object.entries(item).filter(([key]) => key !== "anyone"));
}

/** How the admin listener is protected; undefined: by the token in the store alone. */
export function normaliseAdminAccess(input: SettingsInput["admin"]): AdminAccess | undefined {
  if (typeof input !== "object" || (input.tls ?? input.allow) === undefined) return undefined;
  const tls = input.tls === undefined ? {} : { tls: normaliseTlsFiles(input.tls) };
  return { ...normaliseAccess(input), ...tls };
}

/** What is wrong with how the admin listener is protected. */
export function checkAdminAccess(input: AccessInput, environment: Environment): Problem[] {
  const { tls, tokens, jwt, allow } = input;
  const problems = checkAccess(input, ["admin"], environment);
  if (tls !== undefined) problems.push(...checkTlsFiles(tls, ["admin", "tls"], environment));
  if (allow !== undefined || (tokens ?? jwt) === undefined) return problems;
  const message = "on `admin` tokens count only where `allow` names their holders";
  const hint = "add allow: [{ token: NAME }] or [{ jwt: SUBJECT }]";
  return [...problems, problem("config/security", ["admin"], message, hint)];
}

/** What is wrong with who may come in at the port written at `path`. */
export function checkAccess(input: AccessInput, path: Path, environment: Environment): Problem[] {
  const at = [...path, "allow"];
  return [
    ...checkBearers(input, path, environment),
    ...checkCertified(input, at),
    ...(input.allow ?? []).flatMap((item, index) => {
      const fault = faultOf(item, input);
      return fault === undefined ? [] : [problem("config/security", [...at, index], ...fault)];
    }),
    ...checkOrder(input, at),
  ];
}

/** Only certificates that a CA vouches for say who somebody is. */
function checkCertified({ tls, allow = [] }: AccessInput, path: Path): Problem[] {
  if (allow.every((item) => typeof item !== "string" && item.identity === undefined)) return [];
  if (tls === undefined) {
    const message = "`allow` is about client certificates, but there is no `tls` here";
    return [problem("config/security", path, message, "give `tls`, or take `allow` out")];
  }
  if (typeof tls === "string" || tls.ca !== undefined) return [];
  const message =
    "`allow` is about client certificates, but `tls` has no `ca` that vouches for them";
  return [problem("config/security", path, message, "give `ca`, or take `allow` out")];
}

function faultOf(item: ItemInput, port: AccessInput): [message: string, hint: string] | undefined {
  if (typeof item === "string") return undefined;
  const rule = longRule(normaliseItem(item));
  const named = (rule.identity ?? rule.token ?? rule.jwt) !== undefined;
  if (!named && !("anyone" in item)) {
    return [
      "this item of `allow` does not say whom it is for",
      "give `identity`, `token` or `jwt`",
    ];
  }
  if (named && "anyone" in item) {
    return ["this item of `allow` is for `anyone`, and names someone", "make two items of it"];
  }
  if (rule.token !== undefined && rule.jwt !== undefined) {
    return ["a caller bears one token, so none matches `token` and `jwt`", "make two items of it"];
  }
  if (rule.jwt !== undefined && port.jwt === undefined) {
    return ["no JWT counts on this port", "give jwt: { jwks, issuer, audience } beside `allow`"];
  }
  const { token } = rule;
  const names = Object.keys(port.tokens ?? {});
  // The text is not repeated: it may be the token itself.
  if (token !== undefined && !names.some((name) => matchesPattern(token, name))) {
    return ["`token` matches no name in `tokens`", "give tokens: { NAME: FILE }, and NAME here"];
  }
  if (rule.act !== true || !isLimited(rule)) return undefined;
  return ["actions affect every namespace and kind", "take out `act`, or `namespaces` and `kinds`"];
}

/** A limit below an item that matches the same callers is no limit. */
function checkOrder({ allow = [] }: AccessInput, path: Path): Problem[] {
  const rules = allow.map(normaliseItem).map(longRule);
  return rules.flatMap((rule, index) => {
    if (typeof allow[index] === "string") return [];
    const first = rules.findIndex((earlier) => covers(earlier, rule));
    if (first === index) return [];
    const message = `item ${index + 1} of \`allow\` never counts: item ${first + 1} matches ` +
      "the same callers, and the first counts";
    return [warning("config/never", [...path, index], message, "move it up, or take it out")];
  });
}

function covers(wide: AllowRule, narrow: AllowRule): boolean {
  return (["identity", "token", "jwt"] as const).every((key) =>
    wide[key] === undefined || (narrow[key] !== undefined && matchesPattern(wide[key], narrow[key]))
  );
}

function checkBearers(input: AccessInput, path: Path, environment: Environment): Problem[] {
  const { address, tls, tokens = {}, jwt } = input;
  const problems = jwt === undefined
    ? []
    : checkPath(jwt.jwks, [...path, "jwt", "jwks"], environment);
  const owners = new Map<string, string>();
  for (const [name, file] of Object.entries(tokens)) {
    const at = [...path, "tokens", name];
    problems.push(...checkPath(file, at, environment));
    const owner = owners.get(file);
    if (owner !== undefined) {
      const message = `${owner} and ${name} have the same file, so they cannot be told apart`;
      problems.push(problem("config/duplicate", at, message, "give each a token of its own"));
    }
    owners.set(file, name);
  }
  const key = owners.size > 0 ? "tokens" : jwt && "jwt";
  if (key !== undefined && tls === undefined && isOffLoopback(address, environment)) {
    const message = `tokens come to ${address} in plaintext: whoever is on their way can take them`;
    problems.push(warning("config/security", [...path, key], message, "give `tls`"));
  }
  return problems;
}
