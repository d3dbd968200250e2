/**
 * JSON requests over HTTP, with a timeout. Errors name only the URL's origin, because its path and
 * query may be secret, as in chat webhooks.
 */
import {
  describeStatus,
  type HttpRequest,
  type HttpResponse,
  readJson,
  sendRequest,
} from "./client.ts";
import type { HttpRoute } from "./route.ts";
import { readToken, TokenFileError } from "../../../base/util/token_file.ts";

/** The destination of a call, with variables expanded. */
export interface HttpTarget extends HttpRoute {
  /** An absolute path. */
  readonly tokenFile?: string;
}

/** A call failed. The error has no `cause`, which could contain the whole URL. */
export class HttpCallError extends Error {
  override readonly name = "HttpCallError";

  /** `status` is the HTTP status, if there was a response. */
  constructor(message: string, readonly status?: number) {
    super(message);
  }
}

/** The JSON values of a response. istiod lists 100,000 services in about 4 million. */
const MAX_VALUES = 5_000_000;

/** Call timeout in milliseconds. */
const TIMEOUT = 10_000;

/**
 * Posts JSON and ignores the response body. Resolves to the server's time, if it gave one. Rejects
 * with an {@link HttpCallError}.
 */
export function postJson(
  target: HttpTarget,
  value: unknown,
  signal: AbortSignal,
): Promise<number | undefined> {
  return call(target, { method: "POST", json: JSON.stringify(value), signal }, ({ date }) => date);
}

/** Fetches and parses JSON. Rejects with an {@link HttpCallError}. */
export function getJson(target: HttpTarget, signal: AbortSignal): Promise<unknown> {
  return call(target, { method: "GET", signal }, (response) => readJson(response, MAX_VALUES));
}

async function call<T>(
  target: HttpTarget,
  request: HttpRequest,
  read: (response: HttpResponse) => T | Promise<T>,
): Promise<T> {
  const { url, tokenFile } = target;
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(TIMEOUT)]);
  try {
    const token = tokenFile === undefined ? {} : { token: await readToken(tokenFile) };
    using response = await sendRequest(target, { ...request, ...token, signal });
    if (response.ok) return await read(response);
    throw new HttpCallError(describeStatus(url.origin, target, response), response.status);
  } catch (error) {
    if (error instanceof HttpCallError) throw error;
    if (error instanceof TokenFileError) throw new HttpCallError(error.message);
    throw new HttpCallError(`${url.origin}: ${describeError(error)}`);
  }
}

function describeError(error: unknown): string {
  if (!(error instanceof Error)) return "the request failed";
  if (error.name === "TimeoutError") return `no response within ${TIMEOUT / 1000} s`;
  return error.message;
}
