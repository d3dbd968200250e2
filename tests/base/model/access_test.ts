import { assertEquals } from "@std/assert";
import {
  type Access,
  type Bearer,
  decide,
  handshakePolicy,
} from "../../../lib/base/model/access.ts";
import { matchesSourcePattern } from "../../../lib/base/model/identity_pattern.ts";

const tokens = { ci: "file" };

function outcome(allow: Access["allow"], certified?: string[], bearer?: Bearer): string {
  const decision = decide({ allow, tokens }, { certified, bearer });
  return "code" in decision ? decision.code : decision.rule?.namespaces?.join() ?? "all";
}

Deno.test("access: token, JWT and certificate names never match each other's rules", () => {
  assertEquals(
    outcome([{ token: "ci" }, "*"], undefined, { by: "jwt", name: "ci" }),
    "PERMISSION_DENIED",
  );
  assertEquals(
    outcome([{ jwt: "*" }], undefined, { by: "token", name: "ci" }),
    "PERMISSION_DENIED",
  );
  assertEquals(outcome([{ token: "ci" }], ["ci", "token:ci"]), "PERMISSION_DENIED");
  const matches = (pattern: string) => matchesSourcePattern(pattern, "jwt:a.example", "jwt");
  assertEquals(["*.example", "jwt:*.example", "*"].map(matches), [false, true, true]);
});

Deno.test("access: the first fully matching rule applies", () => {
  const ci: Bearer = { by: "token", name: "ci" };
  const allow = [
    { identity: "a", token: "ci" },
    { token: "ci", namespaces: ["x"] },
    { namespaces: ["y"] },
  ];
  assertEquals(
    [outcome(allow, ["a"], ci), outcome(allow, ["b"], ci), outcome(allow, ["a"]), outcome(allow)],
    ["all", "x", "y", "y"],
  );
  assertEquals(
    [outcome([]), outcome([], undefined, ci), outcome([], ["a"])],
    ["UNAUTHENTICATED", "all", "all"],
  );
});

Deno.test("access: the handshake requires a certificate unless a token alone suffices", () => {
  const wants = (access: Access) => handshakePolicy(access).certificate;
  assertEquals(
    [{ allow: [] }, { allow: ["a", { identity: "b", token: "ci" }], tokens }].map(wants),
    ["require", "require"],
  );
  assertEquals([{ allow: [], tokens }, { allow: ["a", { token: "ci" }], tokens }].map(wants), [
    "request",
    "request",
  ]);
});
