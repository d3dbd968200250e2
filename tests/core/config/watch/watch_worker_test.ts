import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { fileURLToPath, pathToFileURL } from "node:url";
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import { ConfigWatcher, type FsEvents } from "../../../../lib/core/config/watch/watch.ts";
import { watchInWorker } from "../../../../lib/core/config/watch/watch_worker.ts";
import { PLAIN_CONVERTER } from "../testdata/plain_converter.ts";
import { TempFolder } from "../testdata/temp_folder.ts";
import { makeFifo } from "../../../fifo.ts";
import { HANG } from "../../../hang.ts";
import { stub } from "../../../stub.ts";

const text = (...names: string[]) =>
  "services:\n" +
  names.map((name) => `  - { name: ${name}, ports: [80], endpoints: [10.0.0.1] }\n`).join("");

const delay = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function until(holds: () => boolean | Promise<boolean>, what: () => string): Promise<void> {
  const deadline = Date.now() + 20_000;
  while (!(await holds())) {
    assert(Date.now() < deadline, `timed out: ${what()}`);
    await delay(10);
  }
}

/** Runs `testdata/watch_a_pipe.ts` and collects its output. */
class WatcherProcess implements AsyncDisposable {
  output = "";
  readonly #process: Deno.ChildProcess;
  readonly #reading: Promise<void>;
  readonly #stdin: WritableStreamDefaultWriter<Uint8Array>;

  constructor(folder: string, where: "thread" | "worker", poll: number) {
    const script = fileURLToPath(new URL("../testdata/watch_a_pipe.ts", import.meta.url));
    this.#process = new Deno.Command(Deno.execPath(), {
      args: ["run", "--allow-read", "--allow-env", script, folder, where, String(poll)],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    this.#stdin = this.#process.stdin.getWriter();
    this.#reading = this.#read();
  }

  async #read(): Promise<void> {
    for await (const part of this.#process.stdout.pipeThrough(new TextDecoderStream())) {
      this.output += part;
    }
  }

  async until(words: string): Promise<void> {
    await until(() => this.output.includes(words), () => `${words} in ${this.output}`);
  }

  async send(words: string): Promise<void> {
    await this.#stdin.write(new TextEncoder().encode(`${words}\n`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#process.kill("SIGKILL");
    } catch {
      // The process has already exited.
    }
    await this.#process.status;
    await this.#reading;
    await this.#stdin.abort().catch(() => {});
  }
}

/** A poll interval that never elapses during a test, in milliseconds. */
const NEVER = 3_600_000;

const isLinux = Deno.build.os === "linux";

Deno.test({
  name: "watch worker: a FIFO in a watched folder blocks neither reloads nor shutdown",
  ignore: !isLinux,
  fn: async () => {
    using folder = new TempFolder();
    folder.write("c.yaml", text("a"));
    await using watching = new WatcherProcess(folder.path, "worker", 300);
    await watching.until("loaded a\n");
    folder.write("c.yaml", text("b"));
    await watching.until("loaded b\n");
    makeFifo(folder.at("pipe"));
    folder.write("c.yaml", text("c"));
    await watching.until("loaded c\n"); // Polling finds this change, and the worker is replaced.
    folder.write("c.yaml", text("d"));
    await watching.until("loaded d\n");
    await watching.send("close");
    await watching.until("ended\n");
    assertMatch(watching.output, /closed\n(ticks\n)+ended\n$/, "the main thread kept running");
  },
});

Deno.test({
  name: "watch worker: without a worker, a FIFO blocks the main thread forever",
  ignore: !isLinux,
  fn: async () => {
    using folder = new TempFolder();
    folder.write("c.yaml", text("a"));
    await using watching = new WatcherProcess(folder.path, "thread", NEVER);
    await watching.until("loaded a\n");
    // Polling is off, so seeing this change proves that events arrive.
    await until(() => {
      folder.write("c.yaml", text("b"));
      return watching.output.includes("loaded b\n");
    }, () => watching.output);
    makeFifo(folder.at("pipe"));
    await delay(300);
    await watching.send("close");
    let before = "";
    await until(async () => {
      before = watching.output;
      await delay(1000);
      return watching.output === before;
    }, () => watching.output);
    assert(!before.includes("ended"), "Deno is fixed; the worker can be removed");
  },
});

