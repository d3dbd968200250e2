/** Runs one probe stream: sends the requests, receives pushes, and ACKs or NACKs them. */
import { once } from "node:events";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import type { ProbeClient } from "./client.ts";
import { fallbackFor, REJECTED_TYPE, UNKNOWN_METHOD } from "./fallback.ts";
import type { ProbedPush } from "./push.ts";
import type { ProbeOptions } from "./options.ts";
import { duration } from "../../../base/util/display.ts";
import { listFirst } from "../../../base/util/text.ts";

/** An event to display while the probe runs. */
export type ProbeEvent =
  | { readonly kind: "progress"; readonly text: string }
  | { readonly kind: "note"; readonly message: string }
  | { readonly kind: "push"; readonly push: ProbedPush; readonly refused: string | undefined };

/** The outcome of a probe stream. */
export type ProbeEnd =
  | { readonly kind: "answered"; readonly types: number }
  /** The probe was interrupted with no responses outstanding. */
  | { readonly kind: "stopped" }
  | { readonly kind: "failed"; readonly message: string }
  /** The server ended the stream, but may accept one with these options. */
  | { readonly kind: "retry"; readonly message: string; readonly options: ProbeOptions };

/** Time to wait for the server to resend after a NACK, in milliseconds. */
const NACK_WAIT_MS = 2000;

/**
 * Time to wait for a resource reported as nonexistent, in milliseconds. It may still arrive if it
 * was requested while a response was in flight.
 */
const ABSENT_GRACE_MS = 1000;

/** Time to wait for one API version of a kind before relying on the others, in milliseconds. */
const OLDER_VERSION_WAIT_MS = 2000;

/** `google.rpc.Code.INVALID_ARGUMENT`. */
const INVALID_ARGUMENT = 3;

/** Maximum number of outstanding names listed in a message. */
const MAX_LISTED = 5;

/** Subscribes to every type and responds to each push. Disposing it closes the stream. */
export class ProbeSession implements AsyncDisposable {
  readonly #stream: PushStream;
  readonly #client: ProbeClient;
  readonly #options: ProbeOptions;
  readonly #onEvent: (event: ProbeEvent) => void;
  /** The NACKed version of each type. */
  readonly #nacked = new Map<string, string>();
  readonly #end = Promise.withResolvers<ProbeEnd>();
  #writing: Promise<void> | undefined;
  /** Runs while only older API versions, or resources reported as nonexistent, are outstanding. */
  #graceTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #answered = Promise.withResolvers<void>();
  #closing = false;
  /** Why the server withholds its responses, until the first one arrives. */
  #withheld: string | undefined;

