import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import {
  FRAME_LIMITS,
  type FrameLimits,
  type Side,
  type ViolationReason,
} from "../../../../lib/core/net/http2/frame_rules.ts";
import {
  DEBUG_BYTES,
  FrameScanner,
  type ScanResult,
} from "../../../../lib/core/net/http2/frame_scanner.ts";
import {
  bytes,
  concat,
  continuation,
  data,
  frame,
  FrameFlag,
  FrameType,
  goaway,
  headers,
  ping,
  pingAck,
  PREFACE,
  reset,
  settings,
  settingsAck,
} from "./frames.ts";
import { runs } from "../../../scale.ts";

/** Scans the chunks. Returns the bytes passed, the drop count and any drain or violation. */
function scan(
  scanner: FrameScanner,
  chunks: readonly Uint8Array[],
  now = 0,
): { passed: Uint8Array; dropped: number; end: Pick<ScanResult, "drain" | "violation"> } {
  const passed: Uint8Array[] = [];
  let dropped = 0;
  let end: Pick<ScanResult, "drain" | "violation"> = {};
  for (const chunk of chunks) {
    const scanned = scanner.inbound(chunk, now);
    passed.push(...scanned.pass.map((piece) => piece.slice()));
    dropped += scanned.dropped;
    if (scanned.drain !== undefined) end = { drain: scanned.drain };
    if (scanned.violation !== undefined) end = { violation: scanned.violation };
  }
  return { passed: concat(...passed), dropped, end };
}

/** Returns the input whole, byte by byte, and split in two at every offset. */
function allSplits(input: Uint8Array): Uint8Array[][] {
  const cuts = [[input], [...input].map((byte) => Uint8Array.of(byte))];
  for (let at = 1; at < input.length; at++) cuts.push([input.subarray(0, at), input.subarray(at)]);
  return cuts;
}

function open(side: Side, limits: Partial<FrameLimits> = {}): FrameScanner {
  const scanner = new FrameScanner(side, { ...FRAME_LIMITS, ...limits });
  if (side === "server") scanner.inbound(PREFACE, 0);
  else {
    scanner.outbound(PREFACE);
    scanner.inbound(settings(), 0);
  }
  return scanner;
}

function assertViolation(
  reason: ViolationReason,
  scanner: FrameScanner,
  ...frames: Uint8Array[]
): void {
  const { end } = scan(scanner, frames);
  assertEquals(end.violation?.reason, reason);
}

const SESSION = concat(
  settings(Uint8Array.of(0, 3, 0, 0, 0, 100)),
  headers(1, bytes(40)),
  data(1, bytes(70)),
  data(1, bytes(0), FrameFlag.endStream),
  frame(FrameType.windowUpdate, 0, 0, Uint8Array.of(0, 0, 1, 0)),
  headers(3, bytes(20), 0),
  continuation(3, bytes(9), FrameFlag.endHeaders),
  ping(),
  reset(3),
);

Deno.test("frame scanner: passes a valid session unchanged, at any chunk boundary", () => {
  for (const chunks of allSplits(concat(PREFACE, SESSION))) {
    const { passed, dropped, end } = scan(new FrameScanner("server"), chunks);
    assertEquals(passed, concat(PREFACE, SESSION));
    assertEquals([dropped, end], [0, {}]);
  }
});

Deno.test("frame scanner: passes whole chunks without copying", () => {
  const scanner = open("server");
  const chunk = concat(headers(1, bytes(40)), data(1, bytes(500)));
  const { pass } = scanner.inbound(chunk, 0);
  assertEquals(pass.length, 1);
  assertEquals(pass[0]!.buffer, chunk.buffer);
});

Deno.test("frame scanner: passes nothing until the preface is complete", () => {
  const scanner = new FrameScanner("server");
  for (const byte of PREFACE.subarray(0, 23)) {
    assertEquals(scanner.inbound(Uint8Array.of(byte), 0).pass, []);
    assert(scanner.awaitsPreface);
  }
  assertEquals(scanner.inbound(PREFACE.subarray(23), 0).pass, [PREFACE]);
  assert(!scanner.awaitsPreface);
});

