import { assert, assertEquals } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import {
  ServerCapabilities,
  type StreamEnd,
} from "../../../lib/sources/xds/server_capabilities.ts";
import type { StatusName } from "../../../lib/core/net/grpc/push_stream.ts";

const NEWEST = "networking.istio.io/v1/ServiceEntry";
const OLDER = "networking.istio.io/v1beta1/ServiceEntry";
const OLDEST = "networking.istio.io/v1alpha3/ServiceEntry";
const HOUR = 3_600_000;

function ended(
  code: StatusName | undefined,
  more: Partial<Extract<StreamEnd, { kind: "ended" }>> = {},
): StreamEnd {
  const status = code === undefined ? {} : { code };
  return { kind: "ended", ...status, reason: "no", answered: true, unanswered: [], ...more };
}

/** Returns the capabilities of a server that does not support delta xDS. */
function sotw(): ServerCapabilities {
  const capabilities = new ServerCapabilities();
  assert(capabilities.learn(ended("UNIMPLEMENTED", { answered: false, unanswered: [NEWEST] }), 0));
  assertEquals(capabilities.variant, "sotw");
  return capabilities;
}

function entryType(capabilities: ServerCapabilities, now = 0): string | undefined {
  return capabilities.types(now).map((one) => one.typeUrl).find((u) => u.endsWith("/ServiceEntry"));
}

Deno.test("server capabilities: keeps delta once the server has responded on it", () => {
  const capabilities = new ServerCapabilities();
  for (const code of ["UNIMPLEMENTED", "UNKNOWN", "RESOURCE_EXHAUSTED", "OK"] as const) {
    capabilities.learn(ended(code), 0);
  }
  assertEquals(capabilities.variant, "delta");
});

Deno.test("server capabilities: ignores status codes unrelated to the variant or type", () => {
  for (const code of ["PERMISSION_DENIED", "UNAUTHENTICATED", "CANCELLED", "INTERNAL"] as const) {
    const capabilities = new ServerCapabilities();
    const end = ended(code, { answered: false, unanswered: [NEWEST], reason: `no ${NEWEST}` });
    assertEquals(capabilities.learn(end, 0), false);
    assertEquals([capabilities.variant, entryType(capabilities)], ["delta", NEWEST]);
  }
});

Deno.test("server capabilities: retries a rejected type after an hour", () => {
  const capabilities = sotw();
  const end = ended("INVALID_ARGUMENT", { reason: `${NEWEST}?`, unanswered: [NEWEST] });
  assert(capabilities.learn(end, 1000));
  assertEquals(entryType(capabilities, HOUR + 999), OLDER);
  assertEquals(entryType(capabilities, HOUR + 1000), NEWEST);
});

Deno.test("server capabilities: an error must name an unanswered type exactly to exclude it", () => {
  const capabilities = sotw();
  const reason = `${NEWEST}List and ${OLDER} are not served`;
  const unanswered = [NEWEST, "networking.istio.io/v1/Gateway"];
  assert(capabilities.learn(ended("INVALID_ARGUMENT", { reason, unanswered }), 0));
  assertEquals([entryType(capabilities), capabilities.oneByOne], [NEWEST, true]);
});

Deno.test("server capabilities: attributes an error to the only unanswered type", () => {
  const capabilities = sotw();
  assert(capabilities.learn(ended("NOT_FOUND", { unanswered: [NEWEST] }), 0));
  assertEquals([entryType(capabilities), capabilities.oneByOne], [OLDER, false]);
});

Deno.test("server capabilities: stops probing a server that rejects every type", () => {
  for (const code of ["UNIMPLEMENTED", "UNKNOWN", "INVALID_ARGUMENT", "NOT_FOUND"] as const) {
    const capabilities = sotw();
    let streams = 1;
    for (;; streams++) {
      const asked = capabilities.types(0).map(({ typeUrl }) => typeUrl);
      const unanswered = capabilities.oneByOne ? asked.slice(0, 1) : asked;
      if (!capabilities.learn(ended(code, { answered: false, unanswered }), 0)) break;
    }
    assert(streams <= 13, `${streams} streams`);
    assertEquals([entryType(capabilities), capabilities.oneByOne], [NEWEST, false]);
  }
});

