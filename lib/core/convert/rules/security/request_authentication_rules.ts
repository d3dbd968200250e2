/** Rules for a RequestAuthentication. */
import type { JWTRule, RequestAuthentication } from "../../../../base/wire/istio.ts";
import { checkDuration } from "../syntax/durations.ts";
import { parseGoUrl, portOf } from "../syntax/go_url.ts";
import { readJwks } from "./jwks.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { quote } from "../names.ts";
import { forParts, type PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report, Rule } from "../rule.ts";
import { TARGET_RULES } from "../target_rules.ts";

const HEADER = /^[-_A-Za-z0-9]+$/;
const INT64_MAX = 2n ** 63n - 1n;

const issuer: PartRule<JWTRule> = {
  id: "istio/jwt-issuer",
  severity: "error",
  check: (rule, report) => {
    if (rule.issuer !== "" || rule.jwksUri !== "") return;
    report({
      path: ["issuer"],
      message: "JWT rule has no issuer",
      hint: "set issuer to the tokens' `iss` claim, or set jwksUri",
    });
  },
};

const audience: PartRule<JWTRule> = {
  id: "istio/jwt-audience",
  severity: "error",
  check: (rule, report) => checkNonEmpty(["audiences"], rule.audiences, "an audience", report),
};

const jwksUri: PartRule<JWTRule> = {
  id: "istio/jwt-jwks-uri",
  severity: "error",
  check: ({ jwksUri }, report) => {
    if (jwksUri === "") return;
    const url = parseGoUrl(jwksUri);
    const known = url !== undefined && ["http", "https"].includes(url.scheme);
    if (known && BigInt(portOf(url.host)) <= INT64_MAX) return;
    report({
      path: ["jwksUri"],
      message: `invalid JWKS URI ${quote(jwksUri)}`,
      hint: "for example https://issuer.example.com/keys.json",
    });
  },
};

const jwks: PartRule<JWTRule> = {
  id: "istio/jwt-jwks",
  severity: "error",
  check: ({ jwks }, report) => {
    if (jwks === "") return;
    const parsed = readJwks(jwks);
    if (typeof parsed !== "string") return;
    report({
      path: ["jwks"],
      message: `invalid JWKS: ${parsed}`,
      hint: 'expected {"keys": [{"kty": "RSA", "e": "AQAB", "n": …}]}; put a URL in jwksUri',
    });
  },
};

const secretKey: PartRule<JWTRule> = {
  id: "istio/jwt-secret-key",
  severity: "warning",
  check: ({ jwks }, report) => {
    if (jwks === "") return;
    const parsed = readJwks(jwks);
    if (typeof parsed === "string") return;
    for (const index of parsed.secret) {
      report({
        path: ["jwks"],
        message: `key ${index} of the JWKS contains secret key material`,
        hint: "generate a new key, and include only its public part",
      });
    }
  },
};

const location: PartRule<JWTRule> = {
  id: "istio/jwt-location",
  severity: "error",
  check: (rule, report) => {
    rule.fromHeaders.forEach(({ name }, index) => {
      if (name !== "") return;
      report({ path: ["fromHeaders", index, "name"], message: "header name is required" });
    });
    checkNonEmpty(["fromParams"], rule.fromParams, "a parameter", report);
    checkNonEmpty(["fromCookies"], rule.fromCookies, "a cookie", report);
  },
};

const claimHeader: PartRule<JWTRule> = {
  id: "istio/jwt-claim-header",
  severity: "error",
  check: (rule, report) => {
    rule.outputClaimToHeaders.forEach(({ claim, header }, index) => {
      const path = ["outputClaimToHeaders", index];
      if (claim === "" || header === "") {
        return report({
          path: [...path, claim === "" ? "claim" : "header"],
          message: "both the claim and the header are required",
        });
      }
      if (HEADER.test(header)) return;
      report({
        path: [...path, "header"],
        message: `invalid header name ${quote(header)}`,
        hint: "use letters, digits, '-' and '_'",
      });
    });
  },
};

const timeout: PartRule<JWTRule> = {
  id: "istio/jwt-timeout",
  severity: "error",
  check: (rule, report) => checkDuration(["timeout"], rule.timeout, report),
};

export const REQUEST_AUTHENTICATION_RULES: readonly Rule<RequestAuthentication>[] = [
  ...METADATA_RULES,
  ...TARGET_RULES,
  ...forParts(
    [issuer, audience, jwksUri, jwks, secretKey, location, claimHeader, timeout],
    ({ jwtRules }: RequestAuthentication) =>
      jwtRules.map((rule, index) => [["jwtRules", index], rule] as const),
  ),
];

function checkNonEmpty(
  path: Path,
  values: readonly string[],
  description: string,
  report: Report,
): void {
  values.forEach((value, index) => {
    if (value === "") {
      report({ path: [...path, index], message: `${description} must not be empty` });
    }
  });
}