Deno.test("frame scanner: rejects a preface at its first wrong byte", () => {
  for (let at = 0; at < PREFACE.length; at++) {
    const wrong = PREFACE.slice();
    wrong[at]! ^= 0x20;
    for (const chunks of allSplits(wrong)) {
      const { passed, end } = scan(new FrameScanner("server"), chunks);
      assertEquals(passed.length, 0);
      assertEquals(end.violation?.reason, "preface");
    }
    const early = new FrameScanner("server").inbound(wrong.subarray(0, at + 1), 0);
    assertEquals(early.violation?.reason, "preface");
  }
});

Deno.test("frame scanner: requires a server to start with SETTINGS", () => {
  assertEquals(scan(new FrameScanner("client"), [settings()]).passed, settings());
  for (
    const wrong of [data(1, bytes(3)), settingsAck(), goaway(0, 0, "x".repeat(5000)), bytes(20, 3)]
  ) {
    assertViolation("preface", new FrameScanner("client"), wrong);
  }
  // A server that refuses the connection may send GOAWAY without SETTINGS.
  const { passed, end } = scan(new FrameScanner("client"), [goaway(0, 12, "not you")]);
  assertEquals([passed.length, end], [0, { drain: { code: 12, lastStream: 0, debug: "not you" } }]);
});

Deno.test("frame scanner: drops a client's GOAWAY, at any chunk boundary", () => {
  const before = headers(1, bytes(40));
  const after = data(1, bytes(30));
  for (const chunks of allSplits(concat(before, goaway(1, 0, "bye"), after))) {
    const { passed, dropped, end } = scan(open("server"), chunks);
    assertEquals(passed, concat(before, after));
    assertEquals([dropped, end], [1, {}]);
  }
});

Deno.test("frame scanner: reports a server's GOAWAY and stops, at any chunk boundary", () => {
  const before = data(1, bytes(30));
  for (const chunks of allSplits(concat(before, goaway(7, 11, "too_many_pings"), before))) {
    const { passed, end } = scan(open("client"), chunks);
    assertEquals(passed, before);
    assertEquals(end, { drain: { code: 11, lastStream: 7, debug: "too_many_pings" } });
  }
});

Deno.test("frame scanner: truncates GOAWAY debug data", () => {
  const { end } = scan(open("client"), [goaway(0x7fff_ffff, 0, "x".repeat(5000))]);
  assertEquals(end.drain, { code: 0, lastStream: 0x7fff_ffff, debug: "x".repeat(DEBUG_BYTES) });
});

for (const side of ["server", "client"] as const) {
  for (
    const [what, request, answer] of [
      ["PING", ping(), pingAck()],
      ["SETTINGS", settings(Uint8Array.of(0, 4, 0, 1, 0, 0)), settingsAck()],
    ] as const
  ) {
    Deno.test(`frame scanner: ${side}: passes one ${what} ACK per ${what} sent`, () => {
      for (const outbound of allSplits(concat(request, data(1, bytes(20)), request))) {
        for (const chunks of allSplits(concat(answer, answer, answer, data(1, bytes(5))))) {
          const scanner = open(side);
          for (const chunk of outbound) scanner.outbound(chunk);
          const { passed, dropped, end } = scan(scanner, chunks);
          assertEquals(passed, concat(answer, answer, data(1, bytes(5))));
          assertEquals([dropped, end], [1, {}]);
        }
      }
    });

    Deno.test(`frame scanner: ${side}: an unsolicited ${what} ACK does not count for a later ${what}`, () => {
      const scanner = open(side);
      assertEquals(scan(scanner, [answer, answer]).passed.length, 0);
      scanner.outbound(request);
      assertEquals(scan(scanner, [answer, answer]).passed, answer);
    });
  }

  Deno.test(`frame scanner: ${side}: outbound ACKs do not solicit inbound ACKs`, () => {
    const scanner = open(side);
    scanner.outbound(concat(pingAck(), settingsAck()));
    assertEquals(scan(scanner, [pingAck(), settingsAck()]).passed.length, 0);
  });

  Deno.test(`frame scanner: ${side}: PUSH_PROMISE ends the connection`, () => {
    assertViolation("push_promise", open(side), frame(FrameType.pushPromise, 4, 1, bytes(20)));
  });
}

