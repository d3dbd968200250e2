/**
 * Fixtures for receiver tests: a receiver on a loopback port with a fake validator and registry, a
 * Pinnace dial-out, and a scripted source.
 *
 * @module
 */
import * as grpc from "@grpc/grpc-js";
import type { SinkStatus } from "../../../../lib/core/plugin/sink.ts";
import { RESOURCE_SINK_PATH } from "../../../../lib/core/server/services/method_paths.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import type {
  PushHead,
  PushValidator,
  ValidationResult,
} from "../../../../lib/sources/ingest/received.ts";
import { systemClock } from "../../../../lib/base/util/clock.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { dialTarget } from "../../../../lib/core/net/dial/dial_target.ts";
import {
  Receiver,
  type ReceiverOptions,
} from "../../../../lib/sources/receiver/stream/receiver.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import { SinkDialer } from "../../../../lib/core/dialout/dialer.ts";
import { TokenIndex } from "../../../../lib/core/net/auth/token_index.ts";
import type {
  SourceConnector,
  SourceStreamInfo,
} from "../../../../lib/sources/ingest/source_connection.ts";
import {
  mcpResourceCodec,
  type RequestResources,
  requestResourcesCodec,
  type Resources,
  resourcesCodec,
} from "../../../../lib/base/wire/messages.ts";
import { resourceOf, snapshotOf } from "../../../core/protocol/fixtures.ts";
import { type Call, Caller, Serving } from "../../../core/server/serving.ts";
import { now, until } from "../../../core/net/sockets.ts";
import { Blocks } from "../../../../lib/base/model/blocks.ts";

/** The ServiceEntry collection. */
export const ENTRIES = KINDS[0]!.collection;

/** The WorkloadEntry collection. */
export const WORKLOADS = KINDS[1]!.collection;

/** The fake registry's state for one source. */
export interface SourceRecord {
  /** Upstream versions by collection and resource name. */
  readonly held: Map<string, Record<string, string>>;
  streams: number;
  end: ((reason: string) => void) | undefined;
}

/** A fake validator that rejects a push if any resource has the version `bad`. */
export const fakeValidator: PushValidator = (bytes) => {
  let push: Resources;
  try {
    push = resourcesCodec.decode(bytes);
  } catch (error) {
    return Promise.resolve({ kind: "unreadable", message: `${(error as Error).message}` });
  }
  const head: PushHead = {
    type: push.collection,
    nonce: push.nonce,
    version: push.systemVersionInfo,
    incremental: push.incremental,
  };
  const resources = push.resources.map(({ metadata }) => ({
    resource: resourceOf(metadata!.name, "ours"),
    upstreamVersion: metadata!.version,
  }));
  const bad = resources.find(({ upstreamVersion }) => upstreamVersion === "bad");
  const result: ValidationResult = bad === undefined
    ? {
      kind: "accepted",
      head,
      kindName: KINDS.find(({ collection }) => collection === head.type)?.kind,
      resources,
      removed: push.incremental ? push.removedResources : [],
      findings: [],
    }
    : { kind: "refused", head, findings: [], message: `${bad.resource.name}: it is bad` };
  return Promise.resolve(result);
};

/** A receiver with a fake registry and a log of observer calls. */
export class Bench implements AsyncDisposable {
  readonly serving: Serving;
  readonly receiver: Receiver;
  readonly sender: Sender;
  readonly sources = new Map<string, SourceRecord>();
  readonly connected: SourceStreamInfo[] = [];
  readonly log: string[] = [];
  cautious = false;
  /** If set, saving a push fails with this reason. */
  unsaved: string | undefined;
  /** If set, saving a push waits for this promise. */
  saving: Promise<void> | undefined;
  refused: string | undefined;

