import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { limitJson, parseJson } from "../../../lib/base/util/bounded_json.ts";
import { checksIn, SERVICES } from "../../../lib/sources/registries/consul/queries.ts";
import { decodePayload, encodePayload } from "../../../lib/sources/registries/nacos/payload.ts";

Deno.test("bounded JSON: counts values, but not the punctuation in strings", () => {
  const value = ['",[{', "\\", { ",": 1 }];
  assertEquals(parseJson(JSON.stringify(value), 4), value);
  assertThrows(() => parseJson(JSON.stringify(value), 3), RangeError, "more than 3 JSON values");
  assertThrows(() => parseJson('["secret'), SyntaxError, "the response is not JSON");
});

Deno.test("bounded JSON: limits the depth", () => {
  const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);
  parseJson(`[${nested(499)},${nested(499)}]`);
  assertThrows(() => parseJson(nested(501)), RangeError, "more than 500 levels");
});

Deno.test("bounded JSON: the registries name the limit that a reply exceeds", () => {
  const list = (count: number) => `[${"{},".repeat(count)}{}]`;
  assertThrows(() => SERVICES.parse(list(1_000_000)), RangeError, "2000000 JSON values");
  assertThrows(() => checksIn("warning").parse(list(250_000)), RangeError, "250000 entries");
  const payload = encodePayload({ type: "a", body: { hosts: Array(2_000_000).fill(0) } });
  assertThrows(() => decodePayload(payload), RangeError, "2000000 JSON values");
});

Deno.test("bounded JSON: counts alike wherever a stream is cut", async () => {
  const pieces = [...JSON.stringify(['",[{', "\\", { ",": 1 }])];
  const read = (limit: number) => Array.fromAsync(limitJson(ReadableStream.from(pieces), limit));
  assertEquals(await read(4), pieces);
  await assertRejects(() => read(3), RangeError, "more than 3 JSON values");
});
