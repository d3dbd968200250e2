/**
 * Notices that the process has run out of file descriptors, and checks every port as soon as some
 * are free again. Any port may have stopped accepting meanwhile, and there can be too many to probe
 * them all every few seconds.
 */
import { freeDescriptors } from "../../../base/util/free_descriptors.ts";

/** In milliseconds. */
const POLL_INTERVAL = 500;

/** The most ports that are checked at once. */
const MAX_CHECKS = 32;

/** A check needs two descriptors, and leaves as many to others. */
const DESCRIPTORS_PER_CHECK = 4;

interface WatchedPort {
  /** Reopens the port if it does not accept. Never rejects. */
  checkNow(): Promise<void>;
}

class ShortageWatch {
  readonly #ports = new Set<WatchedPort>();
  #timer: ReturnType<typeof setInterval> | undefined;
  #hasRunOut = false;
  #isChecking = false;

  add(port: WatchedPort): void {
    if (this.#ports.size === 0) this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL);
    this.#ports.add(port);
  }

  delete(port: WatchedPort): void {
    this.#ports.delete(port);
    if (this.#ports.size === 0) clearInterval(this.#timer);
  }

  /** Call it where a shortage may be too brief for the poll. Takes a few microseconds. */
  sample(): void {
    this.#hasRunOut ||= freeDescriptors(1) === 0;
  }

  /** Reports evidence of a shortage that may be over already. */
  suspect(): void {
    this.#hasRunOut = true;
  }

  async #poll(): Promise<void> {
    this.sample();
    if (!this.#hasRunOut || this.#isChecking) return;
    const free = freeDescriptors(MAX_CHECKS * DESCRIPTORS_PER_CHECK);
    const length = Math.floor(free / DESCRIPTORS_PER_CHECK);
    if (length === 0) return;
    this.#hasRunOut = false;
    this.#isChecking = true;
    const queue = [...this.#ports].values();
    await Promise.all(Array.from({ length }, async () => {
      for (const port of queue) await port.checkNow();
    }));
    this.#isChecking = false;
  }
}

/** Polls only while a port is open. */
export const shortages: ShortageWatch = new ShortageWatch();
