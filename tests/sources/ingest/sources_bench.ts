/**
 * A source registry with a fake clock, an in-memory disk and the real guard.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { ReceiveSettings, XdsSourceSettings } from "../../../lib/base/model/settings.ts";
import type {
  SourceStore,
  StoredSource,
  ValidationResult,
} from "../../../lib/sources/ingest/received.ts";
import type {
  SourceConnection,
  SourceStreamInfo,
} from "../../../lib/sources/ingest/source_connection.ts";
import type { SourceEvent } from "../../../lib/sources/ingest/source_events.ts";
import { Sources } from "../../../lib/sources/ingest/sources.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { resource } from "../../core/snapshot/snapshots.ts";
import type { SourceMerge } from "../../../lib/sources/ingest/source_context.ts";
import type { Collections } from "../../../lib/core/snapshot/collection.ts";

export const TYPE = "istio/networking/v1alpha3/serviceentries";

export const RECEIVE: ReceiveSettings = {
  address: "127.0.0.1:0",
  insecure: false,
  from: [],
  tokens: {},
  merge: "refuse",
  collections: [],
};

export const PULL: XdsSourceSettings = {
  url: "xds://127.0.0.1:1",
  address: "127.0.0.1:1",
  headers: {},
  namespaces: [],
};

/** A merge that finds no conflicts. */
export const NO_MERGE: SourceMerge = {
  allow: () => {},
  setGrants: () => {},
  conflictsOf: () => undefined,
  takeChanges: () => ({ keys: new Map(), sources: [] }),
};

/** Creates a full push of exactly these names. */
export function push(...names: string[]): Extract<ValidationResult, { kind: "accepted" }> {
  return {
    kind: "accepted",
    head: { type: TYPE, nonce: "n", version: "v", incremental: false },
    kindName: "ServiceEntry",
    resources: names.map((name) => ({
      resource: resource(name, "x"),
      upstreamVersion: `${name}@1`,
    })),
    removed: [],
    findings: [],
  };
}

export const many = (count: number) => Array.from({ length: count }, (_, n) => `a/svc-${n}`);

/** A source store that saves immediately unless `hanging` or `failing` is set. */
export class Disk implements SourceStore {
  readonly sources = new Map<string, StoredSource>();
  failing: Error | undefined;
  hanging = false;
  load = () => Promise.resolve([...this.sources.values()]);
  save(source: StoredSource): Promise<void> {
    if (this.hanging) return new Promise(() => {});
    if (this.failing !== undefined) return Promise.reject(this.failing);
    this.sources.set(source.name, source);
    return Promise.resolve();
  }
  remove(name: string): Promise<void> {
    this.sources.delete(name);
    return Promise.resolve();
  }
  findings = () => [];
}

export class Bench implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly events: SourceEvent[] = [];
  readonly allowed: string[] = [];
  /** The collections in effect, by source. */
  readonly effect = new Map<string, Collections>();
  readonly offers: string[] = [];
  readonly sources: Sources;

  constructor(readonly disk = new Disk()) {
    this.sources = new Sources({
      store: disk,
      clock: this.clock,
      onEvent: (event) => this.events.push(event),
      onHold: () => {},
      merge: {
        ...NO_MERGE,
        allow: (name, namespaces) => this.allowed.push(`${name}: ${namespaces.join(" ")}`),
      },
      publisher: {
        guardLimit: 0.5,
        pause: () => new DisposableStack(),
        offer: (name, collections) => {
          this.#put(name, collections);
          this.offers.push(`${name}: ${this.names(name).join(" ")}`);
        },
      },
    });
  }

  #put(name: string, collections: Collections | undefined): void {
    if (collections === undefined) this.effect.delete(name);
    else this.effect.set(name, collections);
  }

  get held() {
    return this.sources.holds();
  }

  /** Confirms the hold. Expects exactly one held source. */
  confirm(): void {
    this.held[0]!.confirm();
  }

  connect(name: string, more: Partial<SourceStreamInfo> = {}) {
    const connected = this.sources.connect({ name, address: "127.0.0.1", end: () => {}, ...more });
    assert(typeof connected.refused !== "string", "the source is admitted");
    return connected as SourceConnection;
  }

  names(source: string): string[] {
    return Array.from(this.effect.get(source)?.get("ServiceEntry") ?? [], ({ name }) => name);
  }

  get logged(): string[] {
    return this.events.map(({ kind, name }) => `${name} ${kind}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const disposed = this.sources[Symbol.asyncDispose]();
    await this.clock.advance(2000); // the timeout for a hanging save
    await disposed;
    assertEquals(this.clock.sleeping, 0, "no timer remains");
  }
}

export function bench(
  rules: { receive?: ReceiveSettings; pull?: readonly XdsSourceSettings[] } = {},
) {
  const made = new Bench();
  made.sources.configure({ receive: RECEIVE, pull: [], ...rules });
  return made;
}

export const SIGNAL = new AbortController().signal;
export const take = (source: SourceConnection, ...names: string[]) =>
  source.take([push(...names)], SIGNAL);

/** Connects a source that delivers these ServiceEntries as its complete state. */
export async function sync(on: Bench, name: string, ...names: string[]): Promise<SourceConnection> {
  const source = on.connect(name);
  source.requested!([TYPE]);
  await take(source, ...names);
  await settle();
  return source;
}

/** Starts another registry on a copy of the disk, as after a crash. */
export async function restarted(before: Bench, receive: ReceiveSettings = RECEIVE): Promise<Bench> {
  const after = new Bench();
  before.disk.sources.forEach((source, name) => after.disk.sources.set(name, source));
  await after.sources.load({ served: new Map(), origins: new Map() });
  after.sources.configure({ receive, pull: [] });
  return after;
}
