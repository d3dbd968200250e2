import { assert, assertEquals } from "@std/assert";
import { RE2JS } from "re2js";
import fc from "../../../fast_check.ts";
import { goRegexError } from "../../../../lib/core/convert/rules/syntax/go_regex.ts";
import {
  envoyPattern,
  matchesRe2,
  re2Pattern,
  widerPattern,
} from "../../../../lib/core/view/shared/pattern.ts";

Deno.test("grpc pattern: accepts valid RE2", () => {
  const taken = [
    ...[
      "",
      "a",
      "/shop\\.Orders/.*",
      "(?i)put",
      "(?i:put)x",
      "(?s-m:a.b)",
      "(a)(b)",
      "[^a-z]",
      "[]a]",
    ],
    ...[
      "[[:alpha:]_]+",
      "\\d{2,300}",
      "a{1000}",
      "\\pL\\x41\\A\\z\\b",
      "[\\d.-]",
      "\\.\\-\\/",
      "a{,2}",
    ],
  ];
  for (const text of taken) assertEquals(re2Pattern(text), text, text);
});

Deno.test("grpc pattern: strips group names and wraps an alternation in a group", () => {
  assertEquals(re2Pattern("(?P<user>a)"), "(a)");
  assertEquals(re2Pattern("(?<user>a)"), "(a)");
  assertEquals(re2Pattern("a|b"), "(?:a|b)");
});

Deno.test("grpc pattern: rejects invalid RE2", () => {
  const refused = [
    ...[
      "(",
      ")",
      "[",
      "[a",
      "a**",
      "a++",
      "*a",
      "a\\",
      "(?=a)",
      "(?!a)",
      "(?<=a)",
      "(?<!a)",
      "(?>a)",
    ],
    ...[
      "\\1",
      "(a)\\k",
      "\\e",
      "\\cA",
      "\\u0041",
      "[\\e]",
      "a{1001}",
      "a{2,1001}",
      "[b-a]",
      "(?x)a",
    ],
    ...["(?#a)", "[[:alpha]", "a{3,2}"],
  ];
  for (const text of refused) assertEquals(re2Pattern(text), undefined, text);
});

Deno.test("grpc pattern: matches the whole string", () => {
  assertEquals(matchesRe2("POST", re2Pattern("P.*")!), true);
  assertEquals(matchesRe2("POST", re2Pattern("GET|POST")!), true);
  assertEquals(matchesRe2("POST", re2Pattern("(?i)post")!), true);
  assertEquals(matchesRe2("POST", re2Pattern("post")!), false);
  assertEquals(matchesRe2("POST", re2Pattern("PO")!), false);
  assertEquals(matchesRe2("POST", re2Pattern("(?P<m>POST)")!), true);
});

/** Patterns that at least one client rejects. */
const REFUSED = [
  ...["[\\b]", "\\p{Foo}", "\\xZZ", "(a{50}){50}", "\\p{L}{1000}", "[\\z]", "\\pQ", "[a-\\d]"],
  ...["[[:foo:]]", "\\é", "\\x", "\\x4", "\\p", "\\p{Script=Greek}", "[a-[:digit:]]", "a\\p"],
  ...["(a{1000}){2}", "((a{10}){10}){11}", "\\C", "(?)", "(?i-)", "a{01}", "{2}", "{?"],
  ...[
    "a*{",
    "a{2}{3}",
    "a*??",
    "\\x{110000}",
    "\\x{d800}",
    "\ud800",
    "[\\Q]",
    "(?i)*",
    "a|*",
    "^*",
  ],
  ...["\\(?P<x>)", "(?P<1>a)", "(?P<a", "(?'a'b)", "\\pL{40}"],
  "(".repeat(2000) + ")".repeat(2000),
  "a".repeat(100_000),
];

Deno.test("pattern: rejects a pattern for all clients if any client rejects it", () => {
  for (const text of REFUSED) {
    assertEquals(re2Pattern(text), undefined, text.slice(0, 50));
    assertEquals(envoyPattern(text), undefined, text.slice(0, 50));
  }
});

