import { assertEquals, assertRejects } from "@std/assert";
import { dialWithTimeout } from "../../../../lib/core/net/dial/dial_timeout.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { FakeClock, FakeStream, settle } from "../fakes.ts";

/** Starts an attempt that ignores its signal. The test settles it through `opening`. */
function attempt(signal = new AbortController().signal) {
  const clock = new FakeClock();
  const opening = Promise.withResolvers<PushStream>();
  let given: AbortSignal | undefined;
  const dialled = dialWithTimeout((signal) => {
    given = signal;
    return opening.promise;
  }, { deadline: 5000, clock, signal });
  dialled.catch(() => {});
  return { clock, opening, dialled, given: () => given! };
}

Deno.test("dial timeout: rejects at the deadline and ends a stream that opens later", async () => {
  const { clock, opening, dialled } = attempt();
  await clock.pass(5000);
  await assertRejects(() => dialled, Error, "no connection within 5 s");
  const stream = new FakeStream();
  opening.resolve(stream);
  await settle();
  assertEquals(stream.signal.aborted, true);
});

Deno.test("dial timeout: aborting does not wait for the attempt", async () => {
  const abort = new AbortController();
  const { dialled } = attempt(abort.signal);
  abort.abort(new Error("enough"));
  await assertRejects(() => dialled, Error, "enough");
});

Deno.test("dial timeout: the deadline does not affect an open stream", async () => {
  const { clock, opening, dialled, given } = attempt();
  const stream = new FakeStream();
  opening.resolve(stream);
  assertEquals(await dialled, stream);
  await clock.pass(60_000);
  assertEquals([given().aborted, stream.signal.aborted], [false, false]);
});
