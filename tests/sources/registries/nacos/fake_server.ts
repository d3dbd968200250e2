/**
 * An in-process Nacos. Its differences between versions follow Alibaba's source at 2.0.3, 2.5.1
 * and 3.0.
 *
 * @module
 */
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { listen, type Listener } from "../../../../lib/core/net/listen/listener.ts";
import type { TlsServer } from "../../../../lib/core/net/tls/tls_server.ts";
import { now } from "../../../core/net/sockets.ts";
import { type Envelope, pack, unpack } from "./envelope.ts";
import { FakeHttp, type FakeHttpOptions } from "./fake_http.ts";

type Body = Envelope["body"];

export interface FakeOptions extends FakeHttpOptions {
  /** Secures the gRPC port. */
  readonly security?: TlsServer;
}

export interface FakeService {
  readonly namespace: string;
  readonly groupName: string;
  readonly name: string;
  readonly hosts: readonly Body[];
  /** The protect threshold. Absent until a service is edited. */
  readonly threshold?: number;
}

interface Client {
  readonly stream: PushStream;
  readonly subscribed: Set<string>;
  writing: Promise<void>;
  /** The set-up is asynchronous, so the first request after it finds no connection. */
  isRegistered: boolean;
}

/** Returns the body of an error answer. A refused list also has `count: 0`. */
export function refusal(errorCode: number, message: string): Body {
  return { resultCode: 500, errorCode, message, count: 0, serviceNames: [] };
}

export class FakeNacos implements AsyncDisposable {
  readonly services = new Map<string, FakeService>();
  readonly http: FakeHttp;
  /** The unary requests, and the messages on the streams, in order. */
  readonly received: Envelope[] = [];
  /** May replace the answer to a request. `usual` computes the normal one. */
  intercept: (request: Envelope, usual: () => Body) => Body | undefined | Promise<Body> = () =>
    undefined;
  /** The server's clock, which advances with each message. */
  time = 1_000_000;
  grpcPort = 0;
  readonly #options: FakeOptions;
  /** By the client's TCP port. */
  readonly #clients = new Map<number, Client>();
  #grpc: { readonly server: PushServer; readonly listener: Listener } | undefined;

  private constructor(options: FakeOptions) {
    this.#options = options;
    this.http = new FakeHttp(options, () => [...this.services.values()]);
  }

  static async start(options: FakeOptions = {}): Promise<FakeNacos> {
    const nacos = new FakeNacos(options);
    if (options.port !== undefined) nacos.grpcPort = options.port + 1000;
    await nacos.openGrpc();
    return nacos;
  }

  /** The entry in `include`. */
  get entry(): { readonly nacos: string; readonly grpcPort: number } {
    return { nacos: `127.0.0.1:${this.http.port}`, grpcPort: this.grpcPort };
  }

  get connections(): number {
    return this.#clients.size;
  }

  /** The names that any client is subscribed to, sorted. */
  get subscribed(): string[] {
    const keys = this.#clients.values().flatMap(({ subscribed }) => subscribed);
    return [...keys].map((key) => key.split("@@")[2]!).sort();
  }

  count(type: string): number {
    return this.received.filter((one) => one.type === type).length;
  }

  /** Sets a service's instances and pushes them. A string is the IP of one on port 8080. */
  set(name: string, instances: readonly (string | Body)[], more: Partial<FakeService> = {}): void {
    const defaults = { port: 8080, weight: 1, healthy: true, enabled: true, metadata: {} };
    const hosts = instances.map((one) => ({
      ...defaults,
      clusterName: "DEFAULT",
      ...typeof one === "string" ? { ip: one } : one,
    }));
    const service = { namespace: "public", groupName: "DEFAULT_GROUP", name, hosts, ...more };
    this.services.set(keyOf(service), service);
    for (const client of this.#clients.values()) {
      if (client.subscribed.has(keyOf(service))) this.#notify(client, service);
    }
  }

  /** Removes a service of the default group without a push, as the cleaner of empty ones does. */
  unlist(name: string): void {
    this.services.delete(keyOf({ namespace: "public", groupName: "DEFAULT_GROUP", name }));
  }