Deno.test("pattern: strips names only from real groups", () => {
  assertEquals(re2Pattern("(?P<x>a)(?<x>b)"), "(a)(b)");
  assertEquals(re2Pattern("\\(\\?P<x>"), "\\(\\?P<x>");
  assertEquals(re2Pattern("[(?P<x>]"), "[(?P<x>]");
  assertEquals(re2Pattern("\\\\(?P<x>a)"), "\\\\(a)");
});

Deno.test("pattern: passes the patterns that Envoy accepts, unchanged", () => {
  const taken = [
    ...["abc", "/orders/.*", "/[a-z]+", "a|b", "/a/[^/]+/b/[^/]*", "(?i)put", "/é", "\\w{1,9}"],
    ...["/orders/[0-9a-f-]{36}", "/\\w{1,30}/items", "a".repeat(100), ".{1000}"],
    ...["\\pL+", "[à-ü]", "é*", "\\xe9", "(?i)é"],
  ];
  for (const text of taken) assertEquals(envoyPattern(text), text);
  assertEquals(re2Pattern(".{1000}"), undefined);
  for (const text of ["\\x{100}", "[a-\\x{100}]", "[\\xd0-ü]"]) {
    assertEquals(envoyPattern(text), undefined, text);
    assertEquals(re2Pattern(text), text);
  }
});

Deno.test("pattern: replaces a quotation with escaped characters", () => {
  assertEquals(envoyPattern("\\Q/a.b(\\E+/\\Q*"), "/a\\.b\\(+/\\*");
  assertEquals(envoyPattern("\\\\Qa"), "\\\\Qa");
});

Deno.test("pattern: widens only the terms that a client rejects", () => {
  const cases = {
    "/items/\\pL{40}": "/items/.*",
    "/items/.{1000}/x": "/items/.*/x",
    ".*\\x{100}+\\.png": ".*.*\\.png",
    "(?i)^(/a|/b)/\\C\\C$": "(?i)^(/a|/b)/.*$",
    "/a/\\p{Runic}|/b/[|(]\\123?": "/a/.*|/b/[|(].*",
    "/a/(?!b)c": "/a/.*c",
    "/a/(b": "/a/.*",
    "/ab{1001}": "/a.*",
    "*": ".*",
  };
  for (const [text, wider] of Object.entries(cases)) assertEquals(widerPattern(text), wider, text);
});

Deno.test("pattern: a wider pattern is servable and matches all that the original matches", async () => {
  const atoms = fc.constantFrom(
    ...["a", "b", "|", "(", ")", "*", "?", "{2}", "{0,900}", ".", "[ab|]", "[^a]", "(?i)", "^"],
    ...["\\141", "\\x{100}", "\\Qa|\\E", "\\p{Runic}", "\\|"],
  );
  const joined = (parts: string[]) => parts.join("");
  const texts = fc.array(fc.constantFrom("a", "b", "A", "|", "Ā"), { maxLength: 3 }).map(joined);
  const patterns = fc.array(atoms, { maxLength: 6 }).map(joined);
  await fc.assert(fc.property(patterns, fc.array(texts, { minLength: 20 }), (pattern, samples) => {
    const wider = widerPattern(pattern);
    assert(envoyPattern(wider) !== undefined && re2Pattern(wider) !== undefined);
    if (goRegexError(pattern) !== undefined) return;
    const [original, widened] = [RE2JS.compile(pattern), RE2JS.compile(wider)];
    for (const text of samples) assert(!original.matches(text) || widened.matches(text), text);
  }));
});

Deno.test("pattern: avoids catastrophic backtracking", () => {
  // A backtracking matcher would never finish this test.
  const pattern = re2Pattern(".*".repeat(80) + "x");
  assertEquals(matchesRe2("P".repeat(400), pattern!), false);
  assertEquals(re2Pattern(".*".repeat(200) + "x"), undefined);
  assertEquals(matchesRe2("POST", ".*".repeat(200) + "x"), false);
});
