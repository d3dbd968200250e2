import { assert, assertEquals, assertRejects } from "@std/assert";
import { validatePush } from "../../../../lib/sources/ingest/validate/validate_push.ts";
import type { ValidationRequest } from "../../../../lib/sources/ingest/validate/messages.ts";
import {
  IDLE_TIMEOUT,
  ValidationWorker,
  ValidationWorkerError,
} from "../../../../lib/sources/ingest/validate/push_validator.ts";
import type {
  ValidationOptions,
  ValidationResult,
} from "../../../../lib/sources/ingest/received.ts";
import { mcpPush, mcpResource } from "../pushes.ts";
import { HANG } from "../../../hang.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { until } from "../../../core/net/sockets.ts";
import { fullTest } from "../../../scale.ts";
import { specCodec } from "../../../../lib/base/wire/istio.ts";

const REAL = new URL("./validation_worker.ts", import.meta.url);
const script = (text: string) => new URL(`data:text/javascript,${encodeURIComponent(text)}`);
const FAILING = script('addEventListener("message", () => { throw new Error("made to fail"); });');
const HANGING = script(`addEventListener("message", () => { ${HANG} });`);
const start = (url: URL) => () => new Worker(url, { type: "module" });
const OPTIONS: ValidationOptions = { protocol: "mcp", namespaces: [] };
const { signal } = new AbortController();

type Post = (message: ValidationRequest, transfer: Transferable[]) => void;

const push = (count: number, name = "svc") =>
  mcpPush(Array.from({ length: count }, (_, i) => mcpResource(`shop/${name}-${i}`)));

function firstName(result: ValidationResult): string | undefined {
  assert(result.kind === "accepted");
  return result.resources[0]?.resource.name;
}

Deno.test("validation worker: returns the same results as the main thread", async () => {
  await using worker = new ValidationWorker({ createWorker: start(REAL), small: 0 });
  const pushes = [
    push(500),
    mcpPush([mcpResource("shop/a"), mcpResource("/b")]),
    mcpPush([], { removedResources: ["a/b"], incremental: true }),
    mcpPush([], { collection: "$triggerCollection" }),
    Uint8Array.of(0xff),
  ];
  for (const bytes of pushes) {
    const before = bytes.slice();
    assertEquals(await worker.validate(bytes, OPTIONS, signal), validatePush(bytes, OPTIONS));
    assertEquals(bytes, before, "the caller's buffer is unchanged");
  }
  const result = await worker.validate(pushes[0]!, OPTIONS, signal);
  assert(result.kind === "accepted");
  const buffers = new Set(result.resources.map(({ resource }) => resource.bytes.buffer));
  assertEquals(buffers.size, 1);
});

fullTest("validation worker: small pushes do not wait behind large ones", async () => {
  let workers = 0;
  await using worker = new ValidationWorker({
    createWorker: () => {
      workers++;
      return start(REAL)();
    },
  });
  const order: (string | undefined)[] = [];
  const submit = (count: number, name: string) =>
    worker.validate(push(count, name), OPTIONS, signal).then((j) => order.push(firstName(j)));
  await submit(1, "alone");
  assertEquals(workers, 0, "a small push starts no worker");
  const all = [
    submit(2000, "first"),
    submit(2000, "second"),
    submit(100, "less"),
    submit(1, "small"),
  ];
  assertEquals(worker.waiting, 3, "the count includes the running push");
  await Promise.all(all);
  const names = ["alone", "small", "first", "less", "second"];
  assertEquals(order, names.map((name) => `shop/${name}-0`));
  assertEquals([worker.waiting, workers], [0, 1]);
});

Deno.test("validation worker: slow, queued and large pushes leave a worker for others", async () => {
  const urls = [HANGING, REAL];
  await using worker = new ValidationWorker({
    createWorker: () => start(urls.shift()!)(),
    small: 0,
  });
  const controller = new AbortController();
  const submit = (bytes: Uint8Array, queue: string) =>
    worker.validate(bytes, { ...OPTIONS, queue }, controller.signal);
  const large = new Uint8Array(2 << 20);
  const stuck = Promise.allSettled([submit(large, "a"), submit(push(1), "a"), submit(large, "b")]);
  assertEquals(firstName(await submit(push(50), "c")), "shop/svc-0");
  controller.abort();
  assertEquals((await stuck).map(({ status }) => status), ["rejected", "rejected", "rejected"]);
});

Deno.test("validation worker: a small push that may be slow leaves the main thread", async () => {
  await using worker = new ValidationWorker({ createWorker: start(FAILING) });
  const body = specCodec("VirtualService").pack({ http: [{ match: [{ uri: { regex: "a" } }] }] });
  const collection = "istio/networking/v1alpha3/virtualservices";
  const pushes = [
    mcpPush([{ metadata: { name: "shop/a" }, body }], { collection }),
    mcpPush([mcpResource("shop/a", { endpoints: Array(1000).fill({}) })]),
  ];
  for (const bytes of pushes) {
    await assertRejects(() => worker.validate(bytes, OPTIONS, signal), Error, "made to fail");
  }
});

