import { assert, assertEquals } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { fileURLToPath } from "node:url";
import { listen } from "../../../../lib/core/net/listen/listener.ts";
import { connectionsWithin, openFileLimit } from "../../../../lib/core/net/listen/open_files.ts";
import { PortWatch, type PortWatchOptions } from "../../../../lib/core/net/listen/port_watch.ts";
import { PERMISSIONS } from "../../../../packaging/runtime_flags.js";
import { PREFACE } from "../http2/frames.ts";
import { now, RawPeer, until } from "../sockets.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { fullTest } from "../../../scale.ts";

/** A watched port. While `deaf` is set, connections succeed but never reach the watch. */
class Bench implements AsyncDisposable {
  readonly events: string[] = [];
  readonly admitted: net.Socket[] = [];
  readonly #sockets: net.Socket[] = [];
  readonly server: net.Server;
  readonly watch: PortWatch;
  ignoresConnections = false;
  reopen = () => {
    this.events.push("reopen");
    this.ignoresConnections = false;
    return Promise.resolve();
  };

  private constructor(server: net.Server, options: Partial<PortWatchOptions>) {
    this.server = server;
    const { port } = server.address() as net.AddressInfo;
    this.watch = new PortWatch({
      address: { host: "127.0.0.1", port },
      admit: (socket) => void this.admitted.push(socket),
      reopen: () => this.reopen(),
      dead: () => void this.events.push("dead"),
      revived: () => void this.events.push("revived"),
      every: 10,
      deadline: 200,
      ...options,
    });
    server.on("connection", (socket) => {
      this.#sockets.push(socket.on("error", () => {}));
      if (!this.ignoresConnections) this.watch.take(socket);
    });
  }

  static async start(options: Partial<PortWatchOptions> = {}): Promise<Bench> {
    const server = net.createServer();
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return new Bench(server, options);
  }

  /** Number of open connections, including probes. */
  get open(): number {
    return this.#sockets.filter((socket) => !socket.closed).length;
  }

