/**
 * The HTTP upstreams of one service, on separate addresses and a shared port.
 *
 * @module
 */
import { freePort } from "./ports.ts";
import { HttpUpstream, type Papers } from "./upstreams.ts";

export interface FleetOptions {
  /** The upstreams listen on 127.0.`net`.1, 127.0.`net`.2 and so on. Defaults to 1. */
  readonly net?: number;
  /** If absent, the upstreams use plaintext. */
  readonly tls?: Papers;
}

/** A group of upstreams that can be stopped and restarted individually. */
export class Fleet implements AsyncDisposable {
  /** The shared port. */
  readonly port = freePort();
  readonly #addresses: ReadonlyMap<string, string>;
  readonly #tls: Papers | undefined;
  readonly #up = new Map<string, HttpUpstream>();

  /** Starts one upstream per name. */
  constructor(names: readonly string[], { net = 1, tls }: FleetOptions = {}) {
    this.#addresses = new Map(names.map((name, index) => [name, `127.0.${net}.${index + 1}`]));
    this.#tls = tls;
    for (const name of names) this.start(name);
  }

  /** Returns the IP address of an upstream, even if it is stopped. */
  address(name: string): string {
    const address = this.#addresses.get(name);
    if (address === undefined) throw new Error(`unknown upstream ${name}`);
    return address;
  }

  /** Returns the `address:port` of an upstream. */
  at(name: string): string {
    return `${this.address(name)}:${this.port}`;
  }

  /** Returns a running upstream. */
  get(name: string): HttpUpstream {
    const upstream = this.#up.get(name);
    if (upstream === undefined) throw new Error(`upstream ${name} is not running`);
    return upstream;
  }

  /** Starts an upstream unless it is running. */
  start(name: string): void {
    if (this.#up.has(name)) return;
    const options = { name, hostname: this.address(name), port: this.port };
    this.#up.set(name, new HttpUpstream(options, this.#tls));
  }

  /** Stops an upstream after its in-flight requests complete. */
  async end(name: string): Promise<void> {
    const upstream = this.#up.get(name);
    this.#up.delete(name);
    await upstream?.end();
  }

  /** Stops an upstream and aborts its in-flight requests. */
  async kill(name: string): Promise<void> {
    const upstream = this.#up.get(name);
    this.#up.delete(name);
    await upstream?.[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#up.keys()].map((name) => this.kill(name)));
  }
}
