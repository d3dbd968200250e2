/**
 * Finds stalled readers a few at a time. A stall shows only once the socket's send buffer is full,
 * and hundreds of transfers that advance together would exhaust the memory before the first did.
 * So when too much may be unread, a few samples run ahead while the other transfers wait.
 */

import type { TunnelTarget } from "../../../../base/model/tunnel.ts";
import { MIB, type ProcessTally, SOCKET_BUFFER, Tally } from "./tally.ts";

/** The bytes of a process that may be unread before a check begins. */
const BUDGET = 128 * MIB;
/** A connection with fewer unchecked bytes never waits. */
const SMALL = 32_768;
/** Backends that hold little never wait. They may hold this many bytes between them. */
const BYSTANDERS = 32 * MIB;
const SAMPLES = 4;
/** A socket that takes this many bytes without blocking is being read. */
const PROOF = 2 * SOCKET_BUFFER;
/** The part of the bytes that counts after such a proof. */
const PROVEN_PART = 1 / 4;
/** A check ends if it finds no stall for this many milliseconds, or runs too slowly to find one. */
const PATIENCE = 2500;
const MIN_BYTES_PER_MS = 4000;
const MIN_MEASURED_MS = 500;
/** While waiting readers get more bytes than this between reviews, the samples cannot run ahead. */
const MAX_LATE = MIB;
/** Bytes for the answers that may finish after one review, while the others wait. */
const BATCH = 64 * MIB;

/** One connection. Only its {@link ReaderCheck} changes the fields. */
export class Reader {
  unchecked = 0;
  counted = 0;
  /** It does not wait while it has fewer unchecked bytes than this. */
  allowance = SMALL;
  isProven = false;
  hasMoved = false;

  /** `proceed` is called when a wait is over. */
  constructor(readonly target: TunnelTarget, readonly proceed: () => void) {}
}

/** The readers of one site. Times are in milliseconds. */
export class ReaderCheck {
  readonly #tally: Tally;
  readonly #stalls: { readonly isFull: boolean };
  readonly #bytesByTarget = new Map<TunnelTarget, number>();
  /** Those that count, oldest first. */
  readonly #readers = new Set<Reader>();
  readonly #samples = new Set<Reader>();
  readonly #waiting = new Set<Reader>();
  #takesNewest = false;
  /** Since the check began, last found a stall, or could not run its samples. */
  #progress = { since: 0, bytes: 0 };
  /** Bytes that reached waiting readers since the last review, from their earlier grants. */
  #lateBytes = 0;
  /** The most that a sample took before its data ended. Zero if transfers seem to go on. */
  #answerSize = 0;

  constructor(process: ProcessTally, stalls: { readonly isFull: boolean }) {
    this.#tally = new Tally(process);
    this.#stalls = stalls;
  }

