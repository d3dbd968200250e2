/**
 * A Pinnace instance and two Dubbo providers that it serves to consumers.
 *
 * @module
 */
import type { Status } from "../../../lib/app/admin/status_schema.ts";
import { Dubbo, type DubboPeer, METADATA_PORT, registryOf, startProvider } from "./dubbo.ts";
import { LocalAddresses } from "./local_addresses.ts";
import { Pinnace, type ServiceConfig } from "./pinnace.ts";

/** The application name of both providers. */
export const PROVIDER = "hello-provider";

/** The port of both providers. */
export const TRI_PORT = 50051;

/** An endpoint in configuration syntax. */
export type EndpointConfig = string | Readonly<Record<string, unknown>>;

/** Two providers, each of which responds with its own address. */
export class DubboSite implements AsyncDisposable {
  readonly peer: DubboPeer;
  readonly pinnace: Pinnace;
  readonly #addresses: LocalAddresses;
  readonly #providers: readonly Dubbo[];
  #service: readonly ServiceConfig[];
  #others: readonly ServiceConfig[] = [];

  private constructor(
    peer: DubboPeer,
    pinnace: Pinnace,
    addresses: LocalAddresses,
    providers: readonly Dubbo[],
    service: readonly ServiceConfig[],
  ) {
    this.peer = peer;
    this.pinnace = pinnace;
    this.#addresses = addresses;
    this.#providers = providers;
    this.#service = service;
  }

  /** Starts Pinnace and the providers. */
  static async start(peer: DubboPeer): Promise<DubboSite> {
    await using started = new AsyncDisposableStack();
    const addresses = started.use(await LocalAddresses.take(2));
    const service = [providerService(addresses.all)];
    const pinnace = started.use(await Pinnace.start(quick(service)));
    const providers = await Promise.all(addresses.all.map(async (host) => {
      return started.use(
        await startProvider({
          ...{ peer, name: host, application: PROVIDER, host, port: TRI_PORT },
          ...{ metadata: METADATA_PORT, registry: registryOf(pinnace.address) },
        }),
      );
    }));
    started.move();
    return new DubboSite(peer, pinnace, addresses, providers, service);
  }

  /** The providers' addresses. */
  get addresses(): readonly [string, string] {
    return this.#addresses.all as [string, string];
  }

  /** Restarts Pinnace with its first configuration and an empty store. */
  async reset(): Promise<void> {
    await this.pinnace.kill();
    await Deno.remove(`${this.pinnace.folder}/store`, { recursive: true });
    this.#others = [];
    await this.endpoints(...this.addresses);
    await this.pinnace.run();
  }

  /** Sets the endpoints of the service. */
  async endpoints(...endpoints: readonly EndpointConfig[]): Promise<void> {
    this.#service = [providerService(endpoints)];
    await this.#write();
  }

  /** Removes the service. */
  async without(): Promise<void> {
    this.#service = [];
    await this.#write();
  }

  /** Sets the other services in the configuration. */
  async beside(...services: readonly ServiceConfig[]): Promise<void> {
    this.#others = services;
    await this.#write();
  }

  /** Returns the messages of Pinnace's findings for a rule. */
  async findings(rule: string): Promise<readonly string[]> {
    const { findings } = await this.pinnace.status() as Pick<Status, "findings">;
    return findings.filter((one) => one.rule === rule).map(({ message }) => message);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const provider of this.#providers) await provider[Symbol.asyncDispose]();
    await this.pinnace[Symbol.asyncDispose]();
    await this.#addresses[Symbol.asyncDispose]();
  }

  async #write(): Promise<void> {
    await this.pinnace.write(quick([...this.#service, ...this.#others]));
  }
}

function providerService(endpoints: readonly EndpointConfig[]): ServiceConfig {
  return { name: PROVIDER, ports: [`${TRI_PORT}/GRPC`], endpoints };
}

/** Shortens the debounce, because tests wait for each change before making the next. */
function quick(services: readonly ServiceConfig[]) {
  return { services, push: { quiet: "10ms", guard: 1 }, watch: { poll: "1s" } };
}