  constructor(
    stream: PushStream,
    client: ProbeClient,
    options: ProbeOptions,
    onEvent: (event: ProbeEvent) => void,
  ) {
    this.#stream = stream;
    this.#client = client;
    this.#options = options;
    this.#onEvent = onEvent;
    stream.signal.addEventListener("abort", () => this.#onClosed(), { once: true });
    stream.onRequest((bytes) => this.#receive(bytes));
    if (stream.signal.aborted) this.#onClosed();
    this.#pump();
  }

  /**
   * Runs until every type is answered or, with `follow`, until `signal` aborts. Fails if the
   * responses take longer than `ms`.
   */
  async run(ms: number, signal: AbortSignal): Promise<ProbeEnd> {
    this.#reportProgress();
    const stopped = () => this.#stop();
    signal.addEventListener("abort", stopped, { once: true });
    const timer = setTimeout(() => this.#onTimeout(), ms);
    const silenceTimer = setTimeout(() => {
      if (this.#withheld === undefined) this.#client.requestOlderVersions?.();
      this.#pump();
    }, OLDER_VERSION_WAIT_MS);
    try {
      await Promise.race([this.#answered.promise, this.#end.promise]);
      clearTimeout(timer);
      if (signal.aborted) this.#stop();
      if (this.#complete && !this.#options.follow) await this.#conclude();
      return await this.#end.promise;
    } finally {
      clearTimeout(timer);
      clearTimeout(silenceTimer);
      clearTimeout(this.#graceTimer);
      signal.removeEventListener("abort", stopped);
    }
  }

  /** Reports the server's reason for not answering yet. With `follow`, the timeout then does not apply. */
  withheld(reason: string): void {
    this.#withheld = reason;
    this.#onEvent({ kind: "note", message: `the server is not serving yet: ${reason}` });
  }

  /** Closes the stream. The server gets at most 500 ms to read the last ACKs. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing = true;
    const { signal } = this.#stream;
    await this.#writing;
    this.#stream.end();
    if (!signal.aborted) await once(signal, "abort");
  }

  /** Flushes pending requests, gives the server time to react to NACKs, and ends the session. */
  async #conclude(): Promise<void> {
    await this.#writing;
    if (this.#nacked.size > 0) {
      this.#onEvent({ kind: "progress", text: "sent NACK; waiting for the server to respond" });
      const wait = Promise.withResolvers<void>();
      const timer = setTimeout(wait.resolve, NACK_WAIT_MS);
      await Promise.race([wait.promise, this.#end.promise]);
      clearTimeout(timer);
    }
    this.#end.resolve({ kind: "answered", types: this.#client.progress().asked });
  }

  #receive(bytes: Uint8Array): void {
    if (this.#closing) return;
    this.#withheld = undefined;
    try {
      const received = this.#client.receive(bytes);
      if (received.kind === "push") this.#onPush(received.push, received.isRedundant);
      else if (received.kind === "other") {
        this.#onEvent({ kind: "note", message: received.message });
      } else this.#fail(`protocol violation: ${received.message}`);
    } catch (error) {
      const why = errorMessage(error);
      this.#fail(`cannot decode the response: ${why}`);
    }
    this.#pump();
  }

  #onPush(push: ProbedPush, isRedundant = false): void {
    const { type, version } = push;
    const { nack } = this.#options;
    const nackedVersion = this.#nacked.get(type);
    const refused = nack !== undefined && nackedVersion === undefined ? nack : undefined;
    const isShown = !isRedundant && (this.#options.shown?.has(type) ?? true);
    if (isShown) this.#onEvent({ kind: "push", push, refused });
    if (nackedVersion !== undefined && nackedVersion === version) {
      this.#onEvent({ kind: "note", message: `${type}: the server resent the NACKed version` });
    }
    if (refused === undefined) this.#client.settle(push);
    else {
      this.#nacked.set(type, version);
      this.#client.settle(push, { code: INVALID_ARGUMENT, message: refused, details: [] });
    }
    this.#reportProgress();
    this.#checkComplete();
  }

  /** Whether every requested type and resource has been received. */
  get #complete(): boolean {
    const { missing, absent } = this.#client.progress();
    return missing.length === 0 && absent.length === 0;
  }

  #checkComplete(): void {
    clearTimeout(this.#graceTimer);
    const { missing, absent } = this.#client.progress();
    if (missing.length > 0) return;
    if (absent.length === 0) {
      if (!this.#client.awaitsOlderVersion?.()) return this.#answered.resolve();
      this.#graceTimer = setTimeout(this.#answered.resolve, OLDER_VERSION_WAIT_MS);
      return;
    }
    this.#graceTimer = setTimeout(() => {
      const message = `not found on the server: ${listFirst(absent, MAX_LISTED)}`;
      if (!this.#options.follow) return this.#fail(message);
      this.#onEvent({ kind: "note", message });
      this.#answered.resolve();
    }, ABSENT_GRACE_MS);
  }

  /** Starts writing pending requests in order, unless a write loop is already running. */
  #pump(): void {
    this.#writing ??= this.#write().finally(() => this.#writing = undefined);
  }

  async #write(): Promise<void> {
    for (let bytes = this.#client.next(); bytes !== undefined; bytes = this.#client.next()) {
      if (this.#stream.signal.aborted) return;
      try {
        await this.#stream.write({ pieces: [bytes], length: bytes.length });
      } catch {
        return; // The stream has closed, which the abort listener reports.
      }
    }
  }

  #reportProgress(): void {
    const { asked, answered } = this.#client.progress();
    const text = !this.#complete
      ? `received ${answered} of ${asked} types`
      : this.#options.follow
      ? "watching for updates; press Ctrl-C to stop"
      : "received all types";
    this.#onEvent({ kind: "progress", text });
  }

  #stop(): void {
    const { missing, absent } = this.#client.progress();
    const outstanding = this.#options.follow ? missing : [...missing, ...absent];
    if (outstanding.length === 0) this.#end.resolve({ kind: "stopped" });
    else this.#fail(`interrupted while waiting for ${listFirst(outstanding, MAX_LISTED)}`);
  }

  #onTimeout(): void {
    const { timeout, follow } = this.#options;
    if (this.#complete) return this.#answered.resolve();
    if (this.#withheld !== undefined) {
      if (!follow) this.#fail(`timed out after ${duration(timeout)}: ${this.#withheld}`);
      return;
    }
    const { missing, absent } = this.#client.progress();
    this.#fail(
      `timed out after ${duration(timeout)} waiting for ${
        listFirst([...missing, ...absent], MAX_LISTED)
      }`,
    );
  }

  #onClosed(): void {
    const why = this.#stream.failure ?? "no reason given";
    const closed = `the server closed the stream: ${why}`;
    const state = {
      isComplete: this.#complete,
      awaitsOlderVersion: this.#client.awaitsOlderVersion?.() ?? false,
    };
    if (this.#closing) return;
    const fallback = fallbackFor(this.#options, why, state);
    if (fallback !== undefined) {
      const { action, options } = fallback;
      return this.#end.resolve({ kind: "retry", message: `${closed}; ${action}`, options });
    }
    if (!state.isComplete || !state.awaitsOlderVersion) {
      return this.#fail(`${closed}${this.#hintFor(why)}`);
    }
    this.#onEvent({ kind: "note", message: `cannot check older API versions: ${closed}` });
    this.#answered.resolve();
  }

  #hintFor(why: string): string {
    if (/larger than max/.test(why)) return "; increase --max-message";
    if (UNKNOWN_METHOD.test(why)) {
      return "; check that this is not a `receive` port, or try another --protocol";
    }
    const isType = REJECTED_TYPE.test(why);
    return isType && !this.#options.named ? "; use --collection to request specific types" : "";
  }

  #fail(message: string): void {
    this.#end.resolve({ kind: "failed", message });
  }
}