Deno.test("frame scanner: rejects an oversized frame from its header alone", () => {
  const header = data(1, bytes(16_385)).subarray(0, 9);
  assertViolation("frame_size", open("server"), header);
  const roomy = open("server");
  const allowed = settings(Uint8Array.of(0, 3, 0, 0, 0, 9, 0, 5, 0, 0, 0x80, 0));
  for (const byte of allowed) roomy.outbound(Uint8Array.of(byte));
  assertEquals(scan(roomy, [data(1, bytes(32_768))]).end, {});
  assertViolation("frame_size", roomy, data(1, bytes(32_769)));
});

Deno.test("frame scanner: rejects fixed-size frames of the wrong length", () => {
  for (
    const wrong of [
      frame(FrameType.ping, 0, 0, bytes(7)),
      frame(FrameType.ping, FrameFlag.ack, 0, bytes(9)),
      frame(FrameType.rstStream, 0, 1, bytes(3)),
      frame(FrameType.windowUpdate, 0, 1, bytes(5)),
      frame(FrameType.priority, 0, 1, bytes(4)),
      frame(FrameType.settings, 0, 0, bytes(7)),
      frame(FrameType.settings, FrameFlag.ack, 0, bytes(6)),
    ]
  ) assertViolation("frame_size", open("server"), wrong);
  assertViolation("frame_size", open("client"), frame(FrameType.goaway, 0, 0, bytes(7)));
});

Deno.test("frame scanner: rejects a stream ID that is invalid for the frame type", () => {
  for (
    const wrong of [
      frame(FrameType.ping, 0, 1, bytes(8)),
      frame(FrameType.settings, 0, 1),
      frame(FrameType.goaway, 0, 1, bytes(8)),
      data(0, bytes(3)),
      headers(0, bytes(3)),
      reset(0),
      continuation(0, bytes(3)),
    ]
  ) assertViolation("protocol", open("server"), wrong);
});

Deno.test("frame scanner: rejects interrupted header blocks and stray CONTINUATIONs", () => {
  const begun = headers(1, bytes(20), 0);
  assertViolation("protocol", open("server"), begun, data(1, bytes(3)));
  assertViolation("protocol", open("server"), begun, ping());
  assertViolation("protocol", open("server"), begun, frame(0xbe, 0, 1, bytes(3)));
  assertViolation("protocol", open("server"), begun, continuation(3, bytes(3)));
  assertViolation("protocol", open("server"), continuation(1, bytes(3)));
  assertViolation(
    "protocol",
    open("server"),
    begun,
    continuation(1, bytes(3), FrameFlag.endHeaders),
    continuation(1, bytes(3)),
  );
});

Deno.test("frame scanner: limits a header block's size and CONTINUATION count", () => {
  const scanner = () => open("server", { headerBlock: 100, continuations: 2 });
  assertViolation("header_flood", scanner(), headers(1, bytes(101)));
  assertViolation("header_flood", scanner(), headers(1, bytes(60), 0), continuation(1, bytes(41)));
  const parts = [headers(1, bytes(1), 0), continuation(1, bytes(1)), continuation(1, bytes(1))];
  assertViolation(
    "header_flood",
    scanner(),
    ...parts,
    continuation(1, bytes(1), FrameFlag.endHeaders),
  );
  const whole = [headers(1, bytes(60), 0), continuation(1, bytes(40), FrameFlag.endHeaders)];
  assertEquals(scan(scanner(), [...whole, ...whole]).end, {}); // the limits apply per block
});

const FLOODS: readonly [ViolationReason, keyof FrameLimits, Uint8Array][] = [
  ["reset_flood", "resets", reset(1)],
  ["settings_flood", "settings", settings()],
  ["ping_flood", "pings", ping()],
  ["idle_flood", "idle", data(1, bytes(0))],
  ["idle_flood", "idle", frame(FrameType.priority, 0, 1, bytes(5))],
  ["idle_flood", "idle", frame(0xfa, 0, 1, bytes(5))],
  ["idle_flood", "idle", pingAck()],
  ["idle_flood", "idle", settingsAck()],
  ["idle_flood", "idle", goaway(0, 0)],
];