  wrote(reader: Reader, bytes: number): void {
    reader.unchecked += bytes;
    reader.hasMoved = true;
    if (reader.unchecked < SMALL) return;
    if (this.#samples.has(reader)) this.#progress.bytes += bytes;
    if (this.#waiting.has(reader)) this.#lateBytes += bytes;
    if (reader.unchecked >= PROOF) {
      reader.isProven = true;
      if (this.#samples.has(reader)) this.#answerSize = 0;
      return this.clear(reader);
    }
    const part = reader.isProven ? PROVEN_PART : 1;
    this.#readers.add(reader);
    this.#count(reader, Math.ceil(part * Math.min(reader.unchecked, SOCKET_BUFFER)));
  }

  /** Returns whether the reader may be sent more. If not, it waits. */
  admit(reader: Reader, clock: { now(): number }): boolean {
    if (reader.unchecked < reader.allowance) return true;
    if (!this.#isNeeded || this.#samples.has(reader)) return true;
    if (!this.#waiting.has(reader) && this.#isBystander(reader)) return true;
    if (this.#waiting.size === 0) this.#restart(clock.now());
    this.#waiting.add(reader);
    this.#advance();
    return false;
  }

  /** The socket's buffer is full, so the reader's bytes now count as a stall. */
  blocked(reader: Reader, now: number): void {
    if (this.#samples.has(reader)) this.#restart(now);
    this.clear(reader);
  }

  /** Stops counting what a reader has been sent, and ends its wait. */
  clear(reader: Reader): void {
    reader.unchecked = 0;
    reader.allowance = SMALL;
    if (reader.counted === 0) return;
    this.#count(reader, 0);
    this.#readers.delete(reader);
    this.#samples.delete(reader);
    if (this.#waiting.delete(reader)) reader.proceed();
    this.#advance();
  }

  /** Call it about once a second. */
  review(now: number): void {
    if (this.#waiting.size === 0 && this.#samples.size === 0) this.#answerSize = 0;
    if (this.#lateBytes > MAX_LATE || this.#samples.size === 0) this.#restart(now);
    else this.#judge(now);
    this.#lateBytes = 0;
    this.#advance();
  }

  #judge(now: number): void {
    for (const sample of [...this.#samples]) {
      if (!sample.hasMoved) {
        this.#answerSize = Math.max(this.#answerSize, sample.unchecked);
        this.clear(sample);
      }
      sample.hasMoved = false;
    }
    if (this.#waiting.size === 0 || !this.#isFutile(now)) return;
    if (this.#answerSize > 0) return this.#releaseBatch();
    for (const reader of this.#waiting) this.#release(reader);
    // The samples keep their lead for the next check.
    for (const reader of this.#readers.difference(this.#samples)) this.clear(reader);
  }

  /** Answers that fit their buffers count only once they end, so they must not all end together. */
  #releaseBatch(): void {
    const size = Math.min(this.#answerSize, SOCKET_BUFFER);
    for (const reader of this.#readers.difference(this.#waiting).difference(this.#samples)) {
      if (!reader.hasMoved) this.clear(reader);
      reader.hasMoved = false;
    }
    for (const reader of [...this.#waiting].slice(0, Math.ceil(BATCH / size))) {
      reader.allowance = reader.unchecked + size;
      this.#release(reader);
    }
  }

  #restart(now: number): void {
    this.#progress = { since: now, bytes: 0 };
  }

  #isFutile(now: number): boolean {
    const elapsed = now - this.#progress.since;
    const isSlow = elapsed >= MIN_MEASURED_MS && this.#progress.bytes < elapsed * MIN_BYTES_PER_MS;
    return isSlow || elapsed >= PATIENCE;
  }

  get #isNeeded(): boolean {
    return this.#tally.exceeds(BUDGET) || this.#stalls.isFull;
  }

  #isBystander({ target }: Reader): boolean {
    const part = Math.min(BYSTANDERS, this.#tally.bytes) / this.#bytesByTarget.size;
    return this.#bytesByTarget.get(target)! < part;
  }

  #count(reader: Reader, bytes: number): void {
    const ofTarget = (this.#bytesByTarget.get(reader.target) ?? 0) + bytes - reader.counted;
    if (ofTarget > 0) this.#bytesByTarget.set(reader.target, ofTarget);
    else this.#bytesByTarget.delete(reader.target);
    this.#tally.add(bytes - reader.counted);
    reader.counted = bytes;
  }

  #advance(): void {
    if (!this.#isNeeded) {
      for (const reader of this.#waiting) this.#release(reader);
      return;
    }
    while (this.#waiting.size > 0 && this.#samples.size < SAMPLES && !this.#stalls.isFull) {
      // Both ends are served, so that a new transfer does not wait behind all the stalled ones.
      this.#takesNewest = !this.#takesNewest;
      const waiting = [...this.#readers].filter((reader) => this.#waiting.has(reader));
      const reader = waiting.at(this.#takesNewest ? -1 : 0)!;
      this.#samples.add(reader);
      this.#release(reader);
    }
  }

  #release(reader: Reader): void {
    this.#waiting.delete(reader);
    reader.proceed();
  }
}
