/** Resolves a set of DNS names once. */
import type { Addresses } from "../../base/model/service.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import { NameLookup } from "../../core/net/dns/lookup.ts";

/** Maximum number of concurrent lookups. */
const CONCURRENCY = 8;

export interface ResolvedNames {
  readonly addresses: Addresses;
  /** The error message for each name that did not resolve, sorted by name. */
  readonly failures: ReadonlyMap<string, string>;
}

export interface ResolveNamesOptions {
  /** Resolves one name. Rejects if it has no address. */
  readonly lookup: (host: string) => Promise<readonly string[]>;
  readonly signal: AbortSignal;
  /** Called before each lookup with the number of lookups already started, and the total. */
  readonly onNext: (done: number, all: number) => void;
}

/** Resolves names concurrently, with a 10 s timeout each. Rejects only with the abort reason. */
export async function resolveNames(
  names: Iterable<string>,
  { lookup, signal, onNext }: ResolveNamesOptions,
): Promise<ResolvedNames> {
  const queue = [...new Set(names)].sort();
  const all = queue.length;
  const found = new Map<string, readonly string[]>();
  const failed = new Map<string, string>();
  const work = async () => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      const host = name;
      onNext(all - queue.length - 1, all);
      try {
        const addresses = await new NameLookup(() => lookup(host), monotonicClock).find(signal);
        found.set(host, addresses.toSorted());
      } catch (error) {
        signal.throwIfAborted();
        failed.set(host, errorMessage(error));
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return {
    addresses: { get: (host) => found.get(host) },
    failures: new Map([...failed].sort(([a], [b]) => a < b ? -1 : 1)),
  };
}
