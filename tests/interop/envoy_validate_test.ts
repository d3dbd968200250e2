// timing: none
/**
 * Runs `envoy --mode validate` on the golden cases, random services and deliberately invalid
 * config.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import fc from "../fast_check.ts";
import type { Json, JsonObject } from "../../lib/base/wire/proto_json.ts";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import type { RegexMatcher } from "../../lib/base/wire/messages.ts";
import { regexMatcher } from "../../lib/core/view/envoy/regex_matchers.ts";
import { envoyPattern } from "../../lib/core/view/shared/pattern.ts";
import { readCases, resourcesOf, viewOf } from "../core/view/envoy/envoy_world.ts";
import { catalogues } from "../core/view/envoy/random_catalogue.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, validate, type Verdict } from "./lib/envoy.ts";
import { asServed, inline, type Resources, withClusters } from "./lib/static_envoy.ts";
import { scaled } from "../scale.ts";

const ACCEPTED: Verdict = { kind: "accepted" };
const RUNS = scaled(60, 10);

/** A real CA, certificate and key to substitute for the files that the config refers to. */
class TlsFixtures implements AsyncDisposable {
  private constructor(
    readonly files: Readonly<Record<string, string | undefined>>,
    readonly folder: TempFolder,
  ) {}

  static async create(): Promise<TlsFixtures> {
    const authority = await Authority.create("those to trust");
    const folder = await TempFolder.create();
    const { cert, key } = await authority.issue({ names: "DNS:a.example.com" });
    const files = {
      trustedCa: await folder.write("ca.pem", authority.cert),
      certificateChain: await folder.write("tls.crt", cert),
      privateKey: await folder.write("tls.key", key),
      // Dropped, because each test would have to sign an empty CRL.
      crl: undefined,
    };
    return new TlsFixtures(files, folder);
  }