const realWorker = () =>
  new Worker(new URL("../testdata/watching_worker.ts", import.meta.url), { type: "module" });

/** Starts a worker from inline code. */
function workerOf(code: string): Worker {
  return new Worker(`data:application/javascript,${encodeURIComponent(code)}`, { type: "module" });
}

/** Reads events until one includes `path`. */
async function nextAt(events: AsyncIterator<{ readonly paths: readonly string[] }>, path: string) {
  while (true) {
    const { value, done } = await events.next();
    assert(!done, `events ended before one at ${path}`);
    if (value.paths.includes(path)) return;
  }
}

Deno.test("watch worker: reports events from every folder once ready", async () => {
  using folder = new TempFolder();
  folder.write("one/a", "");
  folder.write("two/a", "");
  const events = watchInWorker({ createWorker: realWorker })([folder.at("one"), folder.at("two")]);
  assertEquals(await events.ready, true);
  const iterator = events[Symbol.asyncIterator]();
  for (const name of ["one/b", "two/b", "one/c"]) {
    await nextAt(iterator, folder.write(name, "x"));
  }
  events.close();
  while (!(await iterator.next()).done);
});

Deno.test("watch worker: fails if a folder cannot be watched", async () => {
  const events = watchInWorker({ createWorker: realWorker })(["/no/such/folder"]);
  assertEquals(await events.ready, false);
  await assertRejects(() => events[Symbol.asyncIterator]().next(), Error, "/no/such/folder");
});

Deno.test("watch worker: reports a startup failure without ending the process", async () => {
  const createWorker = () => workerOf("throw new Error('broken worker')");
  const events = watchInWorker({ createWorker })(["/"]);
  assertEquals(await events.ready, false);
  await assertRejects(() => events[Symbol.asyncIterator]().next(), Error, "broken worker");
});

/** Watches with `worker`. Only `tick` advances its ping timer, by one interval. */
function watchWithManualPings(worker: Worker) {
  const real = setInterval;
  let tick;
  using _ = stub(globalThis, "setInterval", (callback) => {
    tick = callback;
    return real(() => {}, NEVER);
  });
  const events = watchInWorker({ createWorker: () => worker })(["/"]);
  return { events, tick };
}

Deno.test("watch worker: fails if unresponsive, before or after it is ready", async () => {
  const mute = "onmessage = () => {}";
  const hung = `onmessage = () => { postMessage({ kind: 'watching' }); ${HANG} }`;
  for (const [code, isReady] of [[mute, false], [hung, true]] as const) {
    const { events, tick } = watchWithManualPings(workerOf(code));
    if (isReady) await events.ready;
    for (let count = 0; count < 3; count++) tick();
    assertEquals(await events.ready, isReady);
    await assertRejects(() => events[Symbol.asyncIterator]().next(), Error, "is not responding");
  }
});

Deno.test("watch worker: keeps running while it answers pings", async () => {
  const worker = workerOf(
    "onmessage = ({ data }) => postMessage({ kind: data.kind === 'ping' ? 'pong' : 'watching' })",
  );
  const { events, tick } = watchWithManualPings(worker);
  await events.ready;
  let pongs = 0;
  worker.addEventListener("message", ({ data }) => pongs += Number(data.kind === "pong"));
  for (let pings = 1; pings <= 5; pings++) {
    tick();
    await until(() => pongs === pings, () => `${pongs} answers to ${pings} pings`);
  }
  events.close();
  await Array.fromAsync(events); // rejects if the worker was given up
});

Deno.test("watch worker: closes immediately, even before it is ready", async () => {
  const events = watchInWorker({ createWorker: () => workerOf(HANG) })(["/"]);
  events.close();
  assertEquals(await events.ready, false);
  assertEquals((await events[Symbol.asyncIterator]().next()).done, true);
});

