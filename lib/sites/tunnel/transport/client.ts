/** The edge's end of a tunnel. It opens the next tunnel before it gives up the last. */

import { resetsBackoff } from "../../../base/util/backoff.ts";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import {
  type Box,
  readSuccessor,
  type TunnelStatus,
  type TunnelTarget,
  withDeadBackends,
} from "../../../base/model/tunnel.ts";
import { TimeoutError } from "../../../core/net/connect_error.ts";
import type { DialTarget } from "../../../core/net/dial/dial_target.ts";
import { ConnectionLimiter, type PortQuota } from "../../../core/net/listen/connection_limiter.ts";
import { BackendConnector, type BackendOptions } from "./backend_connector.ts";
import { dialLink, readTunnelTls, refusedBecause } from "./dial.ts";
import { type EdgeLink, EdgeLinks, type Need, OVERLAP } from "./edge_links.ts";
import { leave, type LeaveOptions } from "./leave.ts";
import { type Link, RefusedError } from "./link.ts";
import { decodeAdvice, encodeBox, encodeGreeting, needsPulses, NO_ADVICE } from "./notices.ts";
import { type Dial, OverlappingDials, SUPERSEDED } from "./overlapping_dials.ts";
import { Redial } from "./redial.ts";
import {
  CONNECTION_SHARE,
  type ConnectionObserver,
  TunnelState,
  untilDrained,
} from "./tunnel_state.ts";

/** The callbacks must not throw. */
export interface TunnelClientOptions extends BackendOptions, ConnectionObserver {
  readonly target: DialTarget;
  /** Returns the target's addresses that may lead to this receiver, the best first. Default: any. */
  readonly hosts?: () => readonly string[];
  /** Identifies the edge. Read for each new tunnel, and every second. */
  readonly box?: () => Box;
  /** Called when the tunnel goes up or down, or stays down for another reason. */
  readonly onChange?: (status: TunnelStatus) => void;
  /** Called when a receiver answers at this address, and the previous dial had no answer. */
  readonly onReturn?: (host: string | undefined) => void;
  /** The connection limit of the process. Default: one that all clients share. */
  readonly limiter?: ConnectionLimiter | undefined;
  readonly clock?: Clock;
}

/** In milliseconds. */
const CERTIFICATE_POLL = 30_000;
const SHUTTING_DOWN = "the edge is closing its tunnel";

const DEFAULT_LIMITER = new ConnectionLimiter();
/** All clients of a process share one quota. */
const quotas = new WeakMap<ConnectionLimiter, PortQuota>();

/** Dials from its construction on. Disposing it resets all connections. */
export class TunnelClient implements AsyncDisposable {
  readonly #options: TunnelClientOptions;
  readonly #clock: Clock;
  readonly #state: TunnelState;
  readonly #backends: BackendConnector;
  readonly #links = new EdgeLinks();
  readonly #redial = new Redial();
  readonly #stopping = new AbortController();
  readonly #done: Promise<void>;
  #need: Need = "urgent";
  /** Aborted when the need changes. */
  #waiting = new AbortController();
  #openedAt = -Infinity;
  #usedAt = -Infinity;
  #lastFailure: string | undefined;

  constructor(options: TunnelClientOptions) {
    const { limiter = DEFAULT_LIMITER, clock = monotonicClock } = options;
    const quota = quotas.get(limiter) ?? limiter.port(CONNECTION_SHARE);
    quotas.set(limiter, quota);
    this.#options = options;
    this.#clock = clock;
    this.#state = new TunnelState("site", quota, options);
    this.#backends = new BackendConnector(options, this.#state, clock);
    this.#done = this.#run(this.#stopping.signal);
  }

  /** The address over which the tunnel is up. */
  get host(): string | undefined {
    return this.#links.isUp ? this.#links.current!.host : undefined;
  }

  /** Whether it has connections, or has had one lately. */
  get isInUse(): boolean {
    return this.#state.connections > 0 || this.#clock.now() - this.#usedAt < OVERLAP;
  }

  /** Whether the receiver says that the site has two machines. */
  get isPaired(): boolean {
    return this.#links.all.values().some(({ advice }) => advice.isPaired);
  }

  get isEmpty(): boolean {
    return this.#links.all.size === 0 && this.#state.connections === 0;
  }