for (const [reason, limit, one] of FLOODS) {
  Deno.test(`frame scanner: ${reason}: rejects a burst of type ${one[3]} frames, but not a steady rate`, () => {
    const scanner = open("server", { [limit]: { burst: 5, perSecond: 2 } });
    for (let second = 0; second < 20; second++) {
      assertEquals(scan(scanner, [one, one], second * 1000).end, {});
    }
    const { end } = scan(scanner, Array(6).fill(one), 20_000);
    assertEquals(end.violation?.reason, reason);
  });
}

Deno.test("frame scanner: outbound DATA or HEADERS resets the PING allowance", () => {
  const scanner = open("server", { pings: { burst: 3, perSecond: 0 } });
  for (const outbound of [data(1, bytes(9)), headers(1, bytes(9)), data(3, bytes(1))]) {
    assertEquals(scan(scanner, [ping(), ping(), ping()]).end, {});
    scanner.outbound(outbound);
  }
  assertEquals(scan(scanner, [ping(), ping(), ping()]).end, {});
  scanner.outbound(settings());
  assertViolation("ping_flood", scanner, ping());
});

Deno.test("frame scanner: a clock that steps back does not refill an allowance", () => {
  const scanner = open("server", { resets: { burst: 2, perSecond: 1 } });
  assertEquals(scan(scanner, [reset(1), reset(1)], 5000).end, {});
  assertEquals(scan(scanner, [reset(1)], 0).end.violation?.reason, "reset_flood");
});

Deno.test("frame scanner: drops frames of unknown types", () => {
  const { passed, dropped } = scan(open("server"), [
    concat(frame(0x10, 0xff, 0, bytes(30)), data(1, bytes(2)), frame(0xff, 0, 9, bytes(0))),
  ]);
  assertEquals([passed, dropped], [data(1, bytes(2)), 2]);
});

Deno.test("frame scanner: passes nothing after a violation", () => {
  const scanner = open("server");
  assertViolation("protocol", scanner, continuation(1, bytes(3)));
  const { pass, violation } = scanner.inbound(data(1, bytes(3)), 0);
  assertEquals([pass, violation?.reason], [[], "protocol"]);
});

const anyFrame = fc.record({
  type: fc.oneof(
    { weight: 8, arbitrary: fc.integer({ min: 0, max: 11 }) },
    { weight: 1, arbitrary: fc.integer({ min: 0, max: 255 }) },
  ),
  flags: fc.constantFrom(0, 1, 4, 5, 255),
  stream: fc.constantFrom(0, 0, 1, 1, 2, 3, 0x7fff_ffff),
  length: fc.oneof(fc.constantFrom(0, 4, 5, 6, 8), fc.integer({ min: 0, max: 60 })),
}).map(({ type, flags, stream, length }) => frame(type, flags, stream, bytes(length)));

for (const side of ["server", "client"] as const) {
  Deno.test(`frame scanner: ${side}: output for random frames is independent of chunk boundaries`, async () => {
    await fc.assert(
      fc.property(
        fc.array(anyFrame, { maxLength: 12 }),
        fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 8 }),
        (frames, sizes) => {
          const input = concat(...frames);
          const chunks: Uint8Array[] = [];
          for (let at = 0, i = 0; at < input.length; i++) {
            const size = sizes[i % sizes.length]!;
            chunks.push(input.subarray(at, at + size));
            at += size;
          }
          const [whole, cut] = [scan(open(side), [input]), scan(open(side), chunks)];
          assertEquals(cut.end, whole.end);
          assertEquals(cut.passed, whole.passed);
          assertNoFatalFrames(whole.passed);
        },
      ),
      runs(2000),
    );
  });
}

/** Asserts that `passed` has none of the frames that crash or hang the runtime. */
function assertNoFatalFrames(passed: Uint8Array): void {
  for (let at = 0; at + 9 <= passed.length;) {
    const [length, type, flags] = [
      (passed[at]! << 16) | (passed[at + 1]! << 8) | passed[at + 2]!,
      passed[at + 3]!,
      passed[at + 4]!,
    ];
    assert(type !== FrameType.goaway && type !== FrameType.pushPromise && type < 10);
    const ack = (flags & FrameFlag.ack) !== 0;
    assert(!(ack && (type === FrameType.ping || type === FrameType.settings)));
    at += 9 + length;
  }
}
