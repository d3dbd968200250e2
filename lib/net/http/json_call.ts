/**
 * One bounded call over HTTP. The path and the query of a URL may be a secret, as those of chat webhooks
 * are: no error repeats more than its origin.
 *
 * @module
 */
import {
  describeStatus,
  type HttpRequest,
  type HttpResponse,
  readJson,
  sendRequest,
} from "./client.ts";
import type { HttpRoute } from "./route.ts";
import { readToken, TokenFileError } from "../../base/token_file.ts";

/** Whom to call, with variables expanded. */
export interface HttpTarget extends HttpRoute {
  /** Absolute. */
  readonly tokenFile?: string;
}

/** A call gave nothing. It has no `cause`, which would hold the whole URL. */
export class HttpCallError extends Error {
  override readonly name = "HttpCallError";

  /** `status`: of the answer, where there was one. */
  constructor(message: string, readonly status?: number) {
    super(message);
  }
}

/** How long a call may take. Milliseconds. */
const DEADLINE = 10_000;

/** Sends JSON, and reads no answer but its status. Rejects with an {@link HttpCallError}. */
export function postJson(target: HttpTarget, value: unknown, signal: AbortSignal): Promise<void> {
  return call(target, { method: "POST", json: JSON.stringify(value), signal }, () => {});
}

/** Asks for JSON. Rejects with an {@link HttpCallError}. */
export function getJson(target: HttpTarget, signal: AbortSignal): Promise<unknown> {
  return call(target, { method: "GET", signal }, readJson);
}

async function call<T>(
  target: HttpTarget,
  request: HttpRequest,
  read: (response: HttpResponse) => T | Promise<T>,
): Promise<T> {
  const { url, tokenFile } = target;
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(DEADLINE)]);
  try {
    const token = tokenFile === undefined ? {} : { token: await readToken(tokenFile) };
    using response = await sendRequest(target, { ...request, ...token, signal });
    if (response.ok) return await read(response);
    throw new HttpCallError(describeStatus(url.origin, target, response), response.status);
  } catch (error) {
    if (error instanceof HttpCallError) throw error;
    if (error instanceof TokenFileError) throw new HttpCallError(error.message);
    throw new HttpCallError(`${url.origin}: ${whyNot(error)}`);
  }
}

function whyNot(error: unknown): string {
  if (!(error instanceof Error)) return "it cannot be called";
  if (error.name === "TimeoutError") return `no answer within ${DEADLINE / 1000} s`;
  return error.message;
}
