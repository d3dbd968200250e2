/**
 * The schema of who may come in: `tokens`, `jwt` and `allow`.
 *
 * @module
 */
import * as z from "zod";
import { KINDS } from "../../model/kind.ts";
import { mapping, text } from "./fields.ts";
import { namespacePatterns, path, rules } from "./schema_shared.ts";

const tokenName = z.string()
  .regex(/^[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?$/, "must be letters, digits, and -_. in between")
  .max(253, "must be at most 253 characters long");

/** The keys that say which bearer tokens a port knows. */
export const bearerKeys = {
  tokens: z.record(tokenName, path("File with a bearer token.")).meta({
    description: "Files with bearer tokens, by the name of their holder.",
    default: {},
  }).optional(),
  jwt: mapping({
    jwks: path("File with the public keys of the issuer, as a JWK Set."),
    issuer: text("What `iss` must be."),
    audience: text("What `aud` must be or hold."),
  }).describe("Which JWTs count as bearer tokens. Default: none.").optional(),
};

/** Names of Istio's kinds. A list that is written must name some. */
export function kindNames(description: string) {
  return rules(z.enum(KINDS.map(({ kind }) => kind)))
    .min(1, "must not be empty; leave it out for every kind, or name those that are meant")
    .describe(description).optional();
}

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
  namespaces: namespacePatterns("Namespaces that they may read. Default: all."),
  kinds: kindNames("Kinds that they may read. Default: all."),
};

const EMPTY = "must not be empty: that could mean nobody or everybody; leave it out";

/** `allow` of a listener. */
export const listenAllow = rules(z.union([
  identityPattern,
  mapping({
    ...ruleKeys,
    anyone: z.literal(true).describe("Whoever can reach the port, without any proof.").optional(),
  }),
])).min(1, `${EMPTY} to let in whomever the CA vouches for`).describe(
  "Who may connect, and what they may read; the first that matches counts. " +
    "Default: whoever has a certificate or token that counts here reads everything.",
);

/** `allow` of the admin listener. */
export const adminAllow = rules(z.union([
  identityPattern,
  mapping({
    ...ruleKeys,
    act: z.boolean()
      .meta({ description: "Whether they may take actions besides reading.", default: false })
      .optional(),
  }),
])).min(1, `${EMPTY} where the token in the store is enough`).describe(
  "Who may read and act besides the holder of the token in the store; the first that matches " +
    "counts. Default: reading is free on loopback.",
);
