/**
 * Fixtures for xDS source tests: an in-memory registry, fake server streams and a fake clock.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { TaskSet } from "../../core/plugin/task_set.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { validatePush } from "../../../lib/sources/ingest/validate/validate_push.ts";
import type { ValidationResult } from "../../../lib/sources/ingest/received.ts";
import type {
  SourceConnection,
  SourceConnector,
  SourceStreamInfo,
  TakeResult,
} from "../../../lib/sources/ingest/source_connection.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import { type PullContext, PullLink, type PullTarget } from "../../../lib/sources/xds/link.ts";
import type { PushStream } from "../../../lib/core/net/grpc/push_stream.ts";
import { Sender } from "../../../lib/core/net/grpc/sender.ts";
import {
  type DeltaDiscoveryRequest,
  deltaDiscoveryRequestCodec,
  deltaDiscoveryResponseCodec,
  type DiscoveryRequest,
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
} from "../../../lib/base/wire/messages.ts";
import { mcpResource } from "../ingest/pushes.ts";
import { FakeClock, FakeStream, settle } from "../../core/net/fakes.ts";
import { Blocks } from "../../../lib/base/model/blocks.ts";

/** The default type URL of responses. */
export const SERVICE_ENTRY = "networking.istio.io/v1/ServiceEntry";

/** The default pull target. */
export const TARGET: PullTarget = {
  url: "xds://upstream.example:15010",
  host: "upstream.example",
  port: 15010,
  headers: { "x-site": "fra" },
};

type Accepted = Extract<ValidationResult, { kind: "accepted" }>;

/** Stores each source's resources by kind, as a map from name to upstream version. */
export class MemoryRegistry implements SourceConnector {
  readonly sets = new Map<string, Map<string, Map<string, string>>>();
  readonly log: string[] = [];
  readonly introductions: SourceStreamInfo[] = [];
  connected = 0;
  refuse: string | undefined;
  /** If set, `take` fails with this message and stores nothing. */
  fault: string | undefined;

