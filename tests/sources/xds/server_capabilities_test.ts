import { assert, assertEquals } from "@std/assert";
import { KINDS } from "../../../lib/model/kind.ts";
import {
  ServerCapabilities,
  type StreamEnd,
} from "../../../lib/sources/xds/server_capabilities.ts";
import type { StatusName } from "../../../lib/net/grpc/push_stream.ts";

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
  const knowledge = new ServerCapabilities();
  assert(knowledge.learn(ended("UNIMPLEMENTED", { answered: false, unanswered: [NEWEST] }), 0));
  assertEquals(knowledge.variant, "sotw");
  return knowledge;
}

function entryType(knowledge: ServerCapabilities, now = 0): string | undefined {
  return knowledge.types(now).map((one) => one.typeUrl).find((u) => u.endsWith("/ServiceEntry"));
}

Deno.test("server capabilities: keeps delta once the server has responded on it", () => {
  const knowledge = new ServerCapabilities();
  for (const code of ["UNIMPLEMENTED", "UNKNOWN", "RESOURCE_EXHAUSTED", "OK"] as const) {
    knowledge.learn(ended(code), 0);
  }
  assertEquals(knowledge.variant, "delta");
});

Deno.test("server capabilities: ignores status codes unrelated to the variant or type", () => {
  for (const code of ["PERMISSION_DENIED", "UNAUTHENTICATED", "CANCELLED", "INTERNAL"] as const) {
    const knowledge = new ServerCapabilities();
    const end = ended(code, { answered: false, unanswered: [NEWEST], reason: `no ${NEWEST}` });
    assertEquals(knowledge.learn(end, 0), false);
    assertEquals([knowledge.variant, entryType(knowledge)], ["delta", NEWEST]);
  }
});

Deno.test("server capabilities: retries a rejected type after an hour", () => {
  const knowledge = sotw();
  const end = ended("INVALID_ARGUMENT", { reason: `${NEWEST}?`, unanswered: [NEWEST] });
  assert(knowledge.learn(end, 1000));
  assertEquals(entryType(knowledge, HOUR + 999), OLDER);
  assertEquals(entryType(knowledge, HOUR + 1000), NEWEST);
});

Deno.test("server capabilities: an error must name an unanswered type exactly to exclude it", () => {
  const knowledge = sotw();
  const reason = `${NEWEST}List and ${OLDER} are not served`;
  const unanswered = [NEWEST, "networking.istio.io/v1/Gateway"];
  assert(knowledge.learn(ended("INVALID_ARGUMENT", { reason, unanswered }), 0));
  assertEquals([entryType(knowledge), knowledge.oneByOne], [NEWEST, true]);
});

Deno.test("server capabilities: attributes an error to the only unanswered type", () => {
  const knowledge = sotw();
  assert(knowledge.learn(ended("NOT_FOUND", { unanswered: [NEWEST] }), 0));
  assertEquals([entryType(knowledge), knowledge.oneByOne], [OLDER, false]);
});

Deno.test("server capabilities: stops probing a server that rejects every type", () => {
  for (const code of ["UNIMPLEMENTED", "UNKNOWN", "INVALID_ARGUMENT", "NOT_FOUND"] as const) {
    const knowledge = sotw();
    let streams = 1;
    for (;; streams++) {
      const asked = knowledge.types(0).map(({ typeUrl }) => typeUrl);
      const unanswered = knowledge.oneByOne ? asked.slice(0, 1) : asked;
      if (!knowledge.learn(ended(code, { answered: false, unanswered }), 0)) break;
    }
    assert(streams <= 13, `${streams} streams`);
    assertEquals([entryType(knowledge), knowledge.oneByOne], [NEWEST, false]);
  }
});

Deno.test("server capabilities: probes until it finds a served type", () => {
  const knowledge = sotw();
  const hasClient = "networking.istio.io/v1/VirtualService";
  for (let streams = 0;; streams++) {
    assert(streams < 15, "the served type is found");
    const asked = knowledge.types(0).map(({ typeUrl }) => typeUrl);
    const unanswered = knowledge.oneByOne ? asked.slice(0, 1) : asked;
    if (unanswered[0] === hasClient) break;
    assert(knowledge.learn(ended("INVALID_ARGUMENT", { answered: false, unanswered }), 0));
  }
});

Deno.test("server capabilities: resets after the server was unavailable", () => {
  const broken: StreamEnd[] = [ended(undefined), ended("UNAVAILABLE")];
  for (const end of [...broken, { kind: "silent", reason: "nothing" }] as const) {
    const knowledge = sotw();
    knowledge.recordServed(OLDEST);
    const unanswered = [NEWEST, OLDER];
    knowledge.learn(ended("INVALID_ARGUMENT", { unanswered }), 0);
    assertEquals([knowledge.oneByOne, entryType(knowledge)], [true, OLDEST]);
    assertEquals(knowledge.learn(end, 0), false);
    assertEquals([knowledge.variant, knowledge.oneByOne], ["delta", false]);
    assertEquals(entryType(knowledge), NEWEST);
  }
});

Deno.test("server capabilities: bounds the number of immediate retries", () => {
  const ends = (unanswered: string[]): StreamEnd[] => [
    ended("INVALID_ARGUMENT", { unanswered }),
    ended("INVALID_ARGUMENT", { unanswered, answered: false, reason: unanswered.join() }),
    ended("UNIMPLEMENTED", { unanswered, answered: false }),
    { kind: "unheeded", reason: "sent again" },
  ];
  for (let pick = 0; pick < 4; pick++) {
    const knowledge = new ServerCapabilities();
    let learned = 0;
    for (let i = 0; i < 1000; i++) {
      const asked = knowledge.types(0).map(({ typeUrl }) => typeUrl);
      if (asked.length === 0) break;
      if (knowledge.learn(ends(asked)[(i * 7 + pick) % 4]!, 0)) learned++;
    }
    const urls = KINDS.reduce((sum, { versions }) => sum + versions.length, 0);
    assert(learned <= urls + 2, `${learned} streams`);
  }
});

Deno.test("server capabilities: tries the known version first, then newest to oldest", () => {
  const knowledge = new ServerCapabilities();
  assertEquals([
    knowledge.fallbackFor(NEWEST),
    knowledge.fallbackFor(OLDER),
    knowledge.fallbackFor(OLDEST),
  ], [
    OLDER,
    OLDEST,
    undefined,
  ]);
  assertEquals(knowledge.fallbackFor("unknown.istio.io/v1/Kind"), undefined);
  knowledge.recordServed(OLDEST);
  assertEquals(
    [entryType(knowledge), knowledge.fallbackFor(OLDEST), knowledge.fallbackFor(NEWEST)],
    [
      OLDEST,
      NEWEST,
      OLDER,
    ],
  );
});
