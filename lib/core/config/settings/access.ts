/** The `tokens`, `jwt` and `allow` keys, which control access to a port. */
import * as z from "zod";
import { matchesPattern } from "../../../base/util/pattern.ts";
import type { AllowRule, JwtSettings } from "../../../base/model/access.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { checkPath, isOffLoopback, shadowed } from "./checks.ts";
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
import { neverBlank, shortFor } from "./traits.ts";
import { serverTls } from "./tls.ts";

/** The keys that define which bearer tokens a port accepts. */
export const bearerKeys = {
  tokens: neverBlank(z.record(plainName, path("File that contains a bearer token."))).meta({
    description: "Bearer token files, by the name of the token's holder.",
    default: {},
  }).optional(),
  jwt: mapping({
    jwks: path("File with the issuer's public keys, as a JWK Set."),
    issuer: text("Required value of the `iss` claim."),
    audience: text("Value that the `aud` claim must equal or contain."),
  }).describe("Accepts JWTs from this issuer as bearer tokens. Default: no JWTs are accepted.")
    .transform(toModel<JwtSettings>())
    .optional(),
};

const identityPattern = z.string().regex(
  /^(?:spiffe:\/\/\S+|[A-Za-z0-9_.*-]+|\*\S*)$/,
  "must be a SPIFFE URI (spiffe://…) or a DNS name, with * as a wildcard",
).meta({
  description: "Pattern for a SPIFFE URI or DNS name in the client certificate.",
  examples: ["spiffe://example.org/ns/istio-system/sa/istiod", "*.example.org"],
});

const shortRule = shortFor(identityPattern, (identity) => ({ identity }));

const ruleKeys = {
  identity: identityPattern.optional(),
  token: text("Pattern for a name in `tokens`.").optional(),
  jwt: text("Pattern for the subject of a JWT.").optional(),
  namespaces: namespacePatterns("Namespaces that matching clients may read. Default: all.")
    .optional(),
  kinds: kindNames("Kinds that matching clients may read. Default: all.").optional(),
};

const EMPTY = "must not be empty, which could mean allow all or deny all; omit it";

/** The `allow` key of a listener. */
export const listenAllow = rules(z.union([
  shortRule,
  mapping({
    ...ruleKeys,
    anyone: z.literal(true).describe(
      "Matches any client that can reach the port, without authentication.",
    ).optional(),
  }).transform(({ anyone: _, ...rule }) => rule).transform(toModel<Omit<AllowRule, "act">>()),
])).min(1, `${EMPTY} to allow every client with a certificate signed by the CA`).describe(
  "Rules for which clients may connect and what they may read. The first match applies. " +
    "Default: any client with a valid certificate or token may read everything.",
);

/** The `allow` key of the admin listener. */
export const adminAllow = rules(z.union([
  shortRule,
  mapping({
    ...ruleKeys,
    act: z.boolean()
      .meta({
        description: "Whether matching clients may perform actions as well as read.",
        default: false,
      })
      .optional(),
  }).transform(toModel<AllowRule>()),
])).min(1, `${EMPTY} if the admin token in the store is sufficient`).describe(
  "Rules for which clients may read and act, in addition to the holder of the admin token in the " +
    "store. The first match applies. Default: reads on loopback need no authentication.",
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
    ...checkClientCa(input, at),
    ...(input.allow ?? []).flatMap((item, index) => {
      const error = ruleError(item, input);
      return error === undefined ? [] : [problem("config/security", [...at, index], ...error)];
    }),
    ...checkOrder(input, at),
  ];
}

/** Identity rules need a CA, because an unverified certificate proves nothing. */
function checkClientCa({ tls, allow = [] }: AccessInput, path: Path): Problem[] {
  if (allow.every((item) => typeof item !== "string" && item.identity === undefined)) return [];
  if (tls === undefined) {
    const message = "`allow` matches client certificates, but `tls` is not set";
    return [problem("config/security", path, message, "set `tls`, or remove `allow`")];
  }
  if (typeof tls === "string" || tls.ca !== undefined) return [];
  const message = "`allow` matches client certificates, but `tls` has no `ca` to verify them";
  return [problem("config/security", path, message, "set `ca`, or remove `allow`")];
}

function ruleError(
  rule: ItemInput,
  port: AccessInput,
): [message: string, hint: string] | undefined {
  if (typeof rule === "string") return undefined;
  const named = (rule.identity ?? rule.token ?? rule.jwt) !== undefined;
  if (!named && !("anyone" in rule)) {
    return [
      "`allow` rule does not specify a client",
      "set `identity`, `token` or `jwt`",
    ];
  }
  if (named && "anyone" in rule) {
    return ["`allow` rule combines `anyone` with a specific client", "split it into two rules"];
  }
  if (rule.token !== undefined && rule.jwt !== undefined) {
    return [
      "`allow` rule sets both `token` and `jwt`, but a client sends only one token",
      "split it into two rules",
    ];
  }
  if (rule.jwt !== undefined && port.jwt === undefined) {
    return [
      "JWT authentication is not configured on this port",
      "add jwt: { jwks, issuer, audience } next to `allow`",
    ];
  }
  const { token } = rule;
  const names = Object.keys(port.tokens ?? {});
  // The message omits the value, which may be the token itself.
  if (token !== undefined && !names.some((name) => matchesPattern(token, name))) {
    return ["`token` matches no name in `tokens`", "add tokens: { NAME: FILE }, and use NAME here"];
  }
  if (!("act" in rule && rule.act) || (rule.namespaces ?? rule.kinds) === undefined) {
    return undefined;
  }
  return [
    "`act` cannot be limited to namespaces or kinds",
    "remove `act`, or remove `namespaces` and `kinds`",
  ];
}

/** Warns of rules that never apply because an earlier rule matches the same callers. */
function checkOrder({ allow = [] }: AccessInput, path: Path): Problem[] {
  const long = allow.map((item) => typeof item === "string" ? { identity: item } : item);
  return long.flatMap((rule, index) => {
    if (typeof allow[index] === "string") return [];
    const first = long.findIndex((earlier) => covers(earlier, rule));
    return first === index ? [] : [shadowed(path, index, first, "the same clients")];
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
      const message =
        `tokens ${owner} and ${name} use the same file, so they cannot be distinguished`;
      problems.push(problem("config/duplicate", at, message, "use a separate token for each"));
    }
    owners.set(file, name);
  }
  const key = owners.size > 0 ? "tokens" : jwt && "jwt";
  if (key !== undefined && tls === undefined && isOffLoopback(address, environment)) {
    const message = `tokens are sent to ${address} in plaintext and can be intercepted`;
    problems.push(warning("config/security", [...path, key], message, "set `tls`"));
  }
  return problems;
}
