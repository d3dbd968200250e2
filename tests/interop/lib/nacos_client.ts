/**
 * A minimal Nacos client that registers instances and subscribes to services. It shares no Nacos
 * code with the source under test, and does not reconnect.
 *
 * @module
 */
import * as grpc from "@grpc/grpc-js";
import { filteredCredentials } from "../../../lib/core/net/dial/credentials.ts";
import { type Envelope, pack, unpack } from "../../sources/registries/nacos/envelope.ts";
import type { Nacos } from "./nacos.ts";
import { until } from "./wait.ts";

export interface NacosInstance {
  readonly ip: string;
  readonly port: number;
  readonly weight?: number;
  readonly healthy?: boolean;
  readonly enabled?: boolean;
  readonly clusterName?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

type Body = Envelope["body"];

/** One connection. Nacos drops its instances when it closes. */
export class NacosClient implements Disposable {
  readonly #nacos: Nacos;
  readonly #place: { readonly namespace: string; readonly groupName: string };
  readonly #client: grpc.Client;
  readonly #stream: grpc.ClientDuplexStream<Envelope, Envelope>;
  readonly #subscribers = new Map<string, (instances: readonly NacosInstance[]) => void>();
  readonly #keepalive = setInterval(() => this.#call("HealthCheckRequest").catch(() => {}), 5000);

  private constructor(nacos: Nacos, namespace: string, groupName: string) {
    this.#nacos = nacos;
    this.#place = { namespace, groupName };
    const credentials = filteredCredentials({ now: () => performance.now() });
    this.#client = new grpc.Client(nacos.grpcAddress, credentials, {
      "grpc.use_local_subchannel_pool": 1,
      "grpc.enable_http_proxy": 0,
    });
    const path = "/BiRequestStream/requestBiStream";
    this.#stream = this.#client.makeBidiStreamRequest(path, pack, unpack);
    this.#stream.on("error", () => {}).on("data", (request) => this.#answer(request));
    const labels = { source: "sdk", module: "naming" };
    this.#stream.write({ type: "ConnectionSetupRequest", body: { clientVersion: "test", labels } });
  }

  static async connect(
    nacos: Nacos,
    { namespace = "public", group = "DEFAULT_GROUP" } = {},
  ): Promise<NacosClient> {
    const client = new NacosClient(nacos, namespace, group);
    try {
      await until("Nacos accepts the connection", () => client.#call("HealthCheckRequest"));
      return client;
    } catch (error) {
      client[Symbol.dispose]();
      throw error;
    }
  }

  /** Replaces all of this connection's instances of the service with one. */
  async register(serviceName: string, instance: NacosInstance): Promise<void> {
    await this.#naming("InstanceRequest", { serviceName, type: "registerInstance", instance });
  }

  /** Replaces all of this connection's instances of the service. */
  async registerAll(serviceName: string, instances: readonly NacosInstance[]): Promise<void> {
    const type = "batchRegisterInstance";
    await this.#naming("BatchInstanceRequest", { serviceName, type, instances });
  }

  /** Removes all of this connection's instances of the service. */
  async deregister(serviceName: string): Promise<void> {
    const instance = { ip: "127.0.0.1", port: 1 }; // Nacos requires one, but goes by the connection
    await this.#naming("InstanceRequest", { serviceName, type: "deregisterInstance", instance });
  }

  /** Calls `onPush` with each pushed list, and resolves to the current one. */
  async subscribe(
    serviceName: string,
    onPush: (instances: readonly NacosInstance[]) => void,
  ): Promise<readonly NacosInstance[]> {
    this.#subscribers.set(serviceName, onPush);
    const request = { serviceName, subscribe: true, clusters: "" };
    return (await this.#naming("SubscribeServiceRequest", request)).serviceInfo.hosts;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#keepalive);
    this.#stream.cancel();
    this.#client.close();
  }

  #answer({ type, body: { requestId, serviceInfo } }: Envelope): void {
    if (serviceInfo !== undefined) this.#subscribers.get(serviceInfo.name)?.(serviceInfo.hosts);
    const body = { resultCode: 200, requestId };
    this.#stream.write({ type: type.replace(/Request$/, "Response"), body });
  }

  async #naming(type: string, body: Body): Promise<Body> {
    const accessToken = await this.#nacos.token();
    return await this.#call(type, { ...this.#place, ...body }, { accessToken });
  }

  #call(type: string, body: Body = {}, headers: Record<string, string> = {}): Promise<Body> {
    return new Promise((resolve, reject) => {
      const settle = (error: Error | null, answer?: Envelope) => {
        if (answer?.body.resultCode === 200) resolve(answer.body);
        else reject(error ?? new Error(`${type}: ${JSON.stringify(answer?.body)}`));
      };
      const [request, options] = [{ type, body, headers }, { deadline: Date.now() + 60_000 }];
      this.#client.makeUnaryRequest("/Request/request", pack, unpack, request, options, settle);
    });
  }
}
