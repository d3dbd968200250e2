import { assert, assertEquals } from "@std/assert";
import { requestProxy } from "../../../../lib/core/config/settings/environment_proxy.ts";
import { checkSinks } from "../../../../lib/core/config/settings/sinks.ts";
import { expandDial } from "../../../../lib/core/config/settings/expand_dial.ts";

type Variables = Readonly<Record<string, string>>;

function forRequest(url: string, variables: Variables): string | undefined {
  const choice = requestProxy(new URL(url), (name) => variables[name]);
  return choice.ok ? choice.proxy?.host : choice.message;
}

function forSink(address: string, variables: Variables): unknown {
  const options = { folder: "/", environment: (name: string) => variables[name] };
  const result = expandDial({ address, proxy: "env", headers: {} }, options);
  assert(result.ok);
  return result.dial.proxy;
}

Deno.test("environment proxy: loopback is always direct", () => {
  const variables = { ALL_PROXY: "p", HTTPS_PROXY: "p" };
  for (
    const host of [
      "localhost",
      "LOCALHOST.",
      "a.localhost",
      "127.9.9.9",
      "[::1]",
      "[::ffff:127.0.0.1]",
      "0.0.0.0",
      "[::]",
    ]
  ) {
    assertEquals(forRequest(`http://${host}`, variables), undefined, host);
    assertEquals(forSink(`${host}:1`, variables), undefined, host);
  }
  assertEquals(forRequest("http://localhost.example", variables), "p");
});

Deno.test("environment proxy: a request uses the first usable variable for its scheme", () => {
  const variables = { HTTP_PROXY: "", http_proxy: "plain", HTTPS_PROXY: "upper", https_proxy: "x" };
  assertEquals(forRequest("http://a", variables), "plain");
  assertEquals(forRequest("https://a", variables), "upper");
  assertEquals(forRequest("https://a", { ...variables, all_proxy: "socks5h://all" }), "all");
  assertEquals(forRequest("https://a", { ...variables, ALL_PROXY: "socks://all" }), "upper");
  assertEquals(forRequest("https://a", { HTTP_PROXY: "p" }), undefined);
  assertEquals(
    forRequest("http://a", { HTTP_PROXY: "ftp://p" }),
    "HTTP_PROXY is not an http://, https:// or socks5:// proxy URL",
  );
});

Deno.test("environment proxy: NO_PROXY matches domains, addresses, ranges and ports", () => {
  for (
    const [entry, direct, proxied] of [
      ["Example.org", "a.example.org", "notexample.org"],
      [".example.org", "example.org", "example.org.test"],
      ["*.example.org", "a.b.example.org", "org"],
      ["example.org:443", "example.org", "example.org:444"],
      ["10.0.0.1", "10.0.0.1", "110.0.0.1"],
      ["10.0.0.0/8", "10.1.2.3", "[fd00::1]"],
      ["fd00::/8", "[fd00::1]", "10.1.2.3"],
      ["fd00:0::1", "[fd00::1]", "[fd00::2]"],
      ["[fd00::1]:443", "[fd00::1]", "[fd00::1]:444"],
    ]
  ) {
    const variables = { HTTPS_PROXY: "p", no_proxy: `other, ${entry} ,` };
    assertEquals([direct, proxied].map((host) => forRequest(`https://${host}`, variables)), [
      undefined,
      "p",
    ], entry);
  }
  assertEquals(forSink("10.0.0.1:1", { HTTPS_PROXY: "p", NO_PROXY: "*" }), undefined);
});

Deno.test("proxy: env reads HTTPS_PROXY, and is direct without it", () => {
  assertEquals(forSink("a:1", { HTTP_PROXY: "p" }), undefined);
  assertEquals(forSink("a:1", { https_proxy: " p:3128\r" }), {
    scheme: "http",
    host: "p",
    port: 3128,
  });
  assertEquals(forSink("a:1", { HTTPS_PROXY: "http://u:p%40@[fd00::1]/" }), {
    scheme: "http",
    host: "fd00::1",
    port: 80,
    credentials: { user: "u", password: "p@" },
  });
});

Deno.test("proxy: env reports an unusable variable without its value", () => {
  for (const value of ["socks5://u:hush@p", "http://u:12/hush@p", "http://", "p:99999"]) {
    const problems = checkSinks(
      [{ address: "a:1", proxy: "env" }],
      (name) => name === "HTTPS_PROXY" ? value : undefined,
    );
    assertEquals(problems.map(({ rule, path, message }) => [rule, path, message]), [
      ["config/environment", ["sinks", 0, "proxy"], "HTTPS_PROXY is not an http:// proxy URL"],
    ]);
  }
});
