import { assertEquals } from "@std/assert";
import { requestResponseHandler } from "../../../../lib/core/net/grpc/request_response.ts";
import type { EndStatus } from "../../../../lib/core/net/grpc/push_stream.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import type { Message } from "../../../../lib/base/wire/compose.ts";
import { FakeStream, settle } from "../fakes.ts";

const encode = (text: string) => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

/** A stream whose writes complete only when the test calls `take`. */
class SlowStream extends FakeStream {
  #taken: PromiseWithResolvers<void> | undefined;

  override write(message: Message): Promise<void> {
    void super.write(message);
    this.#taken = Promise.withResolvers<void>();
    return this.#taken.promise;
  }

  async take(): Promise<void> {
    this.#taken!.resolve();
    await settle();
  }
}

/** Attaches a handler that echoes requests in upper case. The request `!` ends the stream. */
function open(stream: FakeStream, most?: number) {
  let now = 0;
  const sender = new Sender({ now: () => now++ });
  const answered: string[] = [];
  const handler = requestResponseHandler({
    sender,
    maxRequestBytes: 10,
    ...(most === undefined ? {} : { most }),
    answer: (bytes): Uint8Array | EndStatus => {
      const text = decode(bytes);
      answered.push(text);
      if (text === "!") return { code: "INVALID_ARGUMENT", message: "no" };
      return encode(text.toUpperCase());
    },
  });
  handler.opened(stream);
  return {
    answered,
    halfClose: () => handler.halfClosed(stream),
    [Symbol.dispose]: () => sender[Symbol.dispose](),
  };
}

Deno.test("request-response: builds each response only after the previous one is written", async () => {
  const stream = new SlowStream();
  using opened = open(stream);
  for (const text of ["a", "b", "c"]) stream.request(encode(text));
  await settle();
  assertEquals([opened.answered, stream.written.map(decode)], [["a"], ["A"]]);
  await stream.take();
  assertEquals(stream.written.map(decode), ["A", "B"]);
  opened.halfClose();
  assertEquals(stream.signal.aborted, false);
  await stream.take();
  assertEquals(stream.written.map(decode), ["A", "B", "C"]);
  await stream.take();
  assertEquals([stream.signal.aborted, stream.ended], [true, undefined]);
});

Deno.test("request-response: ends an idle stream when the peer half-closes", () => {
  const stream = new FakeStream();
  using opened = open(stream);
  opened.halfClose();
  assertEquals([stream.signal.aborted, stream.ended], [true, undefined]);
});

Deno.test("request-response: ends the stream on too many or oversized requests", async () => {
  const many = new SlowStream();
  using _many = open(many, 2);
  for (const text of ["a", "b", "c", "d"]) many.request(encode(text));
  assertEquals(many.ended?.code, "RESOURCE_EXHAUSTED");
  const large = new FakeStream();
  using opened = open(large);
  large.request(encode("more than ten"));
  await settle();
  assertEquals([large.ended?.code, opened.answered], ["RESOURCE_EXHAUSTED", []]);
});

Deno.test("request-response: a handler can end the stream with a status", async () => {
  const stream = new FakeStream();
  using opened = open(stream);
  for (const text of ["!", "a"]) stream.request(encode(text));
  await settle();
  assertEquals(stream.ended, { code: "INVALID_ARGUMENT", message: "no" });
  assertEquals([opened.answered, stream.written], [["!"], []]);
});
