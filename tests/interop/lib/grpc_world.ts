/**
 * The fixture for proxyless gRPC tests: two servers that respond with their names, a Pinnace that
 * serves them as one service, and a client in each language.
 *
 * @module
 */
import { interopTest } from "./binaries.ts";
import { type Calls, GRPC_CLIENTS, GrpcBackends, GrpcClient } from "./grpc_client.ts";
import { Pinnace, type ServiceConfig } from "./pinnace.ts";
import { freePorts } from "./ports.ts";
import { variantsOf } from "../../scale.ts";

/** The host name of the service. */
export const HOST = "orders.shop.example.com";
/** The gRPC target of the service. */
export const TARGET = `xds:///${HOST}:443`;

/** Two gRPC servers, `a` and `b`. */
export class Servers implements AsyncDisposable {
  readonly #ports: Readonly<Record<string, number>>;
  readonly #backends: GrpcBackends;

  private constructor(ports: Readonly<Record<string, number>>, backends: GrpcBackends) {
    this.#ports = ports;
    this.#backends = backends;
  }

  /** Starts the servers on free ports. */
  static async start(): Promise<Servers> {
    const [a, b] = freePorts(2) as [number, number];
    const backends = await GrpcBackends.start({ a: `127.0.0.1:${a}`, b: `127.0.0.1:${b}` });
    return new Servers({ a, b }, backends);
  }

  /** Returns the port of a server. */
  port(name: "a" | "b"): number {
    return this.#ports[name]!;
  }

  /** Returns the endpoint configuration of a server. */
  at(name: "a" | "b", more: Readonly<Record<string, unknown>> = {}): Record<string, unknown> {
    return { address: "127.0.0.1", ports: { "grpc-443": this.#ports[name] }, ...more };
  }

  /** Stops a server abruptly, as if its machine had failed. */
  close(name: "a" | "b"): Promise<void> {
    return this.#backends.close(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#backends[Symbol.asyncDispose]();
  }
}

/** Returns the service with the given endpoints. */
export function orders(endpoints: readonly unknown[], more: ServiceConfig = {}): ServiceConfig {
  return {
    name: "orders",
    namespace: "shop",
    hosts: [HOST],
    ports: ["443/GRPC"],
    endpoints,
    ...more,
  };
}

/**
 * Defines one test per client, or for one client in the short form. Each gets the servers, a Pinnace
 * that serves `service`, and the client.
 */
export function eachClient(
  what: string,
  service: (servers: Servers) => ServiceConfig,
  run: (parts: { servers: Servers; pinnace: Pinnace; client: GrpcClient }) => Promise<void>,
): void {
  for (const name of variantsOf(what, GRPC_CLIENTS)) {
    interopTest(`${name}: ${what}`, [name, "grpc-backend"], async () => {
      await using servers = await Servers.start();
      await using pinnace = await Pinnace.start({ services: [service(servers)] });
      await using client = await GrpcClient.start(name, { server: pinnace.address });
      await run({ servers, pinnace, client });
    });
  }
}

/** Returns the fraction of responses that came from a server. */
export function share({ answers }: Calls, server: string): number {
  const total = Object.values(answers).reduce((sum, count) => sum + count, 0);
  return (answers[server] ?? 0) / total;
}
