import { assert, assertEquals, assertRejects } from "@std/assert";
import { HttpCallError, postJson } from "../../../lib/core/net/http/json_call.ts";
import { MAX_ATTEMPTS, MAX_QUEUED, Webhook } from "../../../lib/app/daemon/webhook.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";

/**
 * Sends notifications 0, 1, … and advances the clock by an hour. `status` gives the HTTP status of
 * each attempt.
 */
async function deliver(notices: number, status: (attempt: number) => number) {
  const clock = new FakeClock();
  const tried: unknown[] = [];
  await using webhook = new Webhook({
    clock,
    random: () => 0,
    onFailure: () => {},
    post: (notice) => {
      const answer = status(tried.push(notice));
      return answer === 200 ? Promise.resolve() : Promise.reject(new HttpCallError("no", answer));
    },
  });
  for (let notice = 0; notice < notices; notice++) webhook.send(notice);
  await clock.advance(3_600_000);
  return { tried, ...webhook.counts };
}

Deno.test("webhook: retries a notification until it is delivered, preserving order", async () => {
  const done = await deliver(2, (attempt) => attempt < 3 ? 503 : 200);
  assertEquals(done, { tried: [0, 0, 0, 1], delivered: 2, failed: 2, dropped: 0 });
});

Deno.test("webhook: limits the number of attempts and the queue length", async () => {
  assertEquals((await deliver(1, () => 500)).tried.length, MAX_ATTEMPTS);
  assertEquals((await deliver(1, () => 400)).tried.length, 1);
  const { tried, dropped } = await deliver(MAX_QUEUED + 3, () => 200);
  assertEquals([tried.slice(0, 2), dropped], [[0, 3], 2]);
});

Deno.test("webhook: does not follow redirects or include the URL path in errors", async () => {
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ url }) => url.endsWith("/on") ? new Response() : Response.redirect(`${url}/on`, 307),
  );
  const url = new URL(`http://127.0.0.1:${server.addr.port}/hush`);
  const post = () => postJson({ url }, {}, new AbortController().signal);
  await assertRejects(post, HttpCallError, `${url.origin} returned HTTP 307`);
  await server.shutdown();
  const { message } = await assertRejects(post, HttpCallError, url.origin);
  assert(!message.includes("hush") && /refused|closed|reset/i.test(message), message);
});
