import { assertEquals, assertRejects } from "@std/assert";
import type { Clock } from "../../../lib/base/util/clock.ts";
import { whenAborted } from "../../../lib/base/util/until_aborted.ts";
import { ApiClient } from "../../../lib/kubernetes/api/client.ts";
import { ApiError, OutageError } from "../../../lib/kubernetes/api/errors.ts";
import { ApiResources } from "../../../lib/kubernetes/api/resources.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { warningLog } from "../../../lib/kubernetes/api/warnings.ts";
import { until } from "../../core/net/sockets.ts";
import { gzipSync } from "node:zlib";
import { fullTest } from "../../scale.ts";

const SCOPE = { kind: "ServiceEntry", namespace: "" };

/**
 * A server that gives these responses in order. Retry delays are skipped and recorded, requests
 * never time out, and `fake` controls the idle timer of watches.
 */
function scripted(
  responses: (Response | (() => Response | Promise<Response>))[],
  tokenFile?: string,
) {
  const requests: string[] = [];
  const tokens: (string | null)[] = [];
  const waits: number[] = [];
  const watchSeconds: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { pathname, searchParams } = new URL(request.url);
    const query = ["watch", "continue", "resourceVersion"].flatMap((key) =>
      searchParams.get(key) ?? []
    );
    requests.push([pathname.split("/")[3], ...query].join(" "));
    watchSeconds.push(...searchParams.getAll("timeoutSeconds"));
    tokens.push(request.headers.get("authorization"));
    const next = responses.shift()!;
    return typeof next === "function" ? next() : next;
  });
  const warnings: string[] = [];
  const log = warningLog({ warn: (message, fields) => warnings.push(fields?.warning ?? message) });
  const fake = new FakeClock();
  const clock: Clock = {
    now: () => fake.now(),
    sleep(ms, signal) {
      if (ms < 10_000) return Promise.resolve(void waits.push(ms));
      return ms < 20_000 ? whenAborted(signal) : fake.sleep(ms, signal);
    },
  };
  const client = new ApiClient(
    {
      server: `http://127.0.0.1:${server.addr.port}`,
      namespace: "",
      tokenFile,
    },
    clock,
    log,
  );
  const abort = new AbortController();
  const { signal } = abort;
  const resources = new ApiResources(client);
  return {
    requests,
    tokens,
    waits,
    watchSeconds,
    clock,
    warnings,
    fake,
    client,
    resources,
    signal,
    get: () => client.call({ path: "/" }, signal),
    follow: () => resources.follow(SCOPE, ({ metadata }) => metadata.name, clock, signal),
    async [Symbol.asyncDispose]() {
      abort.abort();
      client[Symbol.dispose]();
      await server.shutdown();
    },
  };
}

const status = (code: number, message = "", headers = {}) =>
  Response.json({ message }, { status: code, headers });
const object = (name: string, resourceVersion = "") => ({ metadata: { name, resourceVersion } });
const page = (version: string, items: string[], next?: string) =>
  Response.json({
    metadata: { resourceVersion: version, continue: next },
    items: items.map((one) => object(one)),
  });
const events = (...all: object[]) =>
  new Response(all.map((one) => `${JSON.stringify(one)}\n`).join(""));
const silent = () =>
  new Response(new ReadableStream({ start: (body) => body.enqueue(new Uint8Array([10])) }));

Deno.test("api client: waits as long as a 429 asks, and checks the precondition again", async () => {
  await using api = scripted([
    status(429, "", { "retry-after": "3" }),
    Response.json({ value: 7 }),
  ]);
  let checks = 0;
  const precondition = () => Promise.resolve(void checks++);
  assertEquals(await api.client.call({ path: "/", precondition }, api.signal), { value: 7 });
  assertEquals([api.waits, checks], [[3000], 2]);
});

Deno.test("api client: distinguishes a rejected request from an outage", async () => {
  const redirect = () => status(302, "", { location: "/elsewhere" });
  await using api = scripted([
    status(422, "bad\nspec"),
    ...Array(4).fill(() => status(503)),
    ...Array(4).fill(redirect),
    new Response("<html>"),
  ]);
  await assertRejects(api.get, ApiError, "bad spec");
  await assertRejects(api.get, OutageError, "HTTP 503");
  await assertRejects(api.get, OutageError, "HTTP 302");
  await assertRejects(api.get, OutageError, "not JSON");
});