  status(): TunnelStatus {
    return withDeadBackends(this.#state.status(), this.#backends.listDead());
  }

  /** See {@link BackendConnector.resetFormerPrimaries}. */
  resetFormerPrimaries(isFormer: (target: TunnelTarget) => boolean): void {
    this.#backends.resetFormerPrimaries(isFormer);
  }

  /** Resets all connections, unless the receiver still sends new ones to this edge. */
  resetIfUnpublished(reason: string): void {
    if (this.#links.all.values().some(({ advice }) => advice.isPublished)) return;
    for (const relay of this.#state.relays) relay.evict(reason);
  }

  /** Stops dialling. Its tunnels carry connections for as long as the receiver needs them. */
  release(): void {
    this.#stopping.abort();
    this.#links.release();
  }

  /**
   * Stops dialling, and says that the edge is leaving. Resolves when a successor has the traffic and
   * the connections have finished, or if there is none. Call {@link drain} afterwards.
   */
  async handOver(options: LeaveOptions): Promise<void> {
    this.release();
    const box = this.#options.box?.();
    if (box === undefined) return;
    const clock = this.#clock;
    const idleTime = (): number => this.#state.connections > 0 ? 0 : clock.now() - this.#usedAt;
    const outcome = await leave({ ...options, clock, box, links: this.#links.all, idleTime });
    if (outcome === "unanswered" || options.signal.aborted) await this.drain(0);
  }

  /**
   * Tells the receiver to send no more connections, and gives the open ones `timeout` milliseconds
   * to finish. The client is then disposed.
   */
  async drain(timeout: number): Promise<void> {
    this.release();
    await this.#done;
    for (const { link } of this.#links.all) link.retire(SHUTTING_DOWN);
    this.#state.setUp(false);
    await untilDrained(() => this.isEmpty, timeout);
    for (const { link } of this.#links.all) link.destroy(new Error(SHUTTING_DOWN));
    this.#state.resetAll();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.drain(0);
  }

  async #run(stopping: AbortSignal): Promise<void> {
    const dials = new OverlappingDials(this.#clock);
    while (!stopping.aborted) {
      const { host, timeout } = this.#redial.next(this.#options.hosts?.() ?? []);
      const dial: Dial = (signal, onGreeting) =>
        this.#dial(host, AbortSignal.any([stopping, signal]), onGreeting);
      if (!await dials.run(dial, timeout)) this.#redial.record("timedOut");
      await this.#untilDue(stopping);
    }
    await dials.settled();
  }

  /** Waits until another tunnel is needed, and then for the backoff. */
  async #untilDue(stopping: AbortSignal): Promise<void> {
    while (!stopping.aborted) {
      this.#waiting = new AbortController();
      const signal = AbortSignal.any([stopping, this.#waiting.signal]);
      const need = this.#need;
      const delay = need === "none" ? CERTIFICATE_POLL : this.#redial.delay(need, Math.random());
      await this.#clock.sleep(delay, signal);
      if (signal.aborted) continue;
      if (need !== "none") return;
      await this.#checkCertificate(signal);
    }
  }

  /** The receiver closes a tunnel whose certificate expires, so a renewed one is used early. */
  async #checkCertificate(signal: AbortSignal): Promise<void> {
    const tls = await readTunnelTls(this.#options.target, signal).catch(() => undefined);
    if (tls === undefined) return;
    for (const one of this.#links.all) {
      if (one.cert !== tls.cert) one.obsolescence ??= "the edge has a new certificate";
    }
    this.#review();
  }

  async #dial(
    host: string | undefined,
    signal: AbortSignal,
    onGreeting: () => void,
  ): Promise<void> {
    try {
      await this.#open(host, signal, onGreeting);
      this.#redial.record("opened");
    } catch (error) {
      if (signal.reason === SUPERSEDED) return;
      this.#review(errorMessage(error));
      if (error instanceof TimeoutError) return; // It was recorded when the next dial became due.
      this.#redial.record(error instanceof RefusedError ? "refused" : "failed");
    }
    if (this.#redial.hasReturned) this.#options.onReturn?.(host);
  }

  async #open(
    host: string | undefined,
    signal: AbortSignal,
    onGreeting: () => void,
  ): Promise<void> {
    const { target, box } = this.#options;
    const clock = this.#clock;
    const tls = await readTunnelTls(target, signal);
    // Events may precede the end of the dial.
    const facts: Omit<EdgeLink, "link"> = {
      host,
      cert: tls.cert,
      advice: NO_ADVICE,
      obsolescence: undefined,
      neededAt: clock.now(),
    };
    let announced = box?.();
    const link: Link = await dialLink({ target, host, role: "site", clock, signal }, tls, {
      greeting: () => {
        onGreeting();
        return announced && encodeGreeting(announced, this.#need === "urgent");
      },
      request: (link, stream, target) => {
        this.#usedAt = clock.now();
        facts.neededAt = this.#usedAt;
        void this.#backends.connect(link, stream, target);
      },
      notice: (fields) => {
        const wasSufficient = facts.advice.isPublished && !facts.advice.wantsAnother;
        facts.advice = decodeAdvice(fields);
        if (facts.advice.isPublished && readSuccessor(facts.advice.successor)) {
          facts.mustMove = true;
        }
        // The backoff of earlier dials could outlast the Lease of a replica that is now cut off.
        if (wasSufficient && facts.advice.wantsAnother) this.#redial.reset();
        this.#review();
      },
      retired: (reason) => {
        facts.obsolescence ??= reason;
        this.#review();
      },
      tick: () => {
        const latest = box?.();
        if (latest && latest.digest !== announced?.digest) link.session.notify(encodeBox(latest));
        announced = latest;
        this.#backends.tick();
        this.#review();
      },
      closed: (link, { message }) => {
        const wasCurrent = link === this.#links.current?.link;
        facts.obsolescence ??= message;
        this.#links.delete(Object.assign(facts, { link }));
        this.#review(wasCurrent ? facts.obsolescence : undefined);
      },
    });
    if (link.isClosed) throw refusedBecause(facts.obsolescence!);
    this.#openedAt = clock.now();
    this.#links.add(Object.assign(facts, { link }));
    this.#review();
  }

  #review(failure?: string): void {
    const now = this.#clock.now();
    this.#links.review(now);
    for (const one of this.#links.all) {
      void one.link.pulseWhile(() => needsPulses(one.advice, one.link.session.streams));
    }
    if (this.#stopping.signal.aborted) return;
    this.#report(failure);
    if (this.#links.need === this.#need) return;
    this.#need = this.#links.need;
    if (resetsBackoff(now - this.#openedAt)) this.#redial.reset();
    this.#waiting.abort();
  }

  #report(failure: string | undefined): void {
    const { isUp, current } = this.#links;
    const hasChanged = this.#state.setUp(isUp);
    const message = failure ?? (hasChanged ? current?.link.silence : undefined);
    const hasNewCause = !isUp && message !== undefined && message !== this.#lastFailure;
    if (message !== undefined) {
      this.#state.error(message);
      this.#lastFailure = message;
    }
    if (hasChanged || hasNewCause) this.#options.onChange?.(this.status());
  }
}