  private constructor(serving: Serving, options: Partial<ReceiverOptions>) {
    this.serving = serving;
    this.sender = new Sender({ now });
    this.receiver = new Receiver({
      instance: "receiver-1",
      naming: { tokens: () => new TokenIndex([]), allowUnauthenticated: true, from: [] },
      collections: [ENTRIES, WORKLOADS],
      connector: this.#registry(),
      validate: fakeValidator,
      sender: this.sender,
      clock: systemClock,
      observer: {
        opened: ({ source }) => void this.log.push(`opened ${source}`),
        push: (_, { kind, head }) => void this.log.push(`push ${head.nonce} ${kind}`),
        acked: (_, { nonce }) => void this.log.push(`acked ${nonce}`),
        nacked: (_, { nonce }, { code, message }) =>
          void this.log.push(`nacked ${nonce} ${code} ${message}`),
        closed: ({ source }, reason) => void this.log.push(`closed ${source}: ${reason ?? "left"}`),
        denied: (_, reason) => void this.log.push(`denied: ${reason}`),
      },
      ...options,
    });
    this.receiver.serveOn(serving.server);
  }

  static async start(options: Partial<ReceiverOptions> = {}): Promise<Bench> {
    return new Bench(await Serving.start(), options);
  }

  /** Returns the upstream versions of a source's ServiceEntries, by name. */
  entries(source: string): Record<string, string> | undefined {
    return this.sources.get(source)?.held.get(ENTRIES);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.receiver[Symbol.asyncDispose]();
    await this.serving[Symbol.asyncDispose]();
    this.sender[Symbol.dispose]();
  }

  #registry(): SourceConnector {
    return {
      connect: (source) => {
        this.connected.push(source);
        if (this.refused !== undefined) return { refused: this.refused };
        const record = this.sources.get(source.name) ??
          { held: new Map(), streams: 0, end: undefined };
        this.sources.set(source.name, record);
        record.end?.("replaced by a newer stream from the same source");
        record.end = source.end;
        record.streams++;
        return {
          name: source.name,
          namespaces: source.namespaces ?? [],
          initialVersions: (collection) => record.held.get(collection) ?? {},
          cautious: this.cautious,
          collections: new Map(),
          blocks: Blocks.NONE,
          onBlocks: () => {},
          take: async (pushes, signal) => {
            await this.saving;
            if (this.unsaved !== undefined) return { ok: false, message: this.unsaved };
            if (signal.aborted) return { ok: false, message: "too late" };
            for (const { head: { type, incremental }, resources, removed } of pushes) {
              const set = incremental ? { ...record.held.get(type) } : {};
              for (const { resource, upstreamVersion } of resources) {
                set[resource.name] = upstreamVersion;
              }
              for (const name of removed) delete set[name];
              record.held.set(type, set);
            }
            return { ok: true };
          },
          refused: ({ message }) => void this.log.push(`refused ${message}`),
          [Symbol.dispose]: () => {
            record.streams--;
            if (record.end === source.end) record.end = undefined;
          },
        };
      },
    };
  }
}

/** An MCP source whose messages are scripted by the test. */
export class RawSource implements AsyncDisposable {
  readonly #ownedCaller: Caller | undefined;
  readonly call: Call;