  /** Returns the bootstrap with its TLS file paths replaced by these files. */
  in(bootstrap: JsonObject): JsonObject {
    const text = JSON.stringify(
      bootstrap,
      (key, value: Json) => {
        if (!Object.hasOwn(this.files, key)) return value;
        const filename = this.files[key];
        return filename === undefined ? undefined : { filename };
      },
    );
    return JSON.parse(text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.folder[Symbol.asyncDispose]();
  }
}

interopTest("envoy: every golden case passes --mode validate", [ENVOY], async () => {
  await using trusted = await TlsFixtures.create();
  for (const { name, view } of readCases()) {
    const resources = resourcesOf(view);
    assertEquals(await validate(trusted.in(asServed(resources))), ACCEPTED, name);
    assertEquals(await validate(trusted.in(inline(resources))), ACCEPTED, `${name}, inline`);
  }
});

interopTest("envoy: random services pass --mode validate", [ENVOY], async () => {
  await using trusted = await TlsFixtures.create();
  for (const catalogue of await fc.sample(catalogues, { numRuns: RUNS })) {
    const resources = resourcesOf(viewOf(catalogue));
    const servicesJson = () => JSON.stringify([...catalogue.services.values()], null, 1);
    const served = await validate(trusted.in(asServed(resources)));
    assertEquals(served, ACCEPTED, served.kind === "refused" ? servicesJson() : "");
    // Routes may refer to missing services. Envoy answers those requests with an error.
    const whole = await validate(trusted.in(inline(withClusters(resources))));
    assertEquals(whole, ACCEPTED, whole.kind === "refused" ? servicesJson() : "");
  }
});

/** An edit that makes a config invalid, and Envoy's error for it. */
interface InvalidCase {
  readonly what: string;
  readonly from: RegExp;
  readonly to: string;
  readonly reason: string;
}

const INVALID_CASES: readonly InvalidCase[] = [
  {
    what: "a route to a missing cluster",
    from: /"cluster":"outbound[^"]*"/,
    to: '"cluster":"none"',
    reason: "unknown cluster",
  },
  {
    what: "a duplicate domain",
    from: /"domains":\[("[^"]*")/,
    to: '"domains":[$1,$1',
    reason: "Only unique values for domains",
  },
  {
    what: "an endpoint address that is not an IP",
    from: /"address":"192\.0\.2\.1"/,
    to: '"address":"a.example.com"',
    reason: "malformed IP address",
  },
  {
    what: "an unknown field",
    from: /"statPrefix"/,
    to: '"nobodyKnows":1,"statPrefix"',
    reason: "nobodyKnows",
  },
  {
    what: "an invalid regex",
    from: /"prefix":"\/"/,
    to: '"safeRegex":{"regex":"(?=a)"}',
    reason: "invalid perl operator",
  },
];

interopTest("envoy: invalid config fails --mode validate", [ENVOY], async () => {
  const [http] = readCases().filter(({ name }) => name === "http");
  const text = JSON.stringify(inline(resourcesOf(http!.view)));
  for (const { what, from, to, reason } of INVALID_CASES) {
    const wrong = text.replace(from, to);
    assert(wrong !== text, what);
    const verdict = await validate(JSON.parse(wrong));
    assert(verdict.kind === "refused", what);
    assertStringIncludes(verdict.reason, reason, what);
  }
});

interopTest(
  "envoy: a missing RDS or EDS config source fails --mode validate",
  [
    ENVOY,
  ],
  async () => {
    const [http] = readCases().filter(({ name }) => name === "http");
    const resources: Resources = resourcesOf(http!.view);
    const text = JSON.stringify(asServed(resources));
    const without = (key: string) =>
      JSON.parse(JSON.stringify(JSON.parse(text), (k, value) => k === key ? undefined : value));
    for (const key of ["configSource", "edsConfig"]) {
      assertEquals((await validate(without(key))).kind, "refused", key);
    }
  },
);

/** Regexes that Pinnace serves to Envoy: one for each construct, and some at the size limit. */
const SERVED_PATTERNS = [
  ...[
    "abc",
    "/orders/.*",
    "a|b",
    "(a|bc)*d+e?",
    "(?i)put|get",
    "(?s-m:a.b)",
    "[]a]",
    "[^]a]",
    "a{,2}",
  ],
  ...[
    "[[:alpha:]_]+",
    "[[:^word:]]",
    "\\d\\D\\s\\S\\w\\W",
    "\\Aa\\b\\B\\z",
    "^a$",
    "[--/]",
    "[\\d-z]",
  ],
  ...[
    "\\x41\\x{7f}\\0\\077\\a\\f\\n\\r\\t\\v",
    "\\_\\-\\/\\ \\#",
    "/é",
    "(?P<x>a)(?<x>b)",
    "[(?P<x>]",
  ],
  ...[
    "a{91}",
    "(?:a{9}){9}",
    "[^/]{11}",
    ".{11}",
    "\\w{23}",
    "(?:a?){22}",
    "(?i)[a-z]{7}",
    "(a){22}",
  ],
  ...[
    "a{0,22}",
    "(?:ab|cd|ef|gh|ij|kl|mn|op|qr|st|uv|wx)",
    "(((a*)*)*)*",
    "/a/.*/b/.*/c/.*",
    "[[.]",
  ],
  ...["/orders/[0-9a-f-]{36}", "/\\w{1,30}/items", ".{1000}", "\\pL{32}", "[^/]{0,1000}"],
  ...["\\p{Greek}\\PN", "[à-ü]", "[a-ü]", "[\\x80-ü]", "é*", "\\xe9", "(?i)é", "\\Qa.b\\E"],
];

/** Regexes that Pinnace does not serve, with Envoy's error for each. */
const REJECTED_PATTERNS: readonly (readonly [string, string])[] = [
  ["[\\xd0-ü]", "invalid character class range"],
  ["(a{50}){50}", "invalid repetition size"],
  ["[a-\\d]", "invalid escape sequence"],
  ["\\p{Foo}", "invalid character class"],
  ["\\x{100}", "invalid escape sequence"],
];

interopTest(
  "envoy: every served regex passes --mode validate",
  [ENVOY],
  async () => {
    const [http] = readCases().filter(({ name }) => name === "http");
    const text = JSON.stringify(inline(resourcesOf(http!.view)));
    const withMatcher = (matcher: RegexMatcher) =>
      validate(JSON.parse(
        text.replace(/"prefix":"\/"/, () => `"safeRegex":${JSON.stringify(matcher)}`),
      ));
    for (const pattern of SERVED_PATTERNS) {
      const served = envoyPattern(pattern);
      assert(served !== undefined, pattern);
      assertEquals(await withMatcher(regexMatcher(served)), ACCEPTED, pattern);
    }
    for (const [pattern, reason] of REJECTED_PATTERNS) {
      assertEquals(envoyPattern(pattern), undefined, pattern);
      const verdict = await withMatcher({ regex: pattern });
      assert(verdict.kind === "refused", pattern);
      assertStringIncludes(verdict.reason, reason, pattern);
    }
  },
);
