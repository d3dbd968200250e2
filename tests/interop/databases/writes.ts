/**
 * The results of a pool's writes, and the outage that they show.
 *
 * @module
 */

/** The number of threads that write, and of connections in the pool. */
export const WRITERS = 3;

/** A writer without a result for this many milliseconds hangs. */
const HANGING = 3000;

/** A write that has ended, at `at` milliseconds since the epoch. It has `server` or `error`. */
export type Write = {
  readonly writer: number;
  readonly at: number;
  readonly server?: string;
  readonly error?: string;
};

/**
 * Returns the seconds from `from` until the last write that failed before `to`. A write that still
 * hangs at `to` fails then.
 */
export function outageOf(writes: readonly Write[], from: number, to: number): number {
  const observed = writes.filter(({ at }) => at >= from && at <= to);
  const active = new Set(observed.filter(({ at }) => at > to - HANGING).map((one) => one.writer));
  const lastFailure = observed.findLast(({ error }) => error !== undefined)?.at ?? from;
  return ((active.size < WRITERS ? to : lastFailure) - from) / 1000;
}

/** Describes each period in which writes failed between `from` and `to`, with its first error. */
export function describeFailures(writes: readonly Write[], from: number, to: number): string[] {
  const periods: { readonly first: Write; last: Write }[] = [];
  for (const write of writes) {
    if (write.error === undefined || write.at < from || write.at > to) continue;
    const period = periods.at(-1);
    if (period !== undefined && write.at - period.last.at < HANGING) period.last = write;
    else periods.push({ first: write, last: write });
  }
  const secondOf = ({ at }: Write): string => ((at - from) / 1000).toFixed(1);
  return periods.map(({ first, last }) =>
    `${secondOf(first)} to ${secondOf(last)} s, ${first.error!.split("\n")[0]}`
  );
}
