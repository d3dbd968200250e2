/**
 * One bounded call over HTTP. The path and the query of a URL may be a secret, as those of chat webhooks
 * are: no error repeats more than its origin.
 *
 * @module
 */
import { readToken, TokenFileError } from "./token_file.ts";

/** Whom to call, with variables expanded. */
export interface HttpTarget {
  readonly url: URL;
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

/** Largest answer that is read. Bytes. */
const LARGEST = 256 * 1024 * 1024;

/** Sends JSON, and reads no answer but its status. Rejects with an {@link HttpCallError}. */
export function postJson(target: HttpTarget, value: unknown, signal: AbortSignal): Promise<void> {
  const init = { method: "POST", body: JSON.stringify(value), signal };
  return call(target, init, async ({ body }) => await body?.cancel());
}

/** Asks for JSON. Rejects with an {@link HttpCallError}. */
export function getJson(target: HttpTarget, signal: AbortSignal): Promise<unknown> {
  return call(target, { signal }, async ({ body }) => {
    const decoder = new TextDecoder();
    let [text, length] = ["", 0];
    for await (const piece of body ?? []) {
      length += piece.length;
      if (length > LARGEST) throw new RangeError(`its answer is longer than ${LARGEST} bytes`);
      text += decoder.decode(piece, { stream: true });
    }
    return JSON.parse(text);
  });
}

async function call<T>(
  { url, tokenFile }: HttpTarget,
  init: { readonly method?: string; readonly body?: string; readonly signal: AbortSignal },
  read: (response: Response) => Promise<T>,
): Promise<T> {
  const signal = AbortSignal.any([init.signal, AbortSignal.timeout(DEADLINE)]);
  try {
    const headers = {
      ...(init.body !== undefined && { "content-type": "application/json" }),
      ...(tokenFile !== undefined && { authorization: `Bearer ${await readToken(tokenFile)}` }),
    };
    // A redirect would take the token, or the alert, to somebody whom nobody named.
    const response = await fetch(url, { ...init, headers, signal, redirect: "manual" });
    if (response.ok) return await read(response);
    await response.body?.cancel();
    throw new HttpCallError(`${url.origin} answers ${response.status}`, response.status);
  } catch (error) {
    if (error instanceof HttpCallError) throw error;
    if (error instanceof TokenFileError) throw new HttpCallError(error.message);
    throw new HttpCallError(`${url.origin}: ${whyNot(error)}`);
  }
}

function whyNot(error: unknown): string {
  if (!(error instanceof Error)) return "it cannot be called";
  if (error instanceof SyntaxError) return "its answer is not JSON";
  if (error.name === "TimeoutError") return `no answer within ${DEADLINE / 1000} s`;
  if (error.cause instanceof Error) return whyNot(error.cause);
  return error.message.replace(/^.*https?:\/\/\S*\s*/s, "");
}
