/**
 * Finds the backends of one site that accept no connections, and probes them until they do. A probe
 * is an ordinary CONNECT request, so edges of every release answer it.
 */

import { type Backoff, backoffDelay } from "../../../base/util/backoff.ts";
import type { Clock } from "../../../base/util/clock.ts";
import {
  type DeadBackend,
  MAX_DEAD_BACKENDS,
  type TunnelTarget,
} from "../../../base/model/tunnel.ts";
import { PROBE_CLIENT } from "./client_address.ts";
import type { ConnectAnswer, Stream } from "./http2/stream.ts";
import type { Link } from "./link.ts";

/** Consecutive failed connects, of clients or probes, after which a backend is dead. */
const MAX_FAILURES = 3;
/** In milliseconds. The first probes come soon, so that few clients have to find out. */
const PROBE_DELAY: Backoff = { initial: 100, max: 2000 };
/** The edge does not publish the target, or cannot connect. A 503 is only a limit of the edge. */
const FAILED_CONNECT: readonly number[] = [403, 502];

export interface BackendHealthOptions {
  readonly clock: Clock;
  /** Returns the tunnel for new connections. */
  readonly link: () => Link | undefined;
  /** Called when a backend dies, and with undefined when it recovers. */
  readonly onChange: (target: TunnelTarget, reason: string | undefined) => void;
}

interface Backend {
  /** The number of connects that have succeeded. */
  successes: number;
  failures: number;
  dead?: DeadBackend | undefined;
  probing?: AbortController | undefined;
}

interface Probe {
  readonly link: Link;
  readonly stream: Stream;
}

export class BackendHealth implements Disposable {
  readonly #options: BackendHealthOptions;
  readonly #backends = new Map<TunnelTarget, Backend>();

  constructor(options: BackendHealthOptions) {
    this.#options = options;
  }

  isDead(target: TunnelTarget): boolean {
    return this.#backends.get(target)?.dead !== undefined;
  }

  listDead(): DeadBackend[] {
    const all = this.#backends.values().flatMap(({ dead }) => dead ? [dead] : []);
    return all.take(MAX_DEAD_BACKENDS).toArray();
  }

  /** Learns from the answer to a stream that has just been opened. */
  observe(target: TunnelTarget, stream: Stream): void {
    const backend = this.#backendOf(target);
    const { successes } = backend;
    stream.onAnswer = (answer) => {
      if (this.#backends.get(target) !== backend) return;
      if (answer?.status === 200) this.#succeeded(target, backend);
      // A timeout says nothing if another connect has succeeded meanwhile.
      else if (backend.successes === successes) this.#failed(target, backend, answer);
    };
  }

  /** Takes over a finding of the replica that had the tunnel before. */
  presumeDead(dead: DeadBackend): void {
    const backend = this.#backendOf(dead.target);
    backend.dead ??= dead;
    void this.#probe(dead.target, backend);
  }

  forget(target: TunnelTarget): void {
    this.#backends.get(target)?.probing?.abort();
    this.#backends.delete(target);
  }

  [Symbol.dispose](): void {
    for (const target of this.#backends.keys()) this.forget(target);
  }

  #backendOf(target: TunnelTarget): Backend {
    const backend = this.#backends.get(target) ?? { successes: 0, failures: 0 };
    this.#backends.set(target, backend);
    return backend;
  }

  #succeeded(target: TunnelTarget, backend: Backend): void {
    const wasDead = backend.dead !== undefined;
    backend.successes++;
    backend.failures = 0;
    backend.dead = undefined;
    if (wasDead) this.#options.onChange(target, undefined);
  }

  /** A client that leaves before the answer proves nothing, so a probe waits in its place. */
  #failed(target: TunnelTarget, backend: Backend, answer: ConnectAnswer | undefined): void {
    if (answer !== undefined && !FAILED_CONNECT.includes(answer.status)) return;
    void this.#probe(target, backend);
    if (answer === undefined) return;
    backend.failures++;
    if (backend.failures < MAX_FAILURES || backend.dead !== undefined) return;
    backend.dead = { target, reason: answer.reason };
    this.#options.onChange(target, answer.reason);
  }

  /**
   * Probes until a connect succeeds. The older of two probes may take its time. The newer is
   * replaced in each round, because a connect that began during the outage notices its end late.
   */
  async #probe(target: TunnelTarget, backend: Backend): Promise<void> {
    if (backend.probing !== undefined) return;
    backend.probing = new AbortController();
    const { signal } = backend.probing;
    const { successes } = backend;
    const hasRecovered = (): boolean =>
      backend.successes > successes && backend.failures === 0 && backend.dead === undefined;
    let probes: Probe[] = [];
    for (let round = 1;; round++) {
      await this.#options.clock.sleep(backoffDelay(round, 0, PROBE_DELAY), signal);
      if (signal.aborted || hasRecovered()) break;
      probes = probes.filter(({ stream }) => stream.state !== "closed");
      if (probes.length > 1) cancel(probes.pop()!);
      const link = this.#options.link();
      const stream = link?.session.open(target, PROBE_CLIENT);
      if (link === undefined || stream === undefined) continue;
      this.observe(target, stream);
      link.session.end(stream);
      link.flush();
      probes.push({ link, stream });
    }
    probes.forEach(cancel);
    backend.probing = undefined;
  }
}

function cancel({ link, stream }: Probe): void {
  stream.onAnswer = undefined;
  link.session.abort(stream);
  link.flush();
}
