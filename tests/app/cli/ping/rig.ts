/**
 * Runs `pinnace ping` for a test, and provides its backends.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import type { AddressInfo } from "node:net";
import { createSecureContext, createServer } from "node:tls";
import { type PingReport, pingSchema } from "../../../../lib/app/daemon/ping/report.ts";
import type { Pair } from "../../../core/net/tls/certificates.ts";
import type { Running } from "../../daemon/running.ts";
import { pinnace } from "../command.ts";

/** Leaves a starved process enough time. No test waits for it. */
export const PATIENT = ["--timeout", "1m"];

export async function ping(...args: string[]): Promise<PingReport> {
  const { code, stdout, stderr } = await pinnace("ping", ...args, ...PATIENT, "-o", "json");
  const report = pingSchema.strict().parse(JSON.parse(stdout || JSON.stringify(stderr)));
  assertEquals(code, report.ok ? 0 : 1);
  return report;
}

export function flagsOf({ config, store }: Running): string[] {
  return ["--config", config, "--store", store];
}

/** Returns the first step that failed, as one line. */
export function failureOf({ steps }: PingReport): string {
  const { step, detail, remedy } = steps.find(({ status }) => status === "failed") ?? {};
  return step === undefined ? "none" : `${step}: ${detail}; ${remedy}`;
}

/** An HTTP server whose status is the path, or else 200. */
export class WebBackend implements AsyncDisposable {
  /** The host and path of each request. */
  readonly requests: string[] = [];
  readonly #server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    const { host, pathname } = new URL(url);
    this.requests.push(host + pathname);
    return new Response(null, { status: Number(pathname.slice(1)) || 200 });
  });
  readonly port = this.#server.addr.port;

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }
}

export interface SecureBackend extends Disposable {
  readonly port: number;
  /** The server name of each handshake. */
  readonly names: readonly string[];
  /** The first bytes of each connection that has sent any. */
  readonly requests: readonly string[];
}

/** Answers every request with 200. With `clientCa`, it requires a client certificate. */
export async function secureBackend(pair: Pair, clientCa?: string): Promise<SecureBackend> {
  const names: string[] = [];
  const requests: string[] = [];
  const context = { ...pair, ...(clientCa && { ca: clientCa }) };
  const server = createServer({
    ...context,
    requestCert: clientCa !== undefined,
    SNICallback(name, done) {
      names.push(name);
      done(null, createSecureContext(context));
    },
  }, (socket) => {
    socket.on("error", () => {});
    socket.once("data", (data) => {
      requests.push(String(data));
      socket.end("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return { port, names, requests, [Symbol.dispose]: () => void server.close() };
}
