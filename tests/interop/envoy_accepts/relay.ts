/**
 * Relays delta xDS between one Envoy and istiod, and records what Envoy rejects. A NACK gives only
 * the first error, so a rejected response is sent again in halves, down to single resources.
 */
import { Buffer } from "node:buffer";
import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import {
  type DeltaDiscoveryRequest,
  deltaDiscoveryRequestCodec,
  type DeltaDiscoveryResponse,
  deltaDiscoveryResponseCodec,
} from "../../../lib/base/wire/messages.ts";

const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";
const UNLIMITED = { "grpc.max_receive_message_length": -1 };

export interface Rejection {
  readonly reason: string;
  /** The bytes of the resource as text. Empty for a response with several resources. */
  readonly content: string;
}

const unchanged = (bytes: Buffer) => bytes;

export class Relay implements Disposable {
  readonly rejections: Rejection[] = [];
  /** The names of the resources that Envoy has acknowledged. */
  readonly accepted = new Set<string>();
  /** Why the stream to istiod has ended. */
  error: Error | undefined;
  readonly #server = new grpc.Server(UNLIMITED);
  readonly #opened = Promise.withResolvers<void>();
  readonly #client: grpc.Client;
  readonly #unanswered = new Map<string, DeltaDiscoveryResponse>();

  constructor(istiod: string) {
    this.#client = new grpc.Client(istiod, grpc.credentials.createInsecure(), UNLIMITED);
    this.#server.register(METHOD, this.#serve.bind(this), unchanged, unchanged, "bidi");
  }

  /** Returns the `host:port` for Envoy. */
  async listen(): Promise<string> {
    const bind = promisify(this.#server.bindAsync.bind(this.#server));
    return `127.0.0.1:${await bind("127.0.0.1:0", grpc.ServerCredentials.createInsecure())}`;
  }

  /** Lets responses through. Until then, Envoy cannot crash on them. */
  open(): void {
    this.#opened.resolve();
  }

  /** The types of the responses that Envoy has not answered yet. */
  get unanswered(): string[] {
    return [...this.#unanswered.values()].map(({ typeUrl }) => typeUrl);
  }

  #serve(envoy: grpc.ServerDuplexStream<Buffer, Buffer>): void {
    const istiod = this.#client.makeBidiStreamRequest(METHOD, unchanged, unchanged);
    const send = (bytes: Buffer) => {
      const response = deltaDiscoveryResponseCodec.decode(bytes);
      this.#unanswered.set(response.nonce, response);
      envoy.write(bytes);
    };
    void this.#opened.promise.then(() => istiod.on("data", send));
    istiod.on("error", (error: grpc.ServiceError) => {
      if (error.code !== grpc.status.CANCELLED) this.error = error;
    });
    envoy.on("cancelled", () => istiod.cancel());
    envoy.on("data", (bytes: Buffer) => {
      const request = deltaDiscoveryRequestCodec.decode(bytes);
      const { typeUrl, responseNonce, resourceNamesSubscribe } = request;
      // istiod needs no answers, and does not know the nonces of the halves.
      if (responseNonce === "") istiod.write(bytes);
      else if (resourceNamesSubscribe.length > 0) {
        const subscription = deltaDiscoveryRequestCodec.encode({ typeUrl, resourceNamesSubscribe });
        istiod.write(Buffer.from(subscription));
      }
      for (const [at, resources] of this.#record(request).entries()) {
        const half = { typeUrl, nonce: `${responseNonce}/${at}`, resources };
        send(Buffer.from(deltaDiscoveryResponseCodec.encode(half)));
      }
    });
  }

  /** Records an answer, and returns the halves to send again. */
  #record(
    { responseNonce, errorDetail }: DeltaDiscoveryRequest,
  ): DeltaDiscoveryResponse["resources"][] {
    const { resources = [] } = this.#unanswered.get(responseNonce) ?? {};
    this.#unanswered.delete(responseNonce);
    if (errorDetail === undefined) {
      for (const { name } of resources) this.accepted.add(name);
      return [];
    }
    const reason = errorDetail.message;
    if (resources.length <= 1) {
      const content = new TextDecoder().decode(resources[0]?.resource?.value);
      this.rejections.push({ reason, content });
      return [];
    }
    // Resources may be wrong only together, so the whole response counts too.
    if (!/\/[01]$/.test(responseNonce)) this.rejections.push({ reason, content: "" });
    const middle = Math.ceil(resources.length / 2);
    return [resources.slice(0, middle), resources.slice(middle)];
  }

  [Symbol.dispose](): void {
    this.#server.forceShutdown();
    this.#client.close();
  }
}