Deno.test("server capabilities: probes until it finds a served type", () => {
  const capabilities = sotw();
  const servedType = "networking.istio.io/v1/VirtualService";
  for (let streams = 0;; streams++) {
    assert(streams < 15, "the served type is found");
    const asked = capabilities.types(0).map(({ typeUrl }) => typeUrl);
    const unanswered = capabilities.oneByOne ? asked.slice(0, 1) : asked;
    if (unanswered[0] === servedType) break;
    assert(capabilities.learn(ended("INVALID_ARGUMENT", { answered: false, unanswered }), 0));
  }
});

Deno.test("server capabilities: resets after the server was unavailable", () => {
  const broken: StreamEnd[] = [ended(undefined), ended("UNAVAILABLE")];
  for (const end of [...broken, { kind: "silent", reason: "nothing" }] as const) {
    const capabilities = sotw();
    capabilities.recordServed(OLDEST);
    const unanswered = [NEWEST, OLDER];
    capabilities.learn(ended("INVALID_ARGUMENT", { unanswered }), 0);
    assertEquals([capabilities.oneByOne, entryType(capabilities)], [true, OLDEST]);
    assertEquals(capabilities.learn(end, 0), false);
    assertEquals([capabilities.variant, capabilities.oneByOne], ["delta", false]);
    assertEquals(entryType(capabilities), NEWEST);
  }
});

Deno.test("server capabilities: bounds the number of immediate retries", () => {
  const ends = (unanswered: string[]): StreamEnd[] => [
    ended("INVALID_ARGUMENT", { unanswered }),
    ended("INVALID_ARGUMENT", { unanswered, answered: false, reason: unanswered.join() }),
    ended("UNIMPLEMENTED", { unanswered, answered: false }),
    { kind: "versionsIgnored", reason: "sent again" },
  ];
  for (let pick = 0; pick < 4; pick++) {
    const capabilities = new ServerCapabilities();
    let learned = 0;
    for (let i = 0; i < 1000; i++) {
      const asked = capabilities.types(0).map(({ typeUrl }) => typeUrl);
      if (asked.length === 0) break;
      if (capabilities.learn(ends(asked)[(i * 7 + pick) % 4]!, 0)) learned++;
    }
    const urls = KINDS.reduce((sum, { versions }) => sum + versions.length, 0);
    assert(learned <= urls + 2, `${learned} streams`);
  }
});

Deno.test("server capabilities: tries the known version first, then newest to oldest", () => {
  const capabilities = new ServerCapabilities();
  assertEquals([
    capabilities.fallbackFor(NEWEST),
    capabilities.fallbackFor(OLDER),
    capabilities.fallbackFor(OLDEST),
  ], [
    OLDER,
    OLDEST,
    undefined,
  ]);
  assertEquals(capabilities.fallbackFor("unknown.istio.io/v1/Kind"), undefined);
  capabilities.recordServed(OLDEST);
  assertEquals(
    [entryType(capabilities), capabilities.fallbackFor(OLDEST), capabilities.fallbackFor(NEWEST)],
    [
      OLDEST,
      NEWEST,
      OLDER,
    ],
  );
});

Deno.test("server capabilities: falls back if delta fails with UNKNOWN at some type", () => {
  const capabilities = new ServerCapabilities();
  assert(capabilities.learn(ended("UNKNOWN", { unanswered: [OLDEST] }), 0));
  capabilities.learn(ended("UNKNOWN", { unanswered: [OLDEST] }), 1000);
  assertEquals([capabilities.variant, entryType(capabilities)], ["sotw", NEWEST]);
});

Deno.test("server capabilities: leaves a working delta stream only after repeated UNKNOWN", () => {
  const capabilities = new ServerCapabilities();
  const variants = [0, HOUR, HOUR + 5000].map((now) => {
    capabilities.learn(ended("UNKNOWN"), now);
    return capabilities.variant;
  });
  assertEquals(variants, ["delta", "delta", "sotw"]);
});

Deno.test("server capabilities: a fallback after UNKNOWN is provisional", () => {
  const ends = [["UNIMPLEMENTED", 1], ["RESOURCE_EXHAUSTED", 1], ["OK", HOUR]] as const;
  for (const [code, now] of ends) {
    const capabilities = new ServerCapabilities();
    assert(capabilities.learn(ended("UNKNOWN", { answered: false }), 0));
    assertEquals(capabilities.learn(ended(code), now), false);
    assertEquals(capabilities.variant, "delta", code);
  }
});
