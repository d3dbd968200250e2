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
import { freePorts } from "../../interop/lib/ports.ts";
import { stub } from "../../stub.ts";
import type { Json } from "./memory_api.ts";
import type { Time } from "./simulation.ts";

/** Answers a request, or has `forward` send it. */
export type Interceptor = (
  request: PooledRequest,
  forward: () => Promise<HttpResponse>,
) => Promise<HttpResponse>;

/** Saves the CPU time of polling a file that never changes. */
const QUIET = { watch: { poll: "10m" } };

/** The gRPC methods of the process that is starting. */
const starting = new AsyncLocalStorage<Map<string, () => StreamHandler>>();

/** By `authorization` header. */
const interceptors = new Map<string, Interceptor>();

/** Needed for as long as any {@link Process} runs. */
export function interceptTransports(): Disposable {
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
  readonly #admin: string;
  readonly #methods = new Map<string, () => StreamHandler>();
  #running: InProcess | undefined;

  /** `config.receive` needs no address. */
  constructor(time: Time, config: Json) {
    const [listen, address, admin] = freePorts(3).map((port) => `127.0.0.1:${port}`);
    this.#time = time;
    this.#admin = admin!;
    const receive = { address, ...config.receive };
    const text = dump({ services: [], listen: [listen], admin, ...QUIET, ...config, receive });
    Deno.writeTextFileSync(`${this.folder}/pinnace.yaml`, text);
  }

  async start(): Promise<void> {
    const args = ["--config", `${this.folder}/pinnace.yaml`, "--store", `${this.folder}/store`];
    const running = this.#running = starting.run(this.#methods, () => new InProcess(args));
    await this.#time.until("the receiver has started", () => {
      if (running.ended) throw new Error(`the receiver has ended:\n${running.stderr}`);
      return running.stderr.includes(`http://${this.#admin}/`);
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
