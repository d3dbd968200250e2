import { assertEquals } from "@std/assert";
import {
  isMilliseconds,
  isNearZero,
  toNanos,
} from "../../../../../lib/core/convert/rules/syntax/durations.ts";

const LONGEST = 2n ** 63n - 1n;

Deno.test("durations: saturate at Go's 64-bit limit, which is not a whole millisecond", () => {
  assertEquals(toNanos({ seconds: 9_223_372_036, nanos: 854_775_807 }), LONGEST);
  assertEquals(toNanos({ seconds: 9_223_372_036, nanos: 854_775_808 }), LONGEST);
  assertEquals(toNanos({ seconds: 315_576_000_000, nanos: 0 }), LONGEST);
  assertEquals(toNanos({ seconds: 2n ** 62n, nanos: 0 }), LONGEST);
  assertEquals(toNanos({ seconds: 9_223_372_037, nanos: -200_000_000 }), LONGEST);
  assertEquals(toNanos({ seconds: -315_576_000_000, nanos: 0 }), -LONGEST - 1n);
  assertEquals(isMilliseconds({ seconds: 315_576_000_000, nanos: 0 }), false);
});

Deno.test("durations: isMilliseconds requires a positive whole number of milliseconds", () => {
  assertEquals(isMilliseconds({ seconds: 0, nanos: 1_000_000 }), true);
  assertEquals(isMilliseconds({ seconds: 1, nanos: -1_000_000 }), true);
  assertEquals(isMilliseconds({ seconds: 0, nanos: 999_999 }), false);
  assertEquals(isMilliseconds({ seconds: 1, nanos: 1 }), false);
  assertEquals(isMilliseconds({ seconds: -1, nanos: 0 }), false);
});

Deno.test("durations: isNearZero accepts a magnitude below one millisecond", () => {
  assertEquals(isNearZero({ seconds: 0, nanos: -999_999 }), true);
  assertEquals(isNearZero({ seconds: 0, nanos: -1_000_000 }), false);
});