Deno.test("api client: retries a read after a 500, and leaves a write to its caller", async () => {
  const timedOut = () => status(500, "etcdserver: request timed out");
  await using api = scripted([timedOut, Response.json({ value: 7 }), ...Array(5).fill(timedOut)]);
  assertEquals(await api.get(), { value: 7 });
  await assertRejects(api.get, ApiError, "etcdserver");
  const write = () => api.client.call({ method: "PATCH", path: "/" }, api.signal);
  await assertRejects(write, ApiError, "etcdserver");
  assertEquals(api.waits, [50, 50, 250, 1000]);
});

Deno.test("api client: reads a rotated token after a 401", async () => {
  const file = await Deno.makeTempFile();
  await Deno.writeTextFile(file, "old\n");
  const rotate = () => Deno.writeTextFile(file, "new\n").then(() => status(401));
  await using api = scripted([rotate, Response.json({ value: 1 })], file);
  await api.get();
  await Deno.remove(file);
  assertEquals(api.tokens, ["Bearer old", "Bearer new"]);
});

Deno.test("api list: finds the served version, pages, and restarts after an expired token", async () => {
  await using api = scripted([
    ...[status(404), page("1", ["x"], "old"), status(410)],
    ...[page("2", ["a"], "next"), page("2", ["b"]), events()],
  ]);
  assertEquals((await api.follow().next()).value, { type: "listed", objects: ["a", "b"] });
  assertEquals(api.requests, [
    "v1",
    "v1beta1",
    "v1beta1 old",
    "v1beta1",
    "v1beta1 next",
    "v1beta1 true 2",
  ]);
});

Deno.test("api watch: resumes from a bookmark, and lists again after a 410", async () => {
  await using api = scripted([
    page("1", []),
    events(
      { type: "ADDED", object: object("a", "2") },
      { type: "BOOKMARK", object: object("", "5") },
    ),
    events({ type: "ERROR", object: { code: 410 } }),
    ...[page("9", ["b"]), events()],
  ]);
  const watch = api.follow();
  const seen = [await watch.next(), await watch.next(), await watch.next()];
  assertEquals(seen.map(({ value }) => value), [
    { type: "listed", objects: [] },
    { type: "changed", object: "a" },
    { type: "listed", objects: ["b"] },
  ]);
  assertEquals(api.requests, ["v1", "v1 true 1", "v1 true 5", "v1", "v1 true 9"]);
});

Deno.test("api watch: replaces a silent connection", async () => {
  await using api = scripted([page("1", []), silent, page("2", ["a"]), events()]);
  const watch = api.follow();
  await watch.next();
  const next = watch.next();
  // A late first chunk restarts the timer. The wait before the next list shows that it has fired.
  while (api.waits.length === 0) await api.fake.advance(30_000);
  assertEquals((await next).value, { type: "listed", objects: ["a"] });
});

Deno.test("api watch: is short for as long as a proxy withholds its headers", async () => {
  const withheld = Promise.withResolvers<Response>();
  const added = (name: string) => events({ type: "ADDED", object: object(name, "2") });
  await using api = scripted([
    ...[page("1", []), () => withheld.promise],
    ...[events(), added("a"), events(), added("b")],
  ]);
  const { sleep } = api.clock;
  api.clock.sleep = (ms, signal) => ms === 10_000 ? api.fake.sleep(ms, signal) : sleep(ms, signal);
  let reports = 0;
  api.resources.onBuffered = () => reports++;
  const watch = api.follow();
  const listed = watch.next();
  await until(() => api.watchSeconds.length === 1, "the first watch arrives");
  await api.fake.advance(10_000);
  withheld.resolve(events());
  assertEquals((await listed).value, { type: "listed", objects: [] });
  assertEquals((await watch.next()).value, { type: "changed", object: "a" });
  assertEquals(api.watchSeconds, ["25", "2", "2"]);

  // From here on, time passes between the headers of a watch and its end.
  let time = api.fake.now();
  api.clock.now = () => time += 1000;
  assertEquals((await watch.next()).value, { type: "changed", object: "b" });
  assertEquals(api.watchSeconds.slice(3), ["2", "25"]);
  assertEquals(reports, 1);
});

