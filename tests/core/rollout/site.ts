/** A rollout on a simulated disk, with peers that use the real protocol state machines. */
import type { PushSettings, Settings } from "../../../lib/base/model/settings.ts";
import { collectionsFor } from "../../../lib/core/server/collections.ts";
import { McpSourceMachine } from "../../../lib/core/protocol/mcp/source.ts";
import type { Member } from "../../../lib/core/rollout/member.ts";
import { Rollout, type RolloutOptions } from "../../../lib/core/rollout/rollout.ts";
import { RolloutStore } from "../../../lib/core/rollout/rollout_store.ts";
import type { Collection } from "../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { Membership } from "../../../lib/core/server/session/membership.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { SimulatedDisk } from "../store/simulated_disk.ts";
import { SETTINGS, snapshotOf } from "../snapshot/snapshots.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";

/** The hold time of a {@link Site}, in milliseconds. */
export const HOLD = 1000;

/** Creates a rollout that follows `cache`. By default it has no members and a fake clock. */
export function rolloutOn(cache: SnapshotCache, options: Partial<RolloutOptions> = {}): Rollout {
  const { clock = new FakeClock() } = options;
  const now = () => clock.now();
  const store = new RolloutStore("/store", { files: new SimulatedDisk(), now });
  const history = new MemoryStore({ keep: 3, now });
  return new Rollout({ cache, clock, store, history, members: () => [], ...options });
}

/** Returns settings with a peer rule for each of these waves. */
export function wavesOf(waves: readonly number[], push: Partial<PushSettings> = {}): Settings {
  return {
    ...SETTINGS,
    peers: waves.map((wave) => ({ match: { id: `${wave}` }, namespaces: [], labels: {}, wave })),
    push: { ...SETTINGS.push, waves: { advance: "auto", hold: HOLD }, ...push },
  };
}

/** Formats a collection as `a=1 b=2`. */
function textOf(collection: Collection): string {
  const decoder = new TextDecoder();
  return Array.from(collection, ({ name, bytes }) => `${name}=${decoder.decode(bytes)}`).join(" ");
}

let keys = 0;

/**
 * An MCP sink. If `strict`, it NACKs content that contains `bad`. If `frozen`, it never responds.
 */
export class ModelSink {
  strict = false;
  frozen = false;
  /** The states that the sink has accepted, in order. */
  readonly had: string[] = [];
  #key!: number;
  #machine!: McpSourceMachine;
  #membership!: Membership;

  constructor(readonly wave: number, readonly name: string) {
    this.reconnect();
  }

  get member(): Member {
    const { name, wave } = this;
    return { key: this.#key, name, wave, ...this.#membership.ackStateFor(wave) };
  }

  reconnect(): void {
    this.#key = ++keys;
    this.#machine = new McpSourceMachine({ prefix: "n", resolver: collectionsFor("empty") });
    this.#membership = new Membership(() => this.#machine.replySummary());
    this.#sendRequest("", false);
  }

  /** Receives and answers all pending pushes. */
  follow(rollout: Pick<Rollout, "of"> & Partial<Pick<Rollout, "refused">>): void {
    const whole = rollout.of(this.wave)!;
    const { snapshot, step } = this.#membership.chooseVariant(whole, () => "")
      ? whole.variant!
      : whole;
    this.#machine.retarget(snapshot);
    this.#membership.setDesired({ wave: this.wave, step: step!, id: snapshot.id, view: snapshot });
    for (let push; !this.frozen && (push = this.#machine.next());) {
      const { content } = push;
      const text = textOf(content.kind === "full" ? content.collection : content.diff.to);
      const isNack = this.strict && text.includes("bad");
      this.#sendRequest(push.nonce, isNack);
      if (isNack) {
        this.#membership.recordNack(step);
        rollout.refused?.(this.member);
      } else if (text !== this.had.at(-1)) this.had.push(text);
    }
  }

  #sendRequest(responseNonce: string, isNack: boolean): void {
    this.#machine.receive(requestResourcesCodec.decode(requestResourcesCodec.encode({
      sinkNode: { id: this.name },
      collection: "istio/networking/v1alpha3/serviceentries",
      responseNonce,
      ...(isNack && { errorDetail: { code: 3, message: "no" } }),
    })));
  }
}

/** Three waves of five sinks, all starting at `a=1`. */
export class Site implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly history = new MemoryStore({ keep: 3, now: () => 0 });
  disk = new SimulatedDisk();
  sinks = [1, 2, 3].flatMap((wave) => [..."abcde"].map((one) => new ModelSink(wave, wave + one)));
  store!: RolloutStore;
  rollout!: Rollout;
  #cache!: SnapshotCache;
  #newest!: Snapshot;

  private constructor(public settings: Settings) {}

  static async start(push: Partial<PushSettings> = {}, waves = [1, 2, 3]): Promise<Site> {
    const site = new Site(wavesOf(waves, push));
    site.sinks = site.sinks.filter(({ wave }) => waves.includes(wave));
    await site.#open();
    await site.publish({ a: "1" });
    await site.run(1100);
    return site;
  }

  sink(name: string): ModelSink {
    return this.sinks.find((one) => one.name === name)!;
  }

  /** The content served to each wave. */
  get served(): string[] {
    return this.rollout.status().waves.map(({ wave }) =>
      textOf(this.rollout.of(wave)!.snapshot.collections.get("ServiceEntry")!)
    );
  }

  get phases(): string[] {
    return this.rollout.status().waves.map(({ phase }) => phase);
  }

  get alerts(): string[] {
    return this.rollout.status().alerts.map(({ kind }) => kind);
  }

  /** Publishes a snapshot of these entries and returns its id. */
  async publish(entries: Readonly<Record<string, string>>): Promise<string> {
    this.#newest = snapshotOf(entries, this.settings);
    await this.history.save(this.#newest, { signal: new AbortController().signal });
    this.#cache.publish({ snapshot: this.#newest, changedAt: this.clock.now() });
    return this.#newest.id;
  }

  /** Advances the clock while the sinks answer pushes. */
  async run(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 100) {
      for (const sink of this.sinks) sink.follow(this.rollout);
      await this.clock.advance(100);
    }
  }

  /** Restarts the rollout on `disk` and reconnects every sink. */
  async restart(disk = this.disk.afterKill()): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.disk = disk;
    await this.#open();
    this.#cache.publish({ snapshot: this.#newest, changedAt: this.clock.now() });
    for (const sink of this.sinks) sink.reconnect();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.rollout[Symbol.asyncDispose]();
  }

  async #open(): Promise<void> {
    this.#cache = new SnapshotCache();
    this.store = new RolloutStore("/store", { files: this.disk, now: () => 0 });
    const { clock, history, store } = this;
    const members = () => this.sinks.map(({ member }) => member);
    this.rollout = rolloutOn(this.#cache, { clock, history, store, members });
    await this.rollout.restore();
  }
}