Deno.test("watch worker: collapses unread events into one without paths", async () => {
  const code =
    "onmessage = () => { postMessage({ kind: 'watching' }); for (let i = 0; i < 5000; i++) " +
    "postMessage({ kind: 'event', paths: ['/p' + i] }); postMessage({ kind: 'failed', message: 'over' }) }";
  const worker = workerOf(code);
  const events = watchInWorker({ createWorker: () => worker })(["/"]);
  await new Promise((resolve) =>
    worker.addEventListener("message", ({ data }) => data.kind === "failed" && resolve(data))
  );
  let count = 0;
  let sawOverflow = false;
  await assertRejects(
    async () => {
      for await (const { paths } of events) {
        count++;
        if (paths.length === 0) sawOverflow = true;
      }
    },
    Error,
    "over",
  );
  assert(sawOverflow && count <= 100, `${count} events`);
});

/** Returns a watcher of one file that uses `watchFs` and records service names and errors. */
function watcherOf(config: string, watchFs: (folders: string[]) => FsEvents, poll: number) {
  const reader = new ConfigReader(config, { converter: PLAIN_CONVERTER, hostName: "test" });
  const state = { names: "", errors: [] as string[] };
  const load = () => {
    watcher.update(reader.load().watch);
    state.names = reader.services.map(({ service }) => service.name).join();
  };
  const watcher = new ConfigWatcher({
    quiet: 20,
    max: 200,
    poll,
    probe: () => Promise.resolve(reader.hasChanged()),
    onChange: load,
    onError: (error) => void state.errors.push(String(error)),
    watchFs,
  });
  load();
  return Object.assign(watcher, { state });
}

Deno.test("watch worker: its events alone keep the config up to date", async () => {
  using folder = new TempFolder();
  const config = folder.write("c.yaml", text("a"));
  await using watcher = watcherOf(config, watchInWorker({ createWorker: realWorker }), NEVER);
  // The first write precedes the worker's start, so the watcher must probe once it is ready.
  for (const name of ["b", "c", "d"]) {
    folder.write("c.yaml", text(name));
    await until(() => watcher.state.names === name, () => watcher.state.names);
  }
  assertEquals(watcher.state.errors, []);
});

Deno.test("watch worker: reopens the event stream when a poll finds a missed change", async () => {
  using folder = new TempFolder();
  const config = folder.write("c.yaml", text("a"));
  let opened = 0;
  let closed = 0;
  const silent = (): FsEvents => {
    opened++;
    const { promise, resolve } = Promise.withResolvers<IteratorResult<never>>();
    const close = () => {
      closed++;
      resolve({ done: true, value: undefined });
    };
    return { close, [Symbol.asyncIterator]: () => ({ next: () => promise }) };
  };
  {
    await using watcher = watcherOf(config, silent, 50);
    await until(() => opened === 1, () => `${opened} opened`);
    await delay(300);
    assertEquals([opened, closed], [1, 0], "stays open while nothing changes");
    folder.write("c.yaml", text("b"));
    await until(() => watcher.state.names === "b" && opened === 2, () => `${opened} opened`);
  }
  assertEquals(closed, opened);
});

Deno.test("watch worker: backs off after repeated failures", async () => {
  using folder = new TempFolder();
  const config = folder.write("c.yaml", text("a"));
  const openedAt: number[] = [];
  const failing = (): FsEvents => {
    openedAt.push(performance.now());
    const next = () => Promise.reject(new Error("no events here"));
    return { close() {}, ready: Promise.resolve(false), [Symbol.asyncIterator]: () => ({ next }) };
  };
  await using watcher = watcherOf(config, failing, 20);
  folder.write("c.yaml", text("b"));
  await until(() => watcher.state.names === "b", () => watcher.state.names);
  await until(() => openedAt.length >= 6, () => `${openedAt.length} attempts`);
  const wait = openedAt[5]! - openedAt[4]!;
  assert(wait >= 5 * 20, `the sixth attempt came ${wait} ms after the fifth`);
  assertEquals(watcher.state.errors, ["Error: no events here"]);
});

Deno.test("watch worker: explains an entry point that an upgrade has removed", async () => {
  using folder = new TempFolder();
  const createWorker = () => new Worker(pathToFileURL(folder.at("gone.js")), { type: "module" });
  const events = watchInWorker({ createWorker })([folder.path]);
  const explanation = "gone.js: Pinnace was upgraded or removed while it was running; restart it";
  await assertRejects(() => Array.fromAsync(events), Error, explanation);
});
