/**
 * Decides on each stream of a server before any service sees it, and again for as long as it lives.
 *
 * @module
 */
import { type Denial, type Grant, rightsKey } from "../../model/access.ts";
import type { Clock } from "../../base/clock.ts";
import { inBatches } from "../../base/slices.ts";
import type { PushStream } from "../grpc/push_stream.ts";

/** How often what is open is checked again, since credentials expire. Milliseconds: 5 minutes. */
export const RECHECK_EVERY = 300_000;

/** Streams or connections that are checked before others get a turn. */
export const RECHECKS_AT_ONCE = 64;

/** Probes of Kubernetes and of load balancers bear no token. */
const HEALTH = "/grpc.health.v1.Health/";

/** What a warden works with. */
export interface WardenOptions {
  /** Decides by the rules and credentials of this moment. Where it rejects, the stream ends. */
  readonly decide: (stream: PushStream) => Promise<Grant | Denial>;
  /** Told of each stream that is turned away or put out. Must not throw. */
  readonly denied: (stream: PushStream, message: string) => void;
  readonly clock: Clock;
}

/** Keeps out, and puts out, who does not belong. Disposing it ends the checking, and no stream. */
export class StreamAuthorizer implements Disposable {
  readonly #options: WardenOptions;
  readonly #live = new Map<PushStream, Grant>();
  readonly #closing = new AbortController();
  #pause = new AbortController();
  #changes = 0;

  constructor(options: WardenOptions) {
    this.#options = options;
    void this.#patrol();
  }

  /** For `PushServerOptions.admit`: the stream's grant, or undefined where it is over. */
  readonly admit = async (stream: PushStream): Promise<Grant | undefined> => {
    if (stream.path.startsWith(HEALTH)) return {};
    let changes, grant;
    do { // what was decided by outdated rules would else stand until the next round
      changes = this.#changes;
      grant = await this.#check(stream);
      if (grant === undefined || stream.signal.aborted) return undefined;
    } while (changes !== this.#changes);
    this.#live.set(stream, grant);
    stream.signal.addEventListener("abort", () => this.#live.delete(stream), { once: true });
    return grant;
  };

  /** Rules or credentials have changed: every stream is checked again. */
  changed(): void {
    this.#changes++;
    this.#pause.abort();
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#pause.abort();
  }

  async #patrol(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      await clock.sleep(RECHECK_EVERY, this.#pause.signal);
      this.#pause = new AbortController();
      const newestFirst = [...this.#live].reverse();
      for await (const batch of inBatches(newestFirst, RECHECKS_AT_ONCE, clock, signal)) {
        await Promise.all(batch.map((one) => this.#recheck(...one)));
      }
    }
  }

  /** A stream has one set of rights for life: what it holds back or keeps in transition was made under them. */
  async #recheck(stream: PushStream, before: Grant): Promise<void> {
    const now = await this.#check(stream);
    if (now === undefined || rightsKey(now.rule) === rightsKey(before.rule)) return;
    stream.end({ code: "UNAVAILABLE", message: "what you may read has changed; ask again" });
  }

  async #check(stream: PushStream): Promise<Grant | undefined> {
    const { decide, denied } = this.#options;
    const decision = await decide(stream).catch(() => UNDECIDED);
    if (!("code" in decision)) return decision;
    if (!stream.signal.aborted) denied(stream, decision.message);
    stream.end(decision);
    return undefined;
  }
}

/** The error's own words might quote a token. */
const UNDECIDED = { code: "INTERNAL", message: "the credentials could not be checked" } as const;
