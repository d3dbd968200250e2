/**
 * Connects to the first of several addresses that accepts, as in RFC 8305. The runtime's own
 * fallback abandons an address when it tries the next, which fails on a slow link.
 */
import { isIP, type Socket } from "node:net";

/** How long an address may be silent before the next is tried too, in milliseconds. */
const ATTEMPT_DELAY = 250;
/** Each running attempt holds a file descriptor. */
const MAX_ATTEMPTS = 4;
/** Connection limits count one descriptor for each race, so the others have a limit of their own. */
const MAX_EXTRA_ATTEMPTS = 32;
/** At that limit, a silent attempt is replaced after this many milliseconds. */
const REPLACE_AFTER = 1500;

/** The running attempts of each race in the process that has had several at once. */
const overlapping = new Set<ReadonlySet<AbortController>>();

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
    overlapping.delete(running);
  }

  function onAbort(): void {
    stop();
    reject(signal.reason);
  }

  function onSilence(waited: number): void {
    if (extraAttempts() < MAX_EXTRA_ATTEMPTS) overlapping.add(running);
    else if (waited >= REPLACE_AFTER) abandon([...running].at(-1)!);
    else {
      timer = setTimeout(onSilence, ATTEMPT_DELAY, waited + ATTEMPT_DELAY);
      return;
    }
    void tryNext();
  }

  async function tryNext(): Promise<void> {
    clearTimeout(timer);
    // The oldest attempt stays, so that one can succeed however long the round trip is.
    const [, secondOldest] = running;
    if (running.size === MAX_ATTEMPTS) abandon(secondOldest!);
    const address = untried.shift()!;
    if (untried.length > 0) timer = setTimeout(onSilence, ATTEMPT_DELAY, ATTEMPT_DELAY);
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

function extraAttempts(): number {
  return overlapping.values().reduce((sum, running) => sum + running.size - 1, 0);
}

/** Keeps the order within each IP version, so that a broken version delays only one attempt. */
function alternateFamilies(addresses: readonly string[]): string[] {
  const families = [...Map.groupBy(addresses, (address) => isIP(address)).values()];
  return addresses.flatMap((_, index) => families.flatMap((family) => family[index] ?? []));
}
