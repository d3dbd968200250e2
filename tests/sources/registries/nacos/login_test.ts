import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { permissionHint } from "../../../../lib/sources/registries/nacos/client.ts";
import { LoginError, readCredentials } from "../../../../lib/sources/registries/nacos/login.ts";
import { targetsOf } from "../../../../lib/sources/registries/nacos/targets.ts";
import { stub } from "../../../stub.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { TOKEN_TTL } from "./fake_http.ts";
import { FakeNacos, type FakeOptions, refusal } from "./fake_server.ts";
import { Following } from "./following.ts";

const PASSWORD = "p&ss w=rd+%密";

/** Starts a server with authentication, and returns it with the keys for logging in. */
async function secured(stack: AsyncDisposableStack, options: FakeOptions = {}) {
  const folder = stack.use(await TempFolder.create());
  const nacos = stack.use(await FakeNacos.start({ password: PASSWORD, ...options }));
  nacos.set("orders", ["127.0.0.2"]);
  const passwordFile = await folder.write("password", `${PASSWORD}\n`);
  return { folder, nacos, keys: { username: "reader", passwordFile } };
}

Deno.test("nacos login: uses the v3 path, or the v1 path of a 2.x server", async () => {
  for (const version of ["3", "2.5"] as const) {
    await using stack = new AsyncDisposableStack();
    const { nacos, keys } = await secured(stack, { version, contextPath: "" });
    const more = { nacosNamespaces: ["public", "dev"], contextPath: "/" };
    await using following = await Following.start(nacos, { ...keys, ...more });
    await following.expect("orders", "127.0.0.2");
    const v1 = version === "3" ? [] : ["/v1/auth/login"];
    assertEquals(nacos.http.paths, ["/v3/auth/user/login", ...v1]);
  }
});

Deno.test("nacos login: renews the token at half its lifetime, with a rotated password", async () => {
  await using stack = new AsyncDisposableStack();
  const { folder, nacos, keys } = await secured(stack);
  await using following = await Following.start(nacos, keys);
  following.clock.time += TOKEN_TTL * 500 - 1;
  await following.list();
  assertEquals(nacos.http.logins, 1);
  await folder.write("password", nacos.http.password = "rotated");
  following.clock.time += 1;
  await following.list();
  assertEquals(nacos.received.at(-1)!.headers, { accessToken: "secret-token-2" });
  assertEquals([nacos.count("ConnectionSetupRequest"), following.logged], [1, []]);
});

Deno.test("nacos login: uses a valid token while its renewal fails", async () => {
  await using stack = new AsyncDisposableStack();
  const { nacos, keys } = await secured(stack);
  await using following = await Following.start(nacos, keys);
  nacos.http.status = 502;
  following.clock.time += TOKEN_TTL * 600;
  nacos.set("new", ["127.0.0.3"]);
  await following.list();
  assertEquals([following.healthy("new"), nacos.http.paths.length], ["127.0.0.3", 2]);
  following.clock.time += TOKEN_TTL * 400;
  await following.list();
  assertMatch(following.logged.join(), /gave no token .*HTTP 502/);
});

Deno.test("nacos login: logs in again after a 403, but not for every refusal", async () => {
  await using stack = new AsyncDisposableStack();
  const { nacos, keys } = await secured(stack);
  await using following = await Following.start(nacos, keys);
  nacos.http.tokens.clear();
  nacos.set("new", ["127.0.0.3"]);
  await following.list();
  assertEquals([following.healthy("new"), nacos.http.logins], ["127.0.0.3", 2]);

  following.clock.time += 60_000;
  for (let index = 0; index < 40; index++) nacos.set(`private-${index}`, []);
  nacos.intercept = ({ body, headers }) =>
    body.serviceName ? refusal(403, `denied: ${headers!.accessToken}`) : undefined;
  await following.list();
  assertEquals([following.failures.size, nacos.http.logins], [40, 3]);
  assertEquals(
    [...new Set(following.failures.values())],
    ["Nacos returned error 403: denied: ***"],
  );
});

Deno.test("nacos login: reports a wrong password or path without quoting the server", async () => {
  for (const version of ["3", "2.5"] as const) {
    await using stack = new AsyncDisposableStack();
    const { nacos, keys } = await secured(stack, { version, password: "other" });
    await using wrong = await Following.start(nacos, keys);
    assertMatch(wrong.error!, /^Nacos at \S+ rejected the user name or password \(HTTP \d+\); c/);
    assert(!wrong.error!.includes("user not found"));
    await using lost = await Following.start(nacos, { ...keys, contextPath: "/registry" });
    assertMatch(lost.error!, /\/registry\/ gave no token .*404 and 404.*`contextPath`/);
  }
});

Deno.test("nacos login: reads credential files with any line ending, and rejects others", async () => {
  await using folder = await TempFolder.create();
  const user = { file: await folder.write("user", "\ufeffreader\r\n") };
  const read = async (text: string) =>
    await readCredentials({ user, passwordFile: await folder.write("password", text) });
  assertEquals(await read("a b \r\n\n"), { username: "reader", password: "a b" });
  const invalid = {
    "is empty": " \n",
    "has more than one line": "hunter2\rhunter3",
    "contains control characters": "h\0u\0",
    "is larger than": "hunter2".repeat(1000),
  };
  for (const [reason, text] of Object.entries(invalid)) {
    const { message } = await assertRejects(() => read(text), LoginError, reason);
    assert(!message.includes("hunter"));
  }
});

Deno.test("nacos login: the remedy for the public namespace names the resource of old servers", () => {
  const target = { credentials: { user: { name: "reader" }, passwordFile: "password" } };
  const hints = ["public", "shop"].map((namespace) => permissionHint(target, namespace));
  assertEquals(hints.map((hint) => hint.includes("public:*:*")), [true, false]);
});

Deno.test("nacos login: a user name from a variable loses its line end", () => {
  using _ = stub(Deno.env, "get", () => "reader\r");
  const [target] = targetsOf({
    nacos: ["localhost"],
    username: "${NAME}",
    passwordFile: "password",
  }, "/");
  assertEquals(target.credentials.user, { name: "reader" });
});
