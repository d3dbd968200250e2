/**
 * Test servers for the probe: a real Pinnace server and one that misbehaves.
 *
 * @module
 */
import { combineObservers } from "../../../../lib/core/server/session/session_info.ts";
import { collectionResolver, typeUrlResolver } from "../../../../lib/core/protocol/resolve.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import { systemClock } from "../../../../lib/base/util/clock.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { emptySnapshot, makeSnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import {
  listen,
  type Listener,
  type ListenOptions,
} from "../../../../lib/core/net/listen/listener.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { addServices } from "../../../../lib/core/server/services/services.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import { contentHash } from "../../../../lib/base/wire/hash.ts";
import { mcpResourceCodec, serviceEntryCodec } from "../../../../lib/base/wire/messages.ts";
import type { Screen } from "../../../../lib/app/cli/output/terminal.ts";
import { SETTINGS } from "../../../core/snapshot/snapshots.ts";
import { HeldTimers } from "../../../held_timers.ts";

/** Returns a ServiceEntry resource with this host. */
export function entry(name: string, host: string): Resource {
  const body = serviceEntryCodec.pack({ hosts: [host], ports: [{ number: 80, name: "http" }] });
  const version = contentHash([new TextEncoder().encode(name + host)]);
  const bytes = mcpResourceCodec.encode({ metadata: { name, version }, body });
  return { name, version, bytes };
}

/** A real discovery server on a loopback port, backed by a snapshot cache. */
export class ProbedServer implements AsyncDisposable {
  readonly cache = new SnapshotCache();
  readonly sessions: Sessions;
  readonly #sender = new Sender({ now: () => performance.now() });
  readonly #server: PushServer;
  readonly #listener: Listener;

  private constructor(server: PushServer, listener: Listener) {
    this.#server = server;
    this.#listener = listener;
    this.sessions = new Sessions({
      targets: this.cache,
      sender: this.#sender,
      observer: combineObservers(),
      clock: systemClock,
    });
    const collections = collectionResolver({ unknownCollection: "error" });
    addServices(server, {
      sessions: this.sessions,
      instance: "edge-1",
      typeUrls: typeUrlResolver(),
      collections: () => collections,
    });
  }

  static async start(options: Pick<ListenOptions, "secure"> = {}): Promise<ProbedServer> {
    const now = () => performance.now();
    const server = new PushServer({ now });
    const listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now, ...options });
    return new ProbedServer(server, listener);
  }

  get address(): string {
    return `127.0.0.1:${this.#listener.address.port}`;
  }

  /** Publishes ServiceEntries, given as a map from name to host. */
  publish(hosts: Readonly<Record<string, string>>): void {
    const resources = Object.entries(hosts).map(([name, host]) => entry(name, host));
    const empty = emptySnapshot(SETTINGS);
    const collections = new Map(empty.collections);
    collections.set("ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources));
    const snapshot = makeSnapshot({ ...empty, collections });
    this.cache.publish({ snapshot, changedAt: Date.now() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener[Symbol.asyncDispose]();
    await this.#server[Symbol.asyncDispose]();
    this.sessions[Symbol.dispose]();
    this.#sender[Symbol.dispose]();
  }
}

/** Starts a server that passes each stream to `behave`. */
export async function badServer(
  behave: (stream: PushStream) => void,
): Promise<AsyncDisposable & { readonly address: string }> {
  const now = () => performance.now();
  const server = new PushServer({ now });
  const methods = [
    "/istio.mcp.v1alpha1.ResourceSource/EstablishResourceStream",
    "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources",
    "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources",
  ];
  for (const path of methods) server.addStream(path, behave);
  const listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  return {
    address: `127.0.0.1:${listener.address.port}`,
    async [Symbol.asyncDispose]() {
      await listener[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

/** A screen that records its output. */
export class RecordingScreen implements Screen {
  readonly isTerminal: boolean;
  readonly colours = false;
  readonly rows: number;
  readonly columns: number;
  text = "";
  readonly #closed = new AbortController();
  #readerClosed = false;

  constructor({ isTerminal = false, columns = 80, rows = 24 } = {}) {
    this.isTerminal = isTerminal;
    this.columns = columns;
    this.rows = rows;
  }

  size(): { columns: number; rows: number } | undefined {
    return this.isTerminal ? { columns: this.columns, rows: this.rows } : undefined;
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Simulates the reader leaving. As with a pipe, the next write detects it. */
  closeReader(): void {
    this.#readerClosed = true;
  }

  write(text: string): Promise<void> {
    if (this.#readerClosed) this.#closed.abort();
    else this.text += text;
    return Promise.resolve();
  }
}

/** Holds the timer of `--timeout 1h`, which the time spent connecting shortens. */
export function holdOneHourTimeout(): HeldTimers {
  return new HeldTimers(3_000_000, 3_600_000);
}
