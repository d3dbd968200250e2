/** Authorizes each stream before a service sees it, and rechecks it for as long as it is open. */
import { type Denial, type Grant, scopeKey } from "../../../base/model/access.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { inBatches } from "../../../base/util/slices.ts";
import type { PushStream } from "../grpc/push_stream.ts";
import { RECONNECT_PHRASES } from "../../../base/model/wire_phrases.ts";

/** Interval for rechecking streams and connections, because credentials expire. In milliseconds. */
export const RECHECK_INTERVAL = 300_000;

/** Number of streams or connections to recheck before yielding to the event loop. */
export const RECHECK_BATCH_SIZE = 64;

/** Health checks are exempt, because Kubernetes and load balancer probes send no token. */
const HEALTH_PREFIX = "/grpc.health.v1.Health/";

export interface StreamAuthorizerOptions {
  /** Authorizes a stream under the current rules and credentials. A rejection ends the stream. */
  readonly decide: (stream: PushStream) => Promise<Grant | Denial>;
  /** Called for each stream that is denied or loses access. Must not throw. */
  readonly denied: (stream: PushStream, message: string) => void;
  readonly clock: Clock;
}

/** Authorizes streams and closes those that lose access. Disposing it only stops the rechecks. */
export class StreamAuthorizer implements Disposable {
  readonly #options: StreamAuthorizerOptions;
  readonly #live = new Map<PushStream, Grant>();
  readonly #closing = new AbortController();
  #pause = new AbortController();
  #changes = 0;

  constructor(options: StreamAuthorizerOptions) {
    this.#options = options;
    void this.#recheckLoop();
  }

  /**
   * Implements `PushServerOptions.admit`. Returns the grant, or undefined if the stream has ended.
   */
  readonly admit = async (stream: PushStream): Promise<Grant | undefined> => {
    if (stream.path.startsWith(HEALTH_PREFIX)) return {};
    let changes, grant;
    do { // a decision under outdated rules would otherwise last until the next recheck
      changes = this.#changes;
      grant = await this.#check(stream);
      if (grant === undefined || stream.signal.aborted) return undefined;
    } while (changes !== this.#changes);
    this.#live.set(stream, grant);
    stream.signal.addEventListener("abort", () => this.#live.delete(stream), { once: true });
    return grant;
  };

  /** Rechecks every stream. Call it when rules or credentials change. */
  changed(): void {
    this.#changes++;
    this.#pause.abort();
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#pause.abort();
  }

  async #recheckLoop(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      await clock.sleep(RECHECK_INTERVAL, this.#pause.signal);
      this.#pause = new AbortController();
      const newestFirst = [...this.#live].reverse();
      for await (const batch of inBatches(newestFirst, RECHECK_BATCH_SIZE, clock, signal)) {
        await Promise.all(batch.map((one) => this.#recheck(...one)));
      }
    }
  }

  /**
   * Ends a stream whose permissions changed, because its withheld and transitional state was built
   * under the old ones.
   */
  async #recheck(stream: PushStream, before: Grant): Promise<void> {
    const now = await this.#check(stream);
    if (now === undefined || scopeKey(now.rule) === scopeKey(before.rule)) return;
    stream.end({
      code: "UNAVAILABLE",
      message: `your permissions have ${RECONNECT_PHRASES.unavailable}`,
    });
  }

  async #check(stream: PushStream): Promise<Grant | undefined> {
    const { decide, denied } = this.#options;
    const decision = await decide(stream).catch(() => CHECK_FAILED);
    if (!("code" in decision)) return decision;
    if (!stream.signal.aborted) denied(stream, decision.message);
    stream.end(decision);
    return undefined;
  }
}

/** Omits the error's message, which might quote a token. */
const CHECK_FAILED = { code: "INTERNAL", message: "the credentials could not be checked" } as const;
