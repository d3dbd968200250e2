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

/** Failures that are further apart get separate lines in a timeline. */
const MAX_GAP = 3;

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
  const runs: { label: string; requests: Request[] }[] = [];
  for (const request of failed) {
    const { host, takes, sent } = request;
    const verdict = bad.includes(request) ? "NOT ALLOWED" : "allowed";
    const label = `${host}${takes > 0 ? ` (${takes} s)` : ""}, ${verdict}`;
    const run = runs.findLast((one) => one.label === label);
    if (run !== undefined && sent - run.requests.at(-1)!.sent < MAX_GAP) run.requests.push(request);
    else runs.push({ label, requests: [request] });
  }
  return runs.map(({ label, requests }) => {
    const [first, last] = [0, -1].map((at) => (requests.at(at)!.sent - start).toFixed(1));
    const byError = Map.groupBy(requests, ({ error }) => error);
    const counts = [...byError].map(([error, { length }]) => `${length} × ${error}`);
    return `${first} to ${last} s, ${label}: ${counts.join(", ")}`;
  });
}
