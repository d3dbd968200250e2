/**
 * The `tokens`, `jwt` and `allow` keys, which control access to a port.
 *
 * @module
 */
import * as z from "zod";
import { matchesPattern } from "../../base/pattern.ts";
import type { AllowRule, JwtSettings } from "../../model/access.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import { checkPath, isOffLoopback, shadowed, warning } from "./checks.ts";
import type { Environment } from "./expand.ts";
import {
  kindNames,
  mapping,
  namespacePatterns,
  path,
  plainName,
  rules,
  text,
  toModel,
} from "./fields.ts";
import { serverTls } from "./tls.ts";

/** The keys that define which bearer tokens a port accepts. */
export const bearerKeys = {
  tokens: z.record(plainName, path("File with a bearer token.")).meta({
    description: "Files with bearer tokens, by the name of their holder.",
    default: {},
  }).optional(),
  jwt: mapping({
    jwks: path("File with the public keys of the issuer, as a JWK Set."),
    issuer: text("What `iss` must be."),
    audience: text("What `aud` must be or hold."),
  }).describe("Which JWTs count as bearer tokens. Default: none.").transform(toModel<JwtSettings>())
    .optional(),
};

const identityPattern = z.string().regex(
  /^(?:spiffe:\/\/\S+|[A-Za-z0-9_.*-]+|\*\S*)$/,
  "must be a SPIFFE URI (spiffe://…) or a DNS name, in which * stands for any text",
).meta({
  description: "Pattern of a SPIFFE URI or DNS name in the client's certificate.",
  examples: ["spiffe://example.org/ns/istio-system/sa/istiod", "*.example.org"],
});

const ruleKeys = {
  identity: identityPattern.optional(),
  token: text("Pattern of a name in `tokens`.").optional(),
  jwt: text("Pattern of the subject of a JWT.").optional(),
  namespaces: namespacePatterns("Namespaces that they may read. Default: all.").optional(),
  kinds: kindNames("Kinds that they may read. Default: all.").optional(),
};

const EMPTY = "must not be empty: that could mean nobody or everybody; leave it out";

/** The `allow` key of a listener. */
export const listenAllow = rules(z.union([
  identityPattern,
  mapping({
    ...ruleKeys,
    anyone: z.literal(true).describe("Whoever can reach the port, without any proof.").optional(),
  }).transform(({ anyone: _, ...rule }) => rule).transform(toModel<Omit<AllowRule, "act">>()),
])).min(1, `${EMPTY} to let in whomever the CA vouches for`).describe(
  "Who may connect, and what they may read; the first that matches counts. " +
    "Default: whoever has a certificate or token that counts here reads everything.",
);

/** The `allow` key of the admin listener. */
export const adminAllow = rules(z.union([
  identityPattern,
  mapping({
    ...ruleKeys,
    act: z.boolean()
      .meta({ description: "Whether they may take actions besides reading.", default: false })
      .optional(),
  }).transform(toModel<AllowRule>()),
])).min(1, `${EMPTY} where the token in the store is enough`).describe(
  "Who may read and act besides the holder of the token in the store; the first that matches " +
    "counts. Default: reading is free on loopback.",
);

type ItemInput = z.input<typeof listenAllow | typeof adminAllow>[number];
type RuleInput = Exclude<ItemInput, string>;

interface AccessInput {
  readonly address: string;
  readonly tls?: z.input<typeof serverTls> | undefined;
  readonly tokens?: Readonly<Record<string, string>> | undefined;
  readonly jwt?: JwtSettings | undefined;
  readonly allow?: readonly ItemInput[] | undefined;
}

/** Validates the access keys of the port at `path`. */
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

/** Identity rules need a CA, because an unverified certificate proves nothing. */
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

function faultOf(rule: ItemInput, port: AccessInput): [message: string, hint: string] | undefined {
  if (typeof rule === "string") return undefined;
  const named = (rule.identity ?? rule.token ?? rule.jwt) !== undefined;
  if (!named && !("anyone" in rule)) {
    return [
      "this item of `allow` does not say whom it is for",
      "give `identity`, `token` or `jwt`",
    ];
  }
  if (named && "anyone" in rule) {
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
  // The message omits the value, which may be the token itself.
  if (token !== undefined && !names.some((name) => matchesPattern(token, name))) {
    return ["`token` matches no name in `tokens`", "give tokens: { NAME: FILE }, and NAME here"];
  }
  if (!("act" in rule && rule.act) || (rule.namespaces ?? rule.kinds) === undefined) {
    return undefined;
  }
  return ["actions affect every namespace and kind", "take out `act`, or `namespaces` and `kinds`"];
}

/** Warns of rules that never apply because an earlier rule matches the same callers. */
function checkOrder({ allow = [] }: AccessInput, path: Path): Problem[] {
  const long = allow.map((item) => typeof item === "string" ? { identity: item } : item);
  return long.flatMap((rule, index) => {
    if (typeof allow[index] === "string") return [];
    const first = long.findIndex((earlier) => covers(earlier, rule));
    return first === index ? [] : [shadowed(path, index, first, "the same callers")];
  });
}

function covers(wide: RuleInput, narrow: RuleInput): boolean {
  return (["identity", "token", "jwt"] as const).every((key) =>
    wide[key] === undefined || (narrow[key] !== undefined && matchesPattern(wide[key], narrow[key]))
  );
}

function checkBearers(input: AccessInput, path: Path, environment: Environment): Problem[] {
  const { address, tls, tokens = {}, jwt } = input;
  const problems = checkPath(jwt?.jwks, [...path, "jwt", "jwks"], environment);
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
