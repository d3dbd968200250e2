/**
 * Runs `pinnace ping` for a test, and provides its backends.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { type PingReport, pingSchema } from "../../../../lib/app/daemon/ping/report.ts";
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
