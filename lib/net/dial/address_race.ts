/**
 * Connects to the first of several addresses that accepts, as in RFC 8305. The runtime's own
 * fallback abandons an address when it tries the next, which fails on a slow link.
 */
import { isIP, type Socket } from "node:net";

/** How long an address may be silent before the next is tried too, in milliseconds. */
const ATTEMPT_DELAY = 250;
/** Each running attempt holds a file descriptor. */
const MAX_ATTEMPTS = 4;

/**
 * Needs at least one address. `connect` must reject when its signal aborts before it has connected.
 * Rejects with the signal's reason, or with the error of the earliest address that failed.
 */
export function raceAddresses(
  addresses: readonly string[],
  connect: (address: string, signal: AbortSignal) => Promise<Socket>,
  signal: AbortSignal,
): Promise<Socket> {
  if (signal.aborted) return Promise.reject(signal.reason);
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const untried = alternateFamilies(addresses);
  const running = new Set<AbortController>();
  const errors: unknown[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;

  function abandon(attempt: AbortController): void {
    running.delete(attempt);
    attempt.abort();
  }

  function stop(): void {
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
    running.forEach(abandon);
  }

  function onAbort(): void {
    stop();
    reject(signal.reason);
  }

  async function tryNext(): Promise<void> {
    clearTimeout(timer);
    // The oldest attempt stays, so that one can succeed however long the round trip is.
    const [, secondOldest] = running;
    if (running.size === MAX_ATTEMPTS) abandon(secondOldest!);
    const address = untried.shift()!;
    if (untried.length > 0) timer = setTimeout(tryNext, ATTEMPT_DELAY);
    const attempt = new AbortController();
    running.add(attempt);
    try {
      const socket = await connect(address, attempt.signal);
      if (!running.delete(attempt)) return void socket.destroy();
      resolve(socket);
    } catch (error) {
      if (!running.delete(attempt)) return;
      errors[addresses.indexOf(address)] = error;
      if (untried.length > 0) return tryNext();
      if (running.size > 0) return;
      reject(errors.find((one) => one !== undefined));
    }
    stop();
  }

  signal.addEventListener("abort", onAbort);
  void tryNext();
  return promise;
}

/** Keeps the order within each IP version, so that a broken version delays only one attempt. */
function alternateFamilies(addresses: readonly string[]): string[] {
  const families = [...Map.groupBy(addresses, (address) => isIP(address)).values()];
  return addresses.flatMap((_, index) => families.flatMap((family) => family[index] ?? []));
}
