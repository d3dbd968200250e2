/** The edge's end of a tunnel. It keeps the tunnel open, and connects its streams to backends. */

import { type Backoff, backoffDelay } from "../../base/backoff.ts";
import { type Clock, monotonicClock } from "../../base/clock.ts";
import { errorMessage } from "../../base/error_message.ts";
import type { TunnelStatus, TunnelTarget } from "../../model/tunnel.ts";
import { TimeoutError } from "../../net/connect_error.ts";
import type { Resolve } from "../../net/dial/dial_target.ts";
import { connectFailure } from "../../net/dial/tcp.ts";
import { ConnectionLimiter, type PortQuota } from "../../net/listen/connection_limiter.ts";
import { connectBackend, type PublishedTarget, resolveBackend } from "./backend.ts";
import { dialLink, readTunnelTls, type TunnelAddress } from "./dial.ts";
import { printable } from "./http2/session.ts";
import type { Stream } from "./http2/stream.ts";
import type { Link } from "./link.ts";
import { CONNECTION_SHARE, TunnelState, untilDrained } from "./tunnel_state.ts";

/** The callbacks must not throw. */
export interface TunnelClientOptions extends TunnelAddress {
  /** Called for each connection. Returns undefined unless the edge publishes the target. */
  readonly lookup: (target: TunnelTarget) => PublishedTarget | undefined;
  /** Called when the tunnel goes up or down, or stays down for another reason. */
  readonly onChange?: (status: TunnelStatus) => void;
  /** Called for each connection that a published backend does not accept. */
  readonly onBackendFailure?: (target: TunnelTarget, reason: string) => void;
  /** The connection limit of the process. Default: one that all clients share. */
  readonly limiter?: ConnectionLimiter | undefined;
  /** Resolves the names of backends. */
  readonly resolve?: Resolve;
  readonly clock?: Clock;
}

/** Times are in milliseconds. The limit is low, because traffic fails until the next attempt. */
const REDIAL: Backoff = { initial: 200, max: 5000 };
/** The first timeout is short, to get past a dead replica. Later ones suit a slow link. */
const DIAL_TIMEOUT: Backoff = { initial: 3000, max: 10_000 };
/** A tunnel that lasted this long resets the backoff. */
const STABLE_AFTER = 5000;
/** A replaced tunnel stays usable while proxies may still have the address of its replica. */
const OVERLAP = 30_000;
const BACKEND_TIMEOUT = 10_000;
const CERTIFICATE_POLL = 30_000;
/** The current tunnel, and those that only finish their connections. */
const MAX_LINKS = 8;
const SHUTTING_DOWN = "the edge is closing its tunnel";

const DEFAULT_LIMITER = new ConnectionLimiter();
/** All clients of a process share one quota. */
const quotas = new WeakMap<ConnectionLimiter, PortQuota>();

/** Dials from its construction on. Disposing it resets all connections. */
export class TunnelClient implements AsyncDisposable {
  readonly #options: TunnelClientOptions;
  readonly #clock: Clock;
  readonly #quota: PortQuota;
  readonly #state: TunnelState;
  /** Oldest first. */
  readonly #links = new Set<Link>();
  readonly #stopping = new AbortController();
  readonly #done: Promise<void>;
  #current: Link | undefined;
  #lastFailure: string | undefined;

