import { createHmac } from "node:crypto";
import { assertEquals, assertMatch } from "@std/assert";
import { JwtKeys } from "../../../../lib/core/net/auth/jwt_keys.ts";
import { until } from "../../../interop/lib/wait.ts";
import { TempFolder } from "../tls/certificates.ts";
import { Issuer, jwks, part, TRUST } from "../tls/issuer.ts";

const [first, second] = [new Issuer(), new Issuer()];

async function subjectOrError(keys: JwtKeys, token: string): Promise<string> {
  const found = await keys.verify(token, Date.now());
  return "code" in found ? found.message : found.name;
}

Deno.test("JWT: accepts only current tokens with a trusted key, issuer and audience", async () => {
  await using folder = await TempFolder.create();
  const rsa = new Issuer("RS256");
  const path = await folder.write("jwks", jwks(first, rsa));
  await using keys = await JwtKeys.open(
    { ...TRUST, jwks: path },
    { onProblem() {}, onChange() {} },
  );
  const now = Date.now() / 1000;
  const [head, body, signature] = first.issue("a").split(".");
  const shared = `${part({ alg: "HS256" })}.${body}`;
  const mac = createHmac("sha256", JSON.stringify(first.jwk)).update(shared).digest("base64url");
  const cases: [string, RegExp][] = [
    [first.issue("a"), /^a$/],
    [rsa.issue("a", { aud: ["other", TRUST.audience], nbf: now + 30 }), /^a$/],
    [first.issue("a", { exp: now - 120 }), /has expired/],
    [first.issue("a", { nbf: now + 600 }), /not valid yet/],
    [first.issue("a", { exp: undefined }), /has no `exp`/],
    [first.issue("a", { aud: undefined }), /has no `aud`/],
    [first.issue("a", { aud: "other" }), /wrong `aud`/],
    [first.issue("a", { iss: "other" }), /wrong `iss`/],
    [first.issue("a\nb"), /needs a `sub`/],
    [second.issue("a", {}, { jwk: second.jwk }), /not signed by a trusted key/],
    [`${head}.${first.issue("b").split(".")[1]}.${signature}`, /not signed by a trusted key/],
    [`${part({ alg: "none" })}.${body}.`, /must be signed with/],
    [`${shared}.${mac}`, /must be signed with/],
    ["a.b.c", /is malformed/],
  ];
  for (const [token, expected] of cases) assertMatch(await subjectOrError(keys, token), expected);
});

Deno.test("JWT: reloads keys, keeps them if the file is invalid, drops them if it is removed", async () => {
  await using folder = await TempFolder.create();
  const path = await folder.write("jwks", jwks(first));
  let [problem, changes] = ["", 0];
  await using keys = await JwtKeys.open(
    { ...TRUST, jwks: path },
    { poll: 10, onProblem: (message) => problem = message ?? "", onChange: () => changes++ },
  );
  const both = async () => [
    await subjectOrError(keys, first.issue("a")),
    await subjectOrError(keys, second.issue("b")),
  ];
  await folder.write("jwks", jwks(first, second));
  await until("the new key is loaded", () => changes === 2);
  assertEquals(await both(), ["a", "b"]);
  for (
    const [text, logged] of [
      ["{", "not a JWK Set"],
      ['{"keys":[{"k":"x"}]}', "symmetric key"],
    ] as const
  ) {
    await folder.write("jwks", text);
    await until(logged, () => problem.includes(logged));
    assertEquals(await both(), ["a", "b"]);
  }
  await Deno.remove(path);
  await until("the removal is detected", () => changes === 3);
  for (const logged of await both()) assertMatch(logged, /no keys are loaded/);
});
