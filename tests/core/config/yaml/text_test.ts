import { assertEquals } from "@std/assert";
import { parseHostPort } from "../../../../lib/core/config/settings/address.ts";
import { expand } from "../../../../lib/core/config/settings/expand.ts";
import { nearest } from "../../../../lib/base/util/nearest.ts";
import {
  formatSize,
  parseDuration,
  parseSize,
} from "../../../../lib/core/config/settings/units.ts";

Deno.test("duration: parses Go syntax and days", () => {
  const good = {
    "0": 0,
    "100ms": 100,
    "1.5s": 1500,
    "1m30s": 90_000,
    "1h": 3_600_000,
    "1d12h": 129_600_000,
    "2us": 0.002,
    "2µs": 0.002,
    "500000ns": 0.5,
  };
  for (const [text, ms] of Object.entries(good)) assertEquals(parseDuration(text), ms, text);
  for (const text of ["", "5", "s", "1w", "-1s", "1 s", "1s ", ".5s", "1e3s"]) {
    assertEquals(parseDuration(text), undefined, text);
  }
});

Deno.test("size: parses decimal and binary units, and formats binary ones", () => {
  const good = {
    "0B": 0,
    "512KiB": 524_288,
    "32MiB": 33_554_432,
    "1.5KiB": 1536,
    "1GiB": 1_073_741_824,
    "1.5GiB": 1_610_612_736,
    "16Mi": 16_777_216,
    "16 mib": 16_777_216,
    "32MB": 32_000_000,
    "32mb": 32_000_000,
    "2G": 2_000_000_000,
    "64k": 64_000,
    "1.001KB": 1001,
  };
  for (const [text, bytes] of Object.entries(good)) assertEquals(parseSize(text), bytes, text);
  for (const text of ["", "5", "16m", "1g", "8Mb", "5b", "1e3B", "-1KiB", "MiB"]) {
    assertEquals(parseSize(text), undefined, text);
  }
  assertEquals(
    [formatSize(12), formatSize(1536), formatSize(33_554_432)],
    ["12 bytes", "1.5 KiB", "32 MiB"],
  );
});

Deno.test("address: parses host:port, with IPv6 in brackets", () => {
  assertEquals(parseHostPort("a.example:80"), { host: "a.example", port: 80 });
  assertEquals(parseHostPort("[2001:db8::1]:0"), { host: "2001:db8::1", port: 0 });
  for (const text of ["a", "a:", ":1", "a:65536", "2001:db8::1:80", "[x]:80", "a/b@c:1", "a:1:2"]) {
    assertEquals(parseHostPort(text), undefined, text);
  }
});

Deno.test("expand: substitutes variables once, unescapes $$ and rejects any other $", () => {
  const environment = (name: string) => ({ A: "1", B: "${A}$$", EMPTY: "" })[name];
  const of = (text: string) => {
    const expansion = expand(text, environment);
    return expansion.ok ? expansion.text : expansion.message;
  };
  assertEquals(of("x${A}y${A}"), "x1y1");
  assertEquals(of("${B}"), "${A}$$");
  assertEquals(of("${EMPTY}"), "");
  assertEquals(of("$$ $${A} $$$$"), "$ ${A} $$");
  assertEquals(of("a${NONE}b${A}"), "environment variable NONE is not set");
  assertEquals(of("a$b"), 'invalid variable reference "$"');
  assertEquals(of("${}"), 'invalid variable reference "${}"');
  assertEquals(of("${a-b}"), 'invalid variable reference "${a-b}"');
  assertEquals(of("${A"), 'invalid variable reference "$"');
});

Deno.test("nearest: matches typos, case and separators, but not unrelated words", () => {
  const keys = ["listen", "sinks", "services", "subjectAltNames", "hosts", "ports"];
  const expected = {
    lisen: "listen",
    sink: "sinks",
    Services: "services",
    srevices: "services",
    "subject-alt-names": "subjectAltNames",
    prots: "ports",
    host: "hosts",
    portsList: "ports",
  };
  for (const [word, key] of Object.entries(expected)) assertEquals(nearest(word, keys), key);
  for (const word of ["", "x", "timeout", "z".repeat(10_000)]) {
    assertEquals(nearest(word, keys), undefined);
  }
});