  constructor(options: TunnelClientOptions) {
    const { limiter = DEFAULT_LIMITER, clock = monotonicClock } = options;
    this.#options = options;
    this.#clock = clock;
    this.#quota = quotas.get(limiter) ?? limiter.port(CONNECTION_SHARE);
    quotas.set(limiter, this.#quota);
    this.#state = new TunnelState("site", this.#quota);
    this.#done = this.#run(this.#stopping.signal);
  }

  status(): TunnelStatus {
    return this.#state.status();
  }

  /**
   * Tells the receiver to send no more connections, and gives the open ones `timeout` milliseconds
   * to finish. The client is then disposed.
   */
  async drain(timeout: number): Promise<void> {
    this.#stopping.abort();
    await this.#done;
    for (const link of this.#links) link.retire(SHUTTING_DOWN);
    this.#current = undefined;
    this.#state.setUp(false);
    await untilDrained(() => this.#links.size === 0 && this.#state.connections === 0, timeout);
    for (const link of this.#links) link.destroy(new Error(SHUTTING_DOWN));
    this.#state.resetAll();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.drain(0);
  }

  async #run(signal: AbortSignal): Promise<void> {
    let attempt = 0;
    let timeouts = 0;
    while (!signal.aborted) {
      try {
        const lasted = await this.#serve(backoffDelay(timeouts + 1, 0, DIAL_TIMEOUT), signal);
        if (lasted >= STABLE_AFTER) attempt = 0;
        timeouts = 0;
      } catch (error) {
        if (error instanceof TimeoutError) timeouts++;
        if (!signal.aborted) this.#failed(errorMessage(error));
      }
      await this.#clock.sleep(backoffDelay(++attempt, Math.random(), REDIAL), signal);
    }
  }

  /** Opens a tunnel. Resolves to its age in milliseconds when another one is needed. */
  async #serve(timeout: number, stopping: AbortSignal): Promise<number> {
    const { target, host } = this.#options;
    const clock = this.#clock;
    const tls = await readTunnelTls(target, stopping);
    const ended = new AbortController();
    const link = await this.#within(
      timeout,
      stopping,
      (signal) =>
        dialLink({ target, host, role: "site", clock, signal }, tls, {
          request: (link, stream, target) => void this.#connect(link, stream, target),
          retired: (reason) => ended.abort(reason),
          closed: (link, { message }) => {
            ended.abort(message);
            this.#links.delete(link);
            if (link !== this.#current) return;
            this.#current = undefined;
            this.#failed(ended.signal.reason);
          },
        }),
    );
    if (link.isClosed) throw new Error(ended.signal.reason);
    this.#use(link);
    const openedAt = clock.now();
    const signal = AbortSignal.any([stopping, ended.signal]);
    // The receiver closes a tunnel whose certificate expires, so a renewed one is used early.
    while (true) {
      await clock.sleep(CERTIFICATE_POLL, signal);
      if (signal.aborted) break;
      const { cert } = await readTunnelTls(target, signal).catch(() => tls);
      if (cert !== tls.cert) break;
    }
    return clock.now() - openedAt;
  }

  #use(link: Link): void {
    const previous = this.#current;
    if (previous !== undefined) {
      void previous.retireAfter(OVERLAP, "the edge has opened another tunnel");
    }
    this.#current = link;
    this.#links.add(link);
    const [oldest] = this.#links;
    if (this.#links.size > MAX_LINKS) oldest!.close("the edge has too many tunnels");
    this.#lastFailure = undefined;
    if (this.#state.setUp(true)) this.#options.onChange?.(this.status());
  }

  #failed(message: string): void {
    this.#state.error(message);
    if (this.#current !== undefined) return;
    const hasChanged = this.#state.setUp(false) || message !== this.#lastFailure;
    this.#lastFailure = message;
    if (hasChanged) this.#options.onChange?.(this.status());
  }

  async #connect(link: Link, stream: Stream, target: string): Promise<void> {
    const { lookup, resolve = resolveBackend } = this.#options;
    const refuse = (status: number, message: string) => {
      this.#state.refused(message);
      link.session.refuse(stream, status, message);
    };
    const published = lookup(target);
    if (published === undefined) {
      return refuse(403, `the edge does not publish ${printable(target)} to this receiver`);
    }
    const refusal = this.#state.admit(target);
    if (refusal !== undefined) return refuse(503, `at the edge, ${refusal}`);
    const relay = this.#state.relay(link, stream, target);
    const attempt = new AbortController();
    const timer = setTimeout(() => attempt.abort(timedOut(BACKEND_TIMEOUT)), BACKEND_TIMEOUT);
    relay.cancel = () => attempt.abort("the client has left");
    try {
      const socket = await connectBackend(target, published, resolve, attempt.signal);
      if (stream.state === "closed") socket.resetAndDestroy();
      else {
        link.session.accept(stream);
        relay.attach(socket);
      }
    } catch (error) {
      const reason = connectFailure(error);
      if (stream.state !== "closed") this.#options.onBackendFailure?.(target, reason);
      link.session.refuse(stream, 502, `cannot connect to ${target}: ${reason}`);
      link.flush();
    } finally {
      clearTimeout(timer);
    }
  }

  async #within(
    timeout: number,
    stopping: AbortSignal,
    dial: (signal: AbortSignal) => Promise<Link>,
  ): Promise<Link> {
    const attempt = new AbortController();
    const signal = AbortSignal.any([stopping, attempt.signal]);
    void this.#clock.sleep(timeout, signal).then(() => attempt.abort(timedOut(timeout)));
    try {
      return await dial(signal);
    } finally {
      attempt.abort();
    }
  }
}

function timedOut(ms: number): TimeoutError {
  return new TimeoutError(`no connection within ${ms / 1000} s`);
}
