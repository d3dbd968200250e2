/**
 * Keeps a source's ServiceEntries in step with what a registry's client reports. `retention.ts`
 * makes the decisions. This file gives it a clock and timers, saves the entries that it changes,
 * and reports its findings and held removals.
 */
import { describeHold } from "../../../core/safety/guard.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { ServiceSet, SourceContext } from "../../plugin/source.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { Catalogue } from "./catalogue.ts";
import type { RegistryFeed, RegistrySelection, RegistryService } from "./feed.ts";
import { type RegistryKeys, selectsService } from "./keys.ts";
import type { HeldLoss } from "./losses.ts";
import { Outbox } from "./outbox.ts";
import { Retention } from "./retention.ts";
import { entryOptions } from "./options.ts";

/** The least time between reports, so that a hold that grows by the service floods no log. */
export const REPORT_INTERVAL = 250;

/** The services that are handled before other work gets a turn: about 10 ms. */
export const SLICE_SIZE = 200;

/** Changes the state. A long change is a generator that yields after each service. */
type Change = (now: number) => Generator<void, void> | void;

export type MirrorContext = Pick<
  SourceContext,
  "name" | "clock" | "defaults" | "problems" | "guardLimit" | "onGuardLimit"
>;

export class RegistryMirror implements AsyncDisposable {
  readonly #context: MirrorContext;
  readonly #onError: (error: unknown) => void;
  readonly #outbox: Outbox;
  readonly #retention: Retention;
  readonly #expiry: Alarm;
  readonly #nextReport: Alarm;
  /** The connected time before the current connection, and the start of that connection. */
  #uptime = 0;
  #upSince: number | undefined;
  #reported = { version: "", time: -Infinity };
  #heldSince: number | undefined;
  /** The change in progress, and those that have arrived between its slices. */
  readonly #changes: Change[] = [];
  readonly #disposed = new AbortController();

  /** `onError` is called if a change cannot be applied. The mirror must then be replaced. */
  constructor(
    keys: RegistryKeys,
    context: MirrorContext,
    selection: RegistrySelection,
    set: ServiceSet,
    onError: (error: unknown) => void,
  ) {
    this.#context = context;
    this.#onError = onError;
    this.#outbox = new Outbox(set, onError);
    const options = entryOptions(keys, context.defaults, selection.filter);
    this.#retention = new Retention(new Catalogue(this.#outbox, options), {
      ...options,
      grace: keys.grace,
      guardLimit: context.guardLimit(),
      emptyHint: selection.emptyHint,
      selects: (names) => selectsService(keys, names.service ?? "") && selection.selects(names),
    });
    this.#expiry = new Alarm(context.clock, () => this.#step((now) => this.#retention.tick(now)));
    this.#nextReport = new Alarm(context.clock, () => this.#step());
    context.onGuardLimit(() =>
      this.#step((now) => this.#retention.setGuardLimit(context.guardLimit(), now, this.#isUp))
    );
    this.#step(() => this.#retention.load());
  }

  get #isUp(): boolean {
    return this.#upSince !== undefined;
  }

  get #now(): number {
    return this.#uptime + (this.#isUp ? this.#context.clock.now() - this.#upSince! : 0);
  }

  /** Returns the feed of one connection, which lasts until it is disposed. */
  connect(onSync: () => void): RegistryFeed & Disposable {
    const retention = this.#retention;
    let isOpen = true;
    const step = (change: Change) => isOpen ? this.#step(change) : undefined;
    return {
      sync: (services) => {
        if (isOpen && !this.#disposed.signal.aborted) onSync();
        step((now) => this.#sync(services, now));
      },
      update: (changed, removed = []) =>
        step((now) => {
          if (!this.#isUp) throw new TypeError("a registry client must call sync before update");
          retention.update(changed, removed, now);
        }),
      unreadable: (service, reason) => step(() => retention.unreadable(service, reason)),
      [Symbol.dispose]: () => {
        step((now) => {
          [this.#uptime, this.#upSince] = [now, undefined];
          retention.disconnected();
        });
        isOpen = false;
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed.abort();
    this.#expiry.set(Infinity);
    this.#nextReport.set(Infinity);
    await this.#outbox.settled();
  }

  *#sync(services: readonly RegistryService[], now: number): Generator<void, void> {
    this.#upSince ??= this.#context.clock.now();
    yield* this.#retention.sync(services, now);
    // The first save ends the warm-up, even if the registry is empty.
    this.#outbox.flush(true);
  }

  /** Applies a change at once, unless it or an earlier one takes several slices. */
  #step(change: Change = () => {}): void {
    if (!this.#disposed.signal.aborted && this.#changes.push(change) === 1) void this.#applyAll();
  }

  async #applyAll(): Promise<void> {
    const { signal } = this.#disposed;
    try {
      for (const change of this.#changes) {
        let count = 0;
        for (const _ of change(this.#now) ?? []) {
          if (++count % SLICE_SIZE !== 0) continue;
          await this.#context.clock.sleep(0, signal);
          if (signal.aborted) return;
        }
        this.#outbox.flush();
        this.#expiry.set((this.#upSince ?? Infinity) + this.#retention.deadline - this.#uptime);
        this.#report();
      }
    } catch (error) {
      this.#onError(error);
    } finally {
      this.#changes.length = 0;
    }
  }

  #report(): void {
    const { problemsVersion: version, held } = this.#retention;
    if (version === this.#reported.version) return;
    const time = this.#context.clock.now();
    const due = this.#reported.time + REPORT_INTERVAL;
    if (time < due) return this.#nextReport.set(due);
    const findings = this.#retention.findings();
    // The first problem is reported at once, together with the change that causes it.
    this.#reported = { version, time: findings.length > 0 || held ? time : -Infinity };
    this.#heldSince = held && (this.#heldSince ?? time);
    this.#context.problems({ findings, holds: held ? [this.#toHold(held, this.#heldSince!)] : [] });
  }

  #toHold({ digest, verdict }: HeldLoss, since: number) {
    const { name } = this.#context;
    const id = contentHash([name, digest]);
    const why = "none of them has registered again since the registry was reconnected";
    return {
      id,
      verdict,
      since,
      message: `source ${name} ${describeHold(verdict, why)}`,
      confirm: () => {
        this.#reported.time = -Infinity;
        this.#step((now) => {
          // The hold may have grown since it was reported.
          if (this.#retention.held?.digest === digest) this.#retention.confirm(now, this.#isUp);
        });
      },
    };
  }
}

/** A timer that can be moved. */
class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #time = Infinity;
  #abort: AbortController | undefined;

  /** `ring` must not throw. */
  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Replaces the time at which the alarm rings. Infinity turns it off. */
  set(time: number): void {
    if (time === this.#time) return;
    this.#abort?.abort();
    this.#time = time;
    if (time === Infinity) return;
    const { signal } = this.#abort = new AbortController();
    this.#clock.sleep(Math.max(0, Math.ceil(time - this.#clock.now())), signal).then(() => {
      if (signal.aborted) return;
      this.#time = Infinity;
      this.#ring();
    });
  }
}
