import { assertEquals, assertMatch } from "@std/assert";
import { wrong } from "../testdata/settings_input.ts";

const listen = (rest: string) => `listen: [{ address: "127.0.0.1:1", ${rest} }]`;
const admin = (rest: string) => `admin: { address: "0.0.0.0:1", tls: t, ${rest} }`;

Deno.test("access: reports contradictory and ineffective rules", () => {
  const cases: [string, RegExp][] = [
    [listen("allow: [{ namespaces: [a] }]"), /does not specify a client/],
    [
      listen("tokens: { a: f }, allow: [{ anyone: true, token: a }]"),
      /combines `anyone` with a specific client/,
    ],
    [listen("tokens: { a: f }, allow: [{ token: a, jwt: b }]"), /sends only one token/],
    [listen("tokens: { a: f }, allow: [{ token: b }]"), /matches no name/],
    [listen("allow: [{ jwt: a }]"), /JWT authentication is not configured/],
    [listen("allow: [{ identity: a }]"), /`tls` is not set/],
    [listen("tls: t, allow: ['*', { identity: a, kinds: [Sidecar] }]"), /item 2 .* never applies/],
    [
      'listen: ["127.0.0.1:0", { address: "127.0.0.1:0", tokens: { a: f } }]',
      /duplicate listener address/,
    ],
    [admin("tokens: { a: f }"), /no effect without `allow` rules/],
    [
      admin("allow: [{ identity: a, act: true, namespaces: [a] }]"),
      /cannot be limited to namespaces/,
    ],
  ];
  for (const [yaml, expected] of cases) assertMatch(wrong(yaml).join("\n"), expected, yaml);
  assertEquals(wrong(admin("tokens: { a: f }, allow: [b, { token: a, act: true }]")), []);
  assertEquals(wrong(listen("allow: [{ anyone: true, kinds: [ServiceEntry] }]")), []);
});