  connect(source: SourceStreamInfo): SourceConnection | { readonly refused: string } {
    this.introductions.push(source);
    if (this.refuse !== undefined) return { refused: this.refuse };
    this.connected++;
    const kinds = this.sets.get(source.name) ?? new Map<string, Map<string, string>>();
    this.sets.set(source.name, kinds);
    return {
      name: source.name,
      namespaces: [],
      cautious: false,
      initialVersions: (type) => Object.fromEntries(kinds.get(type.split("/").at(-1)!) ?? []),
      blocks: Blocks.NONE,
      onBlocks: () => {},
      take: async (results) =>
        (await Promise.all(results.map((one) => this.#take(kinds, one)))).at(-1),
      refused: ({ head, message }) => void this.log.push(`refused ${head.nonce}: ${message}`),
      [Symbol.dispose]: () => void this.connected--,
    };
  }

  /** Returns the sorted names of a source's resources of one kind. */
  names(kind = "ServiceEntry", url = TARGET.url): string[] {
    return [...this.sets.get(url)?.get(kind)?.keys() ?? []].sort();
  }

  async #take(kinds: Map<string, Map<string, string>>, result: Accepted): Promise<TakeResult> {
    await Promise.resolve();
    if (this.fault !== undefined) return { ok: false, message: this.fault };
    const { head, kindName, resources, removed } = result;
    this.log.push(`took ${head.nonce}`);
    const set = new Map(head.incremental ? kinds.get(kindName!) : []);
    for (const name of removed) set.delete(name);
    for (const { resource, upstreamVersion } of resources) set.set(resource.name, upstreamVersion);
    kinds.set(kindName!, set);
    return { ok: true };
  }
}

/** The server side of a fake ADS stream. */
export class ServedStream extends FakeStream {
  override readonly path: string;
  #read = 0;

  constructor(path: string) {
    super();
    this.path = path;
  }

  get variant(): "sotw" | "delta" {
    return this.path.endsWith("DeltaAggregatedResources") ? "delta" : "sotw";
  }

  /** Returns the requests written since the last call. */
  requests(): (DiscoveryRequest & DeltaDiscoveryRequest)[] {
    const codec = this.variant === "delta" ? deltaDiscoveryRequestCodec : discoveryRequestCodec;
    const fresh = this.written.slice(this.#read);
    this.#read = this.written.length;
    return fresh.map((bytes) => codec.decode(bytes) as DiscoveryRequest & DeltaDiscoveryRequest);
  }

  /** Sends a response in the stream's variant. Each name includes a version, as in `shop/a@1`. */
  respond(nonce: string, names: readonly string[] = [], more: Partial<Response> = {}): void {
    const { type = SERVICE_ENTRY, removed = [], controlPlane = "" } = more;
    const resources = names.map((text) => {
      const [name, version] = text.split("@") as [string, string];
      // Validation rejects a name without a namespace.
      const value = mcpResourceCodec.encode(mcpResource(name, undefined, { version }));
      return { name, version, resource: { typeUrl: MCP_RESOURCE_TYPE_URL, value } };
    });
    const head = {
      typeUrl: type,
      nonce,
      ...(controlPlane === "" ? {} : { controlPlane: { identifier: controlPlane } }),
    };
    this.request(
      this.variant === "sotw"
        ? discoveryResponseCodec.encode({
          ...head,
          versionInfo: `v-${nonce}`,
          resources: resources.map(({ resource }) => resource),
        })
        : deltaDiscoveryResponseCodec.encode({ ...head, resources, removedResources: removed }),
    );
  }

  /** Ends the stream with an error status. */
  fail(failure: string): void {
    this.failure = failure;
    this.leave();
  }
}

interface Response {
  readonly type: string;
  readonly removed: readonly string[];
  readonly controlPlane: string;
}

/** Pull links whose DNS results and streams are controlled by the test. */
export class PullBench implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly registry = new MemoryRegistry();
  readonly streams: ServedStream[] = [];
  readonly dialled: { host: string | undefined; headers: Readonly<Record<string, string>> }[] = [];
  readonly log: string[] = [];
  readonly sender = new Sender({ now: () => this.clock.now() });
  addresses: string[] | Error = ["192.0.2.1"];
  /** Overrides the outcome of a dial. If it returns undefined, a fake stream is opened. */
  dial: ((host: string | undefined) => Promise<PushStream> | undefined) | undefined;
  readonly pulls: TaskSet<PullTarget, PullLink>;

  constructor(options: Partial<PullContext> = {}) {
    this.pulls = new TaskSet((target) =>
      new PullLink(target, {
        connector: this.registry,
        validate: (bytes, options) => Promise.resolve(validatePush(bytes, options)),
        sender: this.sender,
        clock: this.clock,
        random: () => 0,
        instance: "edge-1",
        resolve: () =>
          this.addresses instanceof Error
            ? Promise.reject(this.addresses)
            : Promise.resolve(this.addresses),
        dial: ({ headers }, { host }, path, { signal }) => {
          this.dialled.push({ host, headers });
          const instead = this.dial?.(host);
          if (instead !== undefined) return instead;
          const stream = new ServedStream(path);
          signal.addEventListener("abort", () => stream.leave());
          this.streams.push(stream);
          return Promise.resolve(stream);
        },
        observer: {
          up: (_url, address, variant) => void this.log.push(`up ${address} ${variant}`),
          down: (_url, address, reason, retry) =>
            void this.log.push(`down ${address} for ${retry}: ${reason}`),
          learned: (_url, address, reason) => void this.log.push(`learned ${address}: ${reason}`),
        },
        ...options,
      })
    );
  }

  /** The newest stream. */
  get stream(): ServedStream {
    const stream = this.streams.at(-1);
    assert(stream !== undefined, "no stream was opened");
    return stream;
  }

  /** Starts pulling and returns the newest stream. */
  async start(...targets: PullTarget[]): Promise<ServedStream> {
    this.pulls.configure(targets.length === 0 ? [TARGET] : targets);
    await this.flush();
    return this.stream;
  }

  /** Runs pending work without advancing the clock. */
  async flush(): Promise<void> {
    const writes = () => this.streams.reduce((sum, { written }) => sum + written.length, 0);
    let before: number;
    do {
      before = writes();
      await settle();
    } while (writes() !== before);
  }

  /** Advances the clock and runs the resulting work. */
  async pass(ms: number): Promise<void> {
    await this.clock.pass(ms);
    await this.flush();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pulls[Symbol.asyncDispose]();
    this.sender[Symbol.dispose]();
  }
}

/** Returns a bench whose server does not support delta xDS. */
export async function sotwBench(): Promise<PullBench> {
  const bench = new PullBench();
  (await bench.start()).fail("UNIMPLEMENTED: unknown method DeltaAggregatedResources");
  await bench.pass(100);
  assertEquals(bench.stream.path, ADS_PATHS.sotw);
  return bench;
}
