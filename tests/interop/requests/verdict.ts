/**
 * Decides which failed requests the events allow. All times are in seconds.
 *
 * @module
 */
import type { Event, HostName } from "./events.ts";

export interface Request {
  readonly host: HostName;
  /** How long the backend takes to answer. */
  readonly takes: number;
  readonly sent: number;
  ended?: number;
  answer?: string;
  error?: string;
}

/** An allowance of an event that has happened. */
export interface Window {
  readonly hosts: readonly HostName[];
  readonly from: number;
  readonly to: number;
  readonly atMost: number;
  /** Whether it also covers the requests that were waiting for their answer at `from`. */
  readonly cutsOpen: boolean;
}

/** A request that was sent this shortly before an event may not have reached its backend. */
const TRANSIT = 0.5;

export function windowsOf(
  event: Event,
  times: Readonly<Record<"start" | "end", number>>,
  cutsOpen: boolean,
): Window[] {
  return (event.mayFail ?? []).map(({ hosts, seconds, after, atMost = Infinity }) => {
    return { hosts, from: times.start, to: times[after] + seconds, atMost, cutsOpen };
  });
}

export function covers(window: Window, { host, sent, ended = Infinity }: Request): boolean {
  const overlaps = sent <= window.to && ended >= window.from;
  return window.hosts.includes(host) && overlaps &&
    (window.cutsOpen || sent >= window.from - TRANSIT);
}

/** Returns the failed requests that no window allows. */
export function forbidden(failed: readonly Request[], windows: readonly Window[]): Request[] {
  const allowed = new Set(
    windows.flatMap((window) =>
      failed.filter((one) => covers(window, one)).slice(0, window.atMost)
    ),
  );
  return failed.filter((one) => !allowed.has(one));
}

/** Returns a line for each run of like failures, with the times of sending relative to `start`. */
export function timeline(
  failed: readonly Request[],
  bad: readonly Request[],
  start: number,
): string[] {
  const runs: { label: string; first: number; last: number; count: number }[] = [];
  for (const request of failed) {
    const { host, takes, sent, error } = request;
    const verdict = bad.includes(request) ? "NOT ALLOWED" : "allowed";
    const label = `${host}${takes > 0 ? ` (${takes} s)` : ""}, ${verdict}: ${error}`;
    const run = runs.findLast((one) => one.label === label && sent - one.last < 3);
    if (run === undefined) runs.push({ label, first: sent, last: sent, count: 1 });
    else Object.assign(run, { last: sent, count: run.count + 1 });
  }
  return runs.map(({ label, first, last, count }) =>
    `${(first - start).toFixed(1)} to ${(last - start).toFixed(1)} s: ${count} to ${label}`
  );
}
