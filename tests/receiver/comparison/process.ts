/**
 * A Pinnace in this thread, whose gRPC streams and requests to Kubernetes pass through the test.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { dump } from "js-yaml";
import type { StreamHandler } from "../../../lib/net/grpc/one_request.ts";
import type { PushStream } from "../../../lib/net/grpc/push_stream.ts";
import { PushServer } from "../../../lib/net/grpc/server.ts";
import type { HttpResponse } from "../../../lib/net/http/client.ts";
import { HttpPool, type PooledRequest } from "../../../lib/net/http/pool.ts";
import { InProcess } from "../../cli/in_process.ts";
import { stub } from "../../stub.ts";
import type { Json } from "./memory_api.ts";
import type { Time } from "./simulation.ts";
import { ThreadlessWorker } from "./threadless_worker.ts";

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
  await time.until(`pinnace ${args[0]} has ended`, () => command.ended !== undefined);
  return command;
}

export class Process implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync({ prefix: "pinnace-comparison-" });
  readonly #time: Time;
  readonly #methods = new Map<string, () => StreamHandler>();
  #running: InProcess | undefined;
  #admin: string | undefined;

  /** `config.receive` needs no address. */
  constructor(time: Time, config: Json) {
    this.#time = time;
    const receive = { address: ANY_PORT, ...config.receive };
    const text = dump({ ...BASE_CONFIG, ...config, receive });
    Deno.writeTextFileSync(`${this.folder}/pinnace.yaml`, text);
    // Pinnace would wait for a fresh file, in case it is still being written.
    Deno.utimeSync(`${this.folder}/pinnace.yaml`, 0, 0);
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
