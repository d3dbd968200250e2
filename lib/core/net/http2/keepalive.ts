/**
 * HTTP/2 keepalive that accepts any traffic as an answer. The keepalive of grpc-js accepts only the
 * PING ACK, which on a slow link is queued behind the transfer in progress.
 */
import type { Http2Filter } from "./filter.ts";

/** Keepalive times in milliseconds. */
export interface Ping {
  /** Silence after which a PING is sent. */
  readonly every: number;
  /** Further silence after which the connection is dead. */
  readonly within: number;
}

/** Watches a connection until it closes. Calls `dead` at most once. */
export function keepAlive(filter: Http2Filter, { every, within }: Ping, onDead: () => void): void {
  let timer = setTimeout(check, every);
  filter.once("close", () => clearTimeout(timer));

  function check(): void {
    const { idle, activeAt } = filter;
    if (idle < every) timer = setTimeout(check, every - idle);
    else {
      filter.ping();
      awaitAnswer(activeAt, within);
    }
  }

  function awaitAnswer(activeAt: number, left: number): void {
    if (filter.activeAt !== activeAt) return check();
    if (left <= 0) return onDead();
    const step = Math.min(every, left);
    timer = setTimeout(() => awaitAnswer(activeAt, left - step), step);
  }
}
