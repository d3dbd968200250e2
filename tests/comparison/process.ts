/**
 * A Pinnace in this thread, whose gRPC streams and requests to Kubernetes pass through the test.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { dump } from "js-yaml";
import { FileSourceStore } from "../../lib/sources/ingest/store/source_store.ts";
import type { StreamHandler } from "../../lib/core/net/grpc/one_request.ts";
import type { PushStream } from "../../lib/core/net/grpc/push_stream.ts";
import { PushServer } from "../../lib/core/net/grpc/server.ts";
import type { HttpResponse } from "../../lib/core/net/http/client.ts";
import { HttpPool, type PooledRequest } from "../../lib/core/net/http/pool.ts";
import type { PortWatch } from "../../lib/core/net/listen/port_watch.ts";
import { shortages } from "../../lib/core/net/listen/shortage_watch.ts";
import { FileStore } from "../../lib/core/store/file_store.ts";
import { InProcess } from "../app/cli/in_process.ts";
import { stub } from "../stub.ts";
import type { Json } from "./memory_api.ts";
import type { Time } from "./simulation.ts";
import { ThreadlessWorker } from "../threadless_worker.ts";

/** Answers a request, or has `forward` send it. */
export type Interceptor = (
  request: PooledRequest,
  forward: () => Promise<HttpResponse>,
) => Promise<HttpResponse>;

const ANY_PORT = "127.0.0.1:0";

/** Rare polls save CPU time, and the file never changes. */
const BASE_CONFIG = { services: [], listen: [ANY_PORT], admin: ANY_PORT, watch: { poll: "10m" } };

/** The gRPC methods of the process that is starting. */
const starting = new AsyncLocalStorage<Map<string, () => StreamHandler>>();

/** By `authorization` header. */
const interceptors = new Map<string, Interceptor>();

/** Needed for as long as any {@link Process} runs. */
export function prepareThread(): Disposable {
  const { addHandler } = PushServer.prototype;
  const { open } = HttpPool.prototype;
  const stubs = new DisposableStack();
  stubs.use(stub(PushServer.prototype, "addHandler", function (this: PushServer, path, handler) {
    starting.getStore()?.set(path, handler);
    addHandler.call(this, path, handler);
  }));
  stubs.use(stub(HttpPool.prototype, "open", function (this: HttpPool, request) {
    const forward = () => open.call(this, request);
    return interceptors.get(request.headers?.authorization ?? "")?.(request, forward) ?? forward();
  }));
  stubs.use(stub(globalThis, "Worker", ThreadlessWorker as unknown as typeof Worker));
  // A port's watch would dial it every few simulated seconds, and time out on the simulated clock.
  stubs.use(stub(shortages, "add", (watch) => void (watch as PortWatch)[Symbol.asyncDispose]()));
  // No disk fails here, and probing it every few simulated seconds takes much of a case's time.
  for (const { prototype } of [FileStore, FileSourceStore]) {
    stubs.use(stub(prototype, "check", () => Promise.resolve(true)));
  }
  return stubs;
}

/** Intercepts the requests that carry a bearer token, until the result is disposed. */
export function interceptRequests(token: string, interceptor: Interceptor): Disposable {
  interceptors.set(`Bearer ${token}`, interceptor);
  return { [Symbol.dispose]: () => void interceptors.delete(`Bearer ${token}`) };
}

/** Runs a command to its end. */
export async function runCommand(time: Time, args: readonly string[]): Promise<InProcess> {
  const command = new InProcess(args);
  await time.until(`pinnace ${args[0]} has ended`, async () => {
    if (/^waiting /m.test(command.stdout)) await time.sleep(100);
    return command.ended !== undefined;
  });
  return command;
}

export class Process implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync({ prefix: "pinnace-comparison-" });
  readonly #time: Time;
  readonly #methods = new Map<string, () => StreamHandler>();
  readonly #config: Json;
  #edits = 0;
  #running: InProcess | undefined;
  #admin: string | undefined;

  /** `config.receive` needs no address. */
  constructor(time: Time, config: Json) {
    this.#time = time;
    this.#config = config;
    this.configure();
  }

  /** Replaces the file and has it reloaded. `keys` are added to `receive`, and `top` beside it. */
  configure(keys: object = {}, manifests: readonly object[] = [], top: object = {}): void {
    const { receive } = this.#config;
    const settings = {
      ...BASE_CONFIG,
      ...this.#config,
      ...top,
      ...(receive && { receive: { address: ANY_PORT, ...receive, ...keys } }),
    };
    const text = [settings, ...manifests].map((one) => dump(one, { noRefs: true })).join("---\n");
    const next = `${this.folder}/.next`;
    Deno.writeTextFileSync(next, text);
    // Pinnace would wait for a fresh file, in case it is still being written.
    Deno.utimeSync(next, 0, this.#edits++);
    Deno.renameSync(next, `${this.folder}/pinnace.yaml`);
    this.#running?.signal("SIGHUP");
  }

  /** The log since the last start. */
  get log(): string {
    return this.#running?.stderr ?? "";
  }

  /** The flags with which a command finds this process. */
  get adminFlags(): string[] {
    return ["--admin", this.#admin!, "--store", `${this.folder}/store`];
  }

  async start(): Promise<void> {
    const args = ["--config", `${this.folder}/pinnace.yaml`, "--store", `${this.folder}/store`];
    const running = this.#running = starting.run(this.#methods, () => new InProcess(args));
    await this.#time.until("the receiver has started", () => {
      if (running.ended) throw new Error(`the receiver has ended:\n${running.stderr}`);
      this.#admin = /url=http:\/\/([\d.:]+)\//.exec(running.stderr)?.[1];
      return this.#admin !== undefined;
    });
    await this.#time.until("the receiver is ready", async () => (await this.#call("/readyz")).ok);
  }

  async stop(): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    this.#running = undefined;
    running.signal("SIGTERM");
    await this.#time.until("the receiver has stopped", () => running.ended !== undefined);
  }

  /** Hands a stream to the method of that path, as the gRPC server would. */
  accept(stream: PushStream): void {
    this.#methods.get(stream.path)!().opened(stream);
  }

  /** Returns the body of a successful response of the admin API. */
  async admin(method: "GET" | "POST", path: string): Promise<string> {
    const token = Deno.readTextFileSync(`${this.folder}/store/admin.token`).trim();
    const headers = { authorization: `Bearer ${token}` };
    const { ok, text } = await this.#call(path, { method, headers });
    if (!ok) throw new Error(`${method} ${path}: ${text}`);
    return text;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    Deno.removeSync(this.folder, { recursive: true });
  }

  async #call(path: string, init?: RequestInit): Promise<{ ok: boolean; text: string }> {
    const answer = fetch(`http://${this.#admin}${path}`, init)
      .then(async (response) => ({ ok: response.ok, text: await response.text() }));
    return await this.#time.finish(`${path} is answered`, answer);
  }
}
