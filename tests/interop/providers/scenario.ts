/**
 * A scenario edits a site's files while callers are running, and checks what they get. Those of a
 * phase share one mesh and run at the same time, so each has its own file, names and addresses.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import type { Authority } from "../../core/net/tls/certificates.ts";
import { until } from "../lib/wait.ts";
import type { Caller, RequestOptions } from "./caller.ts";
import type { Mesh } from "./mesh.ts";
import { Provider, type ProviderOptions } from "./provider.ts";
import { SteadyCalls } from "./steady_calls.ts";

export interface Scenario {
  /** Other people's Istio objects, which are older than all of the site's. */
  readonly existing?: readonly object[];
  run(mesh: Mesh, fixtures: Fixtures): Promise<void>;
}

/** By title. */
export type Scenarios = Readonly<Record<string, Scenario>>;

export interface Authorities {
  /** The system's only CA. */
  readonly trusted: Authority;
  readonly untrusted: Authority;
}

export type VendorOptions = ProviderOptions & {
  /** Gives it a certificate of a CA that the system does not know. */
  readonly isUntrusted?: boolean;
};

/** The servers and callers of one scenario. */
export class Fixtures implements AsyncDisposable {
  readonly #caller: Caller;
  readonly #authorities: Authorities;
  readonly #providers: Provider[] = [];
  readonly #stack = new AsyncDisposableStack();

  constructor(caller: Caller, authorities: Authorities) {
    this.#caller = caller;
    this.#authorities = authorities;
  }

  async provider(options: VendorOptions): Promise<Provider> {
    const { trusted, untrusted } = this.#authorities;
    const provider = await Provider.start(options.isUntrusted ? untrusted : trusted, options);
    this.#providers.push(provider);
    return this.#stack.use(provider);
  }

  providers(all: readonly VendorOptions[]): Promise<Provider[]> {
    return Promise.all(all.map((options) => this.provider(options)));
  }

  /** Starts an application that calls `http://HOST/`. */
  calls(host: string, options?: RequestOptions): SteadyCalls {
    return this.#stack.use(new SteadyCalls(() => this.#caller.get(host, "/", options)));
  }

  /** A scenario that expects plaintext resets the provider's count once that has ended. */
  assertNoPlaintext(): void {
    for (const { address, plaintext } of this.#providers) {
      assertEquals(plaintext, 0, `${address} got requests in plaintext`);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

export const SNI = "api.vendor.example";

/** The keys with which a service calls a {@link vendor}. */
export const HTTPS_API = { ports: ["80:443/HTTP"], tls: { sni: SNI } };

/** With an even share, an endpoint misses them all once in a billion runs. */
const SAMPLES = 30;

export function at(lastByte: number): string {
  return `192.0.2.${lastByte}`;
}

export function vendor(lastByte: number, more: Partial<VendorOptions> = {}): VendorOptions {
  return { address: at(lastByte), sites: [SNI], ...more };
}

/** Returns a backend without TLS. */
export function backend(lastByte: number, more: Partial<VendorOptions> = {}): VendorOptions {
  return { address: at(lastByte), port: 8080, sites: [], ...more };
}

export function versioned(lastByte: number, version: string, more: object = {}): object {
  return { address: at(lastByte), labels: { version }, ...more };
}

/** Repeats assertions until they pass, because an edit takes time to reach the proxy. */
export async function eventually(what: string, check: () => Promise<unknown>): Promise<void> {
  await until(what, () => check().then(() => true), { every: 500 });
}

/** Returns the distinct results of many calls. */
export async function sample(call: () => Promise<string>): Promise<string[]> {
  const results = new Set<string>();
  for (let count = 0; count < SAMPLES; count++) results.add(await call());
  return [...results].sort();
}

export function responders(
  caller: Caller,
  host: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<string[]> {
  return sample(async () => (await caller.get(host, "/", { headers })).from);
}

/** Waits until exactly the providers at these addresses answer for a host. */
export function answeredBy(caller: Caller, host: string, ...addresses: string[]): Promise<void> {
  return eventually(`${addresses} answer for ${host}`, async () => {
    assertEquals(await responders(caller, host), addresses);
  });
}