Deno.test("api client: a write may take a minute, and its timeout is no outage", async () => {
  const answers = [Promise.withResolvers(), Promise.withResolvers()];
  await using api = scripted([
    ...answers.map(({ promise }) => () => promise),
    status(504, "Timeout"),
  ]);
  const write = () => api.client.call({ method: "PATCH", path: "/", body: {} }, api.signal);
  const slow = write();
  await until(() => api.requests.length === 1, "the first write arrives");
  await api.fake.advance(40_000);
  answers[0].resolve(Response.json({ value: 1 }));
  assertEquals(await slow, { value: 1 });

  const lost = assertRejects(write, ApiError, "no response within 65 s");
  await until(() => api.requests.length === 2, "the second write arrives");
  await api.fake.advance(65_000);
  await lost;
  answers[1].resolve(Response.json({ value: 2 }));
  await assertRejects(write, ApiError, "Timeout");
});

Deno.test("api client: ends a response that keeps sending", async () => {
  let body;
  await using api = scripted([
    () => new Response(new ReadableStream({ start: (one) => body = one })),
  ]);
  const opening = api.client.open({ path: "/" }, api.signal);
  await until(() => body !== undefined, "the request arrives");
  body.enqueue(Uint8Array.of(32));
  using response = await opening;
  await assertRejects(
    async () => {
      for await (const _ of response.text) {
        await api.fake.advance(10_000);
        body.enqueue(Uint8Array.of(32));
      }
    },
    OutageError,
    "did not end within 65 s",
  );
});

fullTest("api list: ends if the server never stops paging", async () => {
  await using api = scripted(Array(1000).fill(() => page("1", [], "more")));
  await assertRejects(() => api.follow().next(), OutageError, "does not end within 250000 objects");
});

Deno.test("api client: reads a compressed response, unless it is cut short", async () => {
  const zipped = gzipSync('{"value":"é"}');
  const headers = { "content-encoding": "gzip" };
  await using api = scripted(
    [zipped, zipped.subarray(0, -9)].map((body) => new Response(body, { headers })),
  );
  assertEquals(await api.get(), { value: "é" });
  await assertRejects(api.get, OutageError, "before the response was complete");
});

Deno.test("api client: logs each warning once, up to a limit", async () => {
  const warned = (...texts) => status(200, "", texts.map((text) => ["warning", `299 - "${text}"`]));
  await using api = scripted([
    warned('a, \\"b\\"', "c"),
    warned("c"),
    warned(...Array(110).keys()),
  ]);
  await api.get();
  await api.get();
  assertEquals(api.warnings, ['a, "b"', "c"]);
  await api.get();
  assertEquals(api.warnings.slice(100), ["further warnings of the API server are not logged"]);
});

Deno.test("api list: asks for fewer objects after a page that is too large", async () => {
  const dense = () => new Response(`{"items":[${"0,".repeat(2_000_000)}0]}`);
  await using api = scripted([dense, page("1", ["a"]), events(), ...Array(5).fill(dense)]);
  assertEquals((await api.follow().next()).value, { type: "listed", objects: ["a"] });
  await assertRejects(() => api.follow().next(), OutageError, "more than 2000000 JSON values");
});

Deno.test("api list: names the malformed part of a reply", async () => {
  const cases = {
    "null": "not a JSON object",
    '{"items":7}': "no valid items",
    '{"items":[{}]}': "no valid items.metadata",
    '{"items":[{"metadata":{"name":"a","labels":{"a":1}}}]}': "no valid items.metadata.labels",
  };
  await using api = scripted(Object.keys(cases).map((body) => new Response(body)));
  for (const message of Object.values(cases)) {
    await assertRejects(() => api.follow().next(), OutageError, message);
  }
});

Deno.test("api watch: reports a malformed or deeply nested event", async () => {
  const cases = {
    "<html>": "not JSON",
    "{}": "no valid type",
    '{"type":"ERROR"}': "no valid object",
    '{"type":"ADDED","object":{}}': "no valid object.metadata",
    ["[".repeat(501)]: "more than 500 levels",
  };
  for (const [line, message] of Object.entries(cases)) {
    await using api = scripted([page("1", []), new Response(`${line}\n`)]);
    const watch = api.follow();
    await watch.next();
    await assertRejects(() => watch.next(), OutageError, message);
  }
});