  /** Opens the stream on the connection of `caller` if given, otherwise on a new connection. */
  constructor(
    port: number,
    headers: Readonly<Record<string, string>> = {},
    caller?: Pick<Caller, "call">,
  ) {
    this.#ownedCaller = caller === undefined ? new Caller(port) : undefined;
    const metadata = new grpc.Metadata();
    for (const [key, value] of Object.entries(headers)) metadata.set(key, value);
    this.call = (caller ?? this.#ownedCaller!).call(RESOURCE_SINK_PATH, metadata);
  }

  /** Requests received so far. */
  get requests(): RequestResources[] {
    return this.call.received.map((bytes) => requestResourcesCodec.decode(bytes));
  }

  /** Requests formatted as `? collection`, `+ nonce` (ACK) or `- nonce code message` (NACK). */
  get transcript(): string[] {
    return this.requests.map(({ collection, responseNonce, errorDetail }) => {
      if (errorDetail !== undefined) {
        return `- ${responseNonce} ${errorDetail.code} ${errorDetail.message}`;
      }
      return responseNonce === "" ? `? ${collection}` : `+ ${responseNonce}`;
    });
  }

  /** Sends a push of resources given as `name@version`. */
  push(nonce: string, resources: readonly string[] = [], more: Partial<Resources> = {}): this {
    this.call.send(resourcesCodec.encode({
      collection: ENTRIES,
      nonce,
      systemVersionInfo: `v${nonce}`,
      resources: resources.map(resourceMessage),
      ...more,
    }));
    return this;
  }

  /** Waits for a request with the given formatted text. */
  async waitFor(text: string): Promise<void> {
    await until(
      () => this.transcript.includes(text),
      `${text} is received; got ${this.transcript}`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.call.raw.cancel();
    await this.#ownedCaller?.[Symbol.asyncDispose]();
  }
}

function resourceMessage(text: string) {
  const [name, version] = text.split("@") as [string, string];
  return mcpResourceCodec.decode(mcpResourceCodec.encode({ metadata: { name, version } }));
}

/** A Pinnace that dials out to a receiver. */
export class PinnaceSource implements AsyncDisposable {
  readonly #cache = new SnapshotCache();
  readonly #sender = new Sender({ now });
  readonly #sessions: Sessions;
  readonly #dialer: SinkDialer;
  readonly events: string[] = [];
  #traffic: { readonly received: number } | undefined;

  /** Given several ports, the sink's host name resolves to one address per port. */
  constructor(ports: number | readonly number[], instance: string) {
    const routes = new Map([ports].flat().map((port, i) => [`192.0.2.${i + 1}`, port]));
    this.#sessions = new Sessions({
      targets: this.#cache,
      sender: this.#sender,
      clock: systemClock,
      observer: {
        opened() {},
        sent: (_, { type, content }) => void this.events.push(`sent ${type} ${content.kind}`),
        event: (_, event) => {
          if (event.kind === "ack") this.events.push(`ack ${event.type}`);
          if (event.kind === "nack") this.events.push(`nack ${event.type} ${event.message}`);
        },
        stalled() {},
        throttled() {},
        transitionOverdue() {},
        closed: (_, reason) => void this.events.push(`closed ${reason ?? "left"}`),
      },
    });
    const at = { name: "hub", host: "receiver.example", port: 9901, headers: {} };
    this.#dialer = new SinkDialer(
      { ...at, heartbeat: 30_000, collections: [], wave: 1 },
      {
        sessions: this.#sessions,
        clock: systemClock,
        random: () => 1, // Selects the shortest backoff.
        collections: () => collectionResolver({ unknownCollection: "empty" }),
        resolve: () => Promise.resolve([...routes.keys()]),
        instance,
        dial: async (target, address, path, options) => {
          const routed = { ...target, port: routes.get(address.host!)! };
          const stream = await dialTarget(routed, { host: "127.0.0.1" }, path, { ...options, now });
          this.#traffic = stream.traffic;
          return stream;
        },
        observer: { up() {}, down() {} },
        unresolved() {},
      },
    );
  }

  /** The status of its only sink. */
  get sink(): SinkStatus {
    return this.#dialer.status();
  }

  /** The bytes that have arrived on its newest stream. */
  get bytesReceived(): number {
    return this.#traffic?.received ?? 0;
  }

  /** Replaces the published ServiceEntries, given as versions by name. */
  publish(entries: Readonly<Record<string, string>>): void {
    const resources = Object.entries(entries).map(([name, version]) => ({
      name,
      version,
      bytes: mcpResourceCodec.encode({ metadata: { name, version } }),
    }));
    const collections = new Map([
      ["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources)],
    ]);
    this.#cache.publish({
      snapshot: { ...snapshotOf({}), collections },
      changedAt: systemClock.now(),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dialer[Symbol.asyncDispose]();
    this.#sender[Symbol.dispose]();
    this.#sessions[Symbol.dispose]();
  }
}