  /** Number of connections so far, including probes. */
  get connected(): number {
    return this.#sockets.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.watch[Symbol.asyncDispose]();
    for (const socket of this.#sockets) socket.destroy();
    this.server.close();
    await until(() => this.open === 0, "every socket is closed");
  }
}

Deno.test("port watch: leaves a healthy port alone and hides its probes", async () => {
  await using bench = await Bench.start({ deadline: 600_000 });
  await until(() => bench.connected > 5, "several probes arrive");
  assertEquals([bench.events, bench.admitted.length, bench.watch.alive], [[], 0, true]);
  await using peers = new AsyncDisposableStack();
  const ports: (number | undefined)[] = [];
  for (let i = 0; i < 20; i++) { // some of these overlap with a probe
    const peer = peers.use(new RawPeer((bench.server.address() as net.AddressInfo).port));
    await until(() => !peer.socket.connecting, "connected");
    ports.push(peer.socket.localPort);
  }
  await until(() => bench.admitted.length === 20, "every client is admitted");
  assertEquals(bench.admitted.map((socket) => socket.remotePort).sort(), ports.sort());
});

Deno.test("port watch: reopens a port after two missed probes", async () => {
  await using bench = await Bench.start();
  bench.ignoresConnections = true;
  await until(() => bench.events.length === 3, "revived");
  assertEquals(bench.events, ["dead", "reopen", "revived"]);
  assert(bench.watch.alive);
});

Deno.test("port watch: a process that is paused during each probe keeps its port", async () => {
  await using bench = await Bench.start({ deadline: 20 });
  const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  using stack = new DisposableStack();
  const { connect } = net;
  stack.defer(() => void (net.connect = connect));
  let probes = 0;
  net.connect = (options) => {
    probes++;
    queueMicrotask(pause);
    return connect(options);
  };
  await until(() => probes > 10, "ten probes have ended");
  assertEquals(bench.events, []);
});

Deno.test("port watch: reports the port dead until reopening succeeds", async () => {
  await using bench = await Bench.start();
  let failures = 0;
  const reopenNormally = bench.reopen;
  bench.reopen = () => ++failures < 3 ? Promise.reject(new Error("no files")) : reopenNormally();
  bench.ignoresConnections = true;
  await until(() => failures === 1, "the first attempt to reopen fails");
  assert(!bench.watch.alive);
  await until(() => bench.watch.alive, "revived");
  assertEquals(bench.events, ["dead", "reopen", "revived"]);
});

Deno.test("port watch: disposal does not wait for a pending probe", async () => {
  await using bench = await Bench.start({ deadline: 600_000 });
  bench.ignoresConnections = true;
  await until(() => bench.connected > 0, "a probe is pending");
});

Deno.test("listener: stays alive while it is probed, until it is closed", async () => {
  using _probeDeadlines = new HeldTimers(2000);
  let injected = 0;
  let admitted = 0;
  const secure = (socket: net.Socket) => {
    admitted++;
    return Promise.resolve({ socket });
  };
  const listener = await listen(
    { host: "0.0.0.0", port: 0 },
    {
      inject: (filter) => {
        injected++;
        filter.destroy();
      },
    },
    {
      now,
      watchEvery: 5,
      prefaceDeadline: 600_000,
      secure,
      hooks: { refused: () => injected = -1000 },
    },
  );
  assert(listener.alive);
  for (let i = 1; i <= 5; i++) {
    await using peer = new RawPeer(listener.address.port);
    peer.socket.write(PREFACE);
    await until(() => injected === i, "the connection is accepted");
    await until(() => peer.closed, "closed");
  }
  assertEquals(admitted, 5, "probes are not admitted");
  await listener[Symbol.asyncDispose]();
  assert(!listener.alive);
});

fullTest("listener: accepts again after running out of file descriptors", async () => {
  await using process = await OutOfFiles.start("uncapped", 64);
  const clients = Array.from({ length: 80 }, () => new RawPeer(process.port));
  await until(
    () => clients.every(({ socket }) => !socket.connecting),
    "the kernel completes every connection",
  );
  // A process that gets the CPU only after the clients have left would never run out.
  await until(() => process.isExhausted, "the process has no descriptor left");
  for (const peer of clients) await peer[Symbol.asyncDispose]();
  await until(() => process.events.includes("revived"), "revived", 20_000);
  assertEquals(process.events.filter((line) => line !== "revived"), ["dead"]);
  await using peer = new RawPeer(process.port);
  peer.socket.write(PREFACE);
  await until(() => peer.closed, "accepted, and closed by the server");
});

Deno.test("listener: the default limit prevents running out of file descriptors", async () => {
  await using process = await OutOfFiles.start("capped", 400);
  const clients = Array.from({ length: 400 }, () => new RawPeer(process.port));
  await until(
    () => clients.filter(({ closed }) => closed).length === 192,
    "connections over the limit are refused",
  );
  assertEquals(new Set(process.events), new Set(["refused connections"]));
  for (const peer of clients) await peer[Symbol.asyncDispose]();
  await using peer = new RawPeer(process.port);
  peer.socket.write(PREFACE);
  await until(() => peer.closed, "accepted, and closed by the server");
});

Deno.test("file limit: reserves descriptors for other uses, and sets no cap if unknown", () => {
  const maxConnectionsForFileLimit = (read: () => string) => connectionsWithin(openFileLimit(read));
  const limits = (soft: string) => () =>
    `Limit\nMax open files            ${soft}   4096   files\n`;
  assertEquals(maxConnectionsForFileLimit(limits("64")), 16);
  assertEquals(maxConnectionsForFileLimit(limits("256")), 64);
  assertEquals(maxConnectionsForFileLimit(limits("20000")), 18_000);
  assertEquals(maxConnectionsForFileLimit(limits("unlimited")), Infinity);
  assertEquals(maxConnectionsForFileLimit(() => "nothing of the kind"), Infinity);
  assertEquals(
    maxConnectionsForFileLimit(() => {
      throw new Deno.errors.NotCapable("no");
    }),
    Infinity,
  );
});

/** Runs out_of_files.ts with a low file descriptor limit. */
class OutOfFiles implements AsyncDisposable {
  readonly events: string[] = [];
  readonly #child: Deno.ChildProcess;
  readonly #reading: Promise<void>;
  port = 0;
  isExhausted = false;

  private constructor(mode: string, files: number) {
    const script = fileURLToPath(new URL("./out_of_files.ts", import.meta.url));
    const deno = `"${Deno.execPath()}" run --quiet --no-check ${
      PERMISSIONS.join(" ")
    } "${script}" ${mode}`;
    this.#child = new Deno.Command("sh", {
      args: ["-c", `ulimit -n ${files}; exec ${deno}`],
      // The runtime's check for updates holds a descriptor for a moment, on another thread. An
      // accept can then fail although the process never finds itself without descriptors.
      env: { DENO_NO_UPDATE_CHECK: "1" },
      stdout: "piped",
    }).spawn();
    this.#reading = this.#read();
  }

  static async start(mode: string, files: number): Promise<OutOfFiles> {
    const process = new OutOfFiles(mode, files);
    await until(() => process.port > 0, "the child process listens", 20_000);
    return process;
  }

  async #read(): Promise<void> {
    let rest = "";
    for await (const text of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      for (const line of lines) {
        if (line.startsWith("port ")) this.port = Number(line.slice(5));
        else if (line === "exhausted") this.isExhausted = true;
        else this.events.push(line);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#child.status;
    await this.#reading;
  }
}