  /** Sends a request, or any bytes, on every stream. */
  send(message: Envelope | Uint8Array): void {
    for (const client of this.#clients.values()) write(client, message);
  }

  /** Opens the gRPC port, with the number that it had before. */
  async openGrpc(): Promise<void> {
    const server = new PushServer({ now, bounds: { requests: 100_000, resets: 100_000 } });
    server.addStream("/BiRequestStream/requestBiStream", (stream) => this.#openStream(stream));
    server.addCall("/Request/request", async (stream, bytes) => {
      const request = unpack(bytes);
      this.received.push(request);
      const usual = () => ({ resultCode: 200, ...this.#answer(request, stream.peer.port) });
      const body = await this.intercept(request, usual) ?? usual();
      const answer = pack({ type: request.type.replace(/Request$/, "Response"), body });
      await stream.write({ pieces: [answer], length: answer.length }).catch(() => {});
      stream.end();
    });
    const { security } = this.#options;
    const options = { now, ...(security && { secure: security.secure }) };
    const listener = await listen({ host: "127.0.0.1", port: this.grpcPort }, server, options);
    this.grpcPort = listener.address.port;
    this.#grpc = { server, listener };
  }

  async closeGrpc(): Promise<void> {
    await this.#grpc?.listener[Symbol.asyncDispose]();
    await this.#grpc?.server[Symbol.asyncDispose]();
    this.#grpc = undefined;
  }

  /** Drops every client and forgets every service, as a restart does. The ports stay reserved. */
  restart(): void {
    this.services.clear();
    for (const { stream } of this.#clients.values()) stream.cut("restart");
    this.#clients.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.closeGrpc();
    await this.http[Symbol.asyncDispose]();
  }

  #openStream(stream: PushStream): void {
    const { port } = stream.peer;
    stream.signal.addEventListener("abort", () => this.#clients.delete(port));
    stream.onRequest((bytes) => {
      const message = unpack(bytes);
      this.received.push(message);
      if (message.type !== "ConnectionSetupRequest") return;
      const subscribed = new Set<string>();
      const client = { stream, subscribed, writing: Promise.resolve(), isRegistered: false };
      this.#clients.set(port, client);
      if (this.#options.version !== "2.0") write(client, { type: "SetupAckRequest", body: {} });
    });
  }

  #answer({ type, body, headers }: Envelope, port: number): Body {
    if (type === "ServerCheckRequest") return { connectionId: `${port}` };
    const client = this.#clients.get(port);
    if (!client?.isRegistered) {
      if (client !== undefined) client.isRegistered = true;
      return refusal(301, "Connection is unregistered.");
    }
    if (type === "HealthCheckRequest") return {};
    if (!this.http.accepts(headers?.accessToken)) {
      return refusal(403, `token invalid: ${headers?.accessToken}`);
    }
    const { namespace, groupName, serviceName: name, pageNo, pageSize } = body;
    if (type === "ServiceListRequest") {
      const names = [...this.services.values()]
        .filter((one) => one.namespace === namespace && one.groupName === groupName)
        .map(({ name }) => name);
      const serviceNames = names.slice((pageNo - 1) * pageSize, pageNo * pageSize);
      return { count: names.length, serviceNames };
    }
    const key = keyOf({ namespace, groupName, name });
    const service = this.services.get(key) ?? { namespace, groupName, name, hosts: [] };
    if (type === "ServiceQueryRequest") {
      return { serviceInfo: this.#select(service, body.healthyOnly) };
    }
    if (type !== "SubscribeServiceRequest") return refusal(302, "RequestHandler Not Found");
    client.subscribed[body.subscribe ? "add" : "delete"](key);
    const isRaw = this.#options.version === "2.0";
    return { serviceInfo: { ...this.#select(service), ...isRaw && rawState(service) } };
  }

  /** A push names no namespace. */
  #notify(client: Client, service: FakeService): void {
    const body = { requestId: `${this.time}`, serviceInfo: this.#select(service) };
    write(client, { type: "NotifySubscriberRequest", body });
  }

  /** Drops disabled instances and applies the protect threshold. */
  #select({ name, groupName, hosts, threshold }: FakeService, healthyOnly = false): Body {
    const enabled = hosts.filter((host) => host.enabled);
    const healthy = enabled.filter((host) => host.healthy);
    const shown = healthyOnly ? healthy : enabled;
    const counted = this.#options.version === "2.0" ? enabled : shown;
    const isProtected = threshold !== undefined && healthy.length / counted.length <= threshold;
    return {
      name,
      groupName,
      lastRefTime: ++this.time,
      reachProtectionThreshold: isProtected,
      hosts: isProtected ? counted.map((host) => ({ ...host, healthy: true })) : shown,
    };
  }
}

function rawState({ hosts }: FakeService): Body {
  return { hosts, reachProtectionThreshold: false };
}

function keyOf({ namespace, groupName, name }: Omit<FakeService, "hosts">): string {
  return [namespace, groupName, name].join("@@");
}

function write(client: Client, message: Envelope | Uint8Array): void {
  const bytes = message instanceof Uint8Array ? message : pack(message);
  client.writing = client.writing
    .then(() => client.stream.write({ pieces: [bytes], length: bytes.length }))
    .catch(() => {}); // the client has left
}