Deno.test("validation worker: the deadline excludes time spent in the queue", async () => {
  const answersAfterTheFirst = script(`addEventListener("message", ({ data: { id } }) => {
    const result = { kind: "unreadable", message: "seen" };
    if (id > 1) postMessage({ kind: "validated", id, result });
  });`);
  using deadlines = new HeldTimers(3000);
  await using worker = new ValidationWorker({
    createWorker: start(answersAfterTheFirst),
    small: 0,
    deadline: 3000,
  });
  const first = assertRejects(() => worker.validate(push(2), OPTIONS, signal), Error, "within 3 s");
  const queued = Array.from({ length: 9 }, () => worker.validate(push(2), OPTIONS, signal));
  await deadlines.expire();
  await first;
  const kinds = (await Promise.all(queued)).map(({ kind }) => kind);
  assertEquals(kinds, new Array(9).fill("unreadable"));
});

Deno.test("validation worker: aborted requests do not pile up in the worker", async () => {
  const postedSizes: number[] = [];
  await using worker = new ValidationWorker({
    small: 0,
    createWorker: () => {
      const started = start(REAL)();
      const post = started.postMessage.bind(started) as Post;
      started.postMessage = ((message: ValidationRequest, transfer: Transferable[]) => {
        postedSizes.push(message.bytes.length);
        post(message, transfer);
      }) as Worker["postMessage"];
      return started;
    },
  });
  const large = push(2000);
  for (let i = 0; i < 20; i++) {
    const controller = new AbortController();
    const pending = worker.validate(large, OPTIONS, controller.signal);
    controller.abort(new Error("the stream ended"));
    await assertRejects(() => pending, Error, "the stream ended");
  }
  assertEquals(worker.waiting, 1);
  assertEquals(firstName(await worker.validate(push(2, "last"), OPTIONS, signal)), "shop/last-0");
  assertEquals(postedSizes, [large.length, push(2, "last").length]);
});

Deno.test("validation worker: a crash is an internal error, and the worker is replaced", async () => {
  let url = FAILING;
  await using worker = new ValidationWorker({ createWorker: () => start(url)(), small: 0 });
  await assertRejects(
    () => worker.validate(push(2), OPTIONS, signal),
    ValidationWorkerError,
    "made to fail",
  );
  url = REAL;
  assertEquals(firstName(await worker.validate(push(2), OPTIONS, signal)), "shop/svc-0");
});

Deno.test("validation worker: an exception is an internal error on either thread", async () => {
  for (const small of [0, 1 << 20]) {
    await using worker = new ValidationWorker({ createWorker: start(REAL), small });
    const broken = { protocol: "mcp" } as ValidationOptions;
    await assertRejects(
      () => worker.validate(push(2), broken, signal),
      ValidationWorkerError,
      "undefined",
    );
    assertEquals(firstName(await worker.validate(push(2), OPTIONS, signal)), "shop/svc-0");
  }
});

Deno.test("validation worker: an idle worker ends, and the next push starts another", async () => {
  using idle = new HeldTimers(IDLE_TIMEOUT);
  let started = 0;
  const createWorker = () => {
    started++;
    return start(REAL)();
  };
  await using worker = new ValidationWorker({ createWorker, small: 0 });
  await worker.validate(push(2), OPTIONS, signal);
  await until(() => worker.waiting === 0, "the worker is idle");
  const second = worker.validate(push(2), OPTIONS, signal);
  assertEquals(idle.pending, 0, "a busy worker is not ended");
  await second;
  assertEquals(started, 1);
  await idle.expire();
  assertEquals(firstName(await worker.validate(push(2), OPTIONS, signal)), "shop/svc-0");
  assertEquals(started, 2);
});

Deno.test("validation worker: replaces a worker that hangs", async () => {
  let url = HANGING;
  const createWorker = () => start(url)();
  using deadlines = new HeldTimers(300);
  await using worker = new ValidationWorker({ createWorker, small: 0, deadline: 300 });
  const hung = assertRejects(
    () => worker.validate(push(2), OPTIONS, signal),
    ValidationWorkerError,
    "within 0.3 s",
  );
  await deadlines.expire();
  await hung;
  url = FAILING; // fails at once, which distinguishes it from the hung worker
  await assertRejects(
    () => worker.validate(push(2), OPTIONS, signal),
    ValidationWorkerError,
    "made to fail",
  );
});

Deno.test("validation worker: an abort rejects at once and does not block later pushes", async () => {
  await using worker = new ValidationWorker({ createWorker: start(REAL), small: 0 });
  const controller = new AbortController();
  const first = worker.validate(push(2000), OPTIONS, controller.signal);
  const second = worker.validate(push(2, "second"), OPTIONS, controller.signal);
  const third = worker.validate(push(2, "third"), OPTIONS, signal);
  controller.abort(new Error("the stream ended"));
  await assertRejects(() => first, Error, "the stream ended");
  await assertRejects(() => second, Error, "the stream ended");
  assertEquals(firstName(await third), "shop/third-0");
});

Deno.test("validation worker: disposal rejects pending and later requests", async () => {
  const worker = new ValidationWorker({ createWorker: start(HANGING), small: 0 });
  const pending = [
    worker.validate(push(2), OPTIONS, signal),
    worker.validate(push(2), OPTIONS, signal),
  ];
  const ends = pending.map((one) =>
    assertRejects(() => one, DOMException, "the validator is closed")
  );
  await Promise.resolve();
  await worker[Symbol.asyncDispose]();
  await Promise.all(ends);
  await assertRejects(() => worker.validate(push(1), OPTIONS, signal), DOMException);
});
