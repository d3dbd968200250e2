/**
 * `pinnace healthcheck`: probes `/healthz` or `/readyz`. Like a kubelet probe, it connects directly
 * and does not verify a certificate: it sends no credentials, and needs no files.
 */
import http from "node:http";
import net from "node:net";
import tls from "node:tls";
import { reachableAddress } from "../../admin/address.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { type HostPort, parseHostPort } from "../../../core/config/settings/address.ts";
import { fallbackAddress, parseAdminAddress } from "../admin/address.ts";
import { AdminError } from "../admin/error.ts";
import { EXIT } from "../exit.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { errorText, print } from "../output/terminal.ts";

export interface HealthcheckOptions {
  readonly admin?: string;
  readonly ready?: boolean;
}

/** For the whole check, in milliseconds. */
const TIMEOUT = 3000;

/** Longest response body that is read, in UTF-16 code units. */
const MAX_BODY = 1000;

/** Prints `ok` or the reason for the failure, and returns the exit code. */
export async function healthcheck({ admin, ready }: HealthcheckOptions): Promise<number> {
  try {
    const written = admin === undefined ? fallbackAddress() : { admin, origin: "--admin" } as const;
    const { address, secure } = parseAdminAddress(written);
    const hint = written.origin === "default" ? "; for another address, set PINNACE_ADMIN" : "";
    const target = parseHostPort(reachableAddress(address))!;
    const path = ready ? "/readyz" : "/healthz";
    const signal = AbortSignal.timeout(TIMEOUT);
    const { status, text } = await probe(target, path, secure, signal).catch((cause) => {
      const reason = signal.aborted ? `no answer within ${TIMEOUT / 1000} s` : describe(cause);
      throw new AdminError(`cannot reach Pinnace at ${address}: ${reason}${hint}`, { cause });
    });
    if (status !== 200) {
      const reason = status === 503 ? escapeControls(text.trim()) : `HTTP ${status}${hint}`;
      throw new AdminError(`${address} is not ${ready ? "ready" : "healthy"}: ${reason}`);
    }
    await print("ok\n", Deno.stdout);
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    await print(errorText(error), Deno.stderr);
    return EXIT.failure;
  }
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** Without a scheme, tries TLS if the port accepts the connection but does not answer in HTTP. */
async function probe(
  target: HostPort,
  path: string,
  secure: boolean | undefined,
  signal: AbortSignal,
): Promise<Answer> {
  try {
    return await get(target, path, secure ?? false, signal);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (secure !== undefined || !/^(?:HPE_|ECONNRESET|EPIPE)/.test(code)) throw error;
    return await get(target, path, true, signal).catch(() => Promise.reject(error));
  }
}

function get(
  { host, port }: HostPort,
  path: string,
  secure: boolean,
  signal: AbortSignal,
): Promise<Answer> {
  const createConnection = () =>
    secure
      ? tls.connect({ host, port, rejectUnauthorized: false, ALPNProtocols: ["http/1.1"] })
      : net.connect({ host, port });
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const request = http.get({ host, port, path, createConnection }, (response) => {
    let text = "";
    const finish = () => resolve({ status: response.statusCode!, text: text.slice(0, MAX_BODY) });
    response.setEncoding("utf8").on("error", reject).on("end", finish).on("data", (piece) => {
      if ((text += piece).length > MAX_BODY) finish();
    });
  }).on("error", reject);
  signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  return promise.finally(() => request.destroy());
}

function describe(error: unknown): string {
  // A name with several addresses fails with an AggregateError that has no message.
  const cause = error instanceof AggregateError ? error.errors[0] : error;
  if (cause.code?.startsWith("HPE_")) return "the response is not HTTP";
  return cause.code === "ECONNREFUSED" ? "connection refused" : escapeControls(errorMessage(cause));
}
