/**
 * Refuses a private key in a RequestAuthentication, where Istio only warns. A symmetric key keeps
 * that warning, because proxies cannot verify a token without it.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { RequestAuthentication } from "../../../base/wire/istio.ts";
import { readIstioJson } from "../../../base/wire/istio_json.ts";
import type { Partially } from "../../../base/wire/messages.ts";
import { type Problem, problem } from "../problem.ts";

/** Checks a valid spec. Messages never quote a key. */
export function checkPrivateKeys(spec: unknown): Problem[] {
  const { jwtRules = [] }: Partially<RequestAuthentication> =
    readIstioJson("istio.security.v1beta1.RequestAuthentication", spec).message ?? {};
  return jwtRules.flatMap(({ jwks }, index) =>
    !jwks || !keysIn(jwks).some(isPrivateKey) ? [] : [problem(
      "config/security",
      ["spec", "jwtRules", index, "jwks"],
      "`jwks` contains a private key, with which anyone who can read the object could sign tokens",
      "remove the key's members `d`, `p`, `q`, `dp`, `dq` and `qi`; if it has been delivered " +
        "before, replace the key",
    )]
  );
}

/** Istio also takes a single key in place of a set. Its own rules report any other text. */
function keysIn(jwks: string): readonly unknown[] {
  try {
    const set: unknown = JSON.parse(jwks);
    return isMapping(set) && Array.isArray(set["keys"]) ? set["keys"] : [set];
  } catch {
    return [];
  }
}

/** https://www.rfc-editor.org/rfc/rfc7518#section-6 */
function isPrivateKey(key: unknown): boolean {
  return isMapping(key) && "d" in key;
}
