/**
 * A sink dialer with fake streams and a fake clock.
 *
 * @module
 */
import { TaskSet } from "../plugin/task_set.ts";
import type { Dial } from "../../../lib/core/net/dial/dial_target.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { collectionResolver } from "../../../lib/core/protocol/resolve.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { Sender } from "../../../lib/core/net/grpc/sender.ts";
import { Sessions } from "../../../lib/core/server/session/sessions.ts";
import { SinkDialer } from "../../../lib/core/dialout/dialer.ts";
import type { SinkTarget } from "../../../lib/core/dialout/link.ts";
import {
  mcpResourceCodec,
  requestResourcesCodec,
  resourcesCodec,
} from "../../../lib/base/wire/messages.ts";
import { snapshotOf } from "../protocol/fixtures.ts";
import { FakeClock, FakeStream, settle } from "../net/fakes.ts";
import { quietObserver } from "../server/quiet_observer.ts";

/** The default sink target. */
export const SINK: SinkTarget = {
  name: "mesh-a",
  host: "sink.example",
  port: 9901,
  headers: { "x-site": "fra" },
  heartbeat: 30_000,
  collections: [],
  wave: 1,
};

/** The collection that the sink requests. */
export const COLLECTION = "istio/networking/v1alpha3/serviceentries";

/** A dialer whose DNS results and streams are controlled by the test. */
export class Bench implements AsyncDisposable {
  readonly cache = new SnapshotCache();
  readonly clock = new FakeClock();
  readonly dialled: { host: string | undefined; headers: Readonly<Record<string, string>> }[] = [];
  readonly streams: FakeStream[] = [];
  readonly log: string[] = [];
  addresses: string[] | Error = ["192.0.2.1"];
  refuse: Error | undefined;
  looked = 0;
  resolve = (_host: string): Promise<readonly string[]> => {
    this.looked++;
    const { addresses } = this;
    return addresses instanceof Error ? Promise.reject(addresses) : Promise.resolve(addresses);
  };
  dial: Dial = ({ headers }, { host }, _path, { signal }) => {
    this.dialled.push({ host, headers });
    if (this.refuse !== undefined) return Promise.reject(this.refuse);
    const stream = new FakeStream();
    signal.addEventListener("abort", () => stream.leave());
    this.streams.push(stream);
    return Promise.resolve(stream);
  };
  readonly sender = new Sender({ now: () => this.clock.now() });
  readonly sessions = new Sessions({
    targets: this.cache,
    sender: this.sender,
    observer: quietObserver,
    clock: this.clock,
  });
  readonly dialer = new TaskSet((target: SinkTarget) =>
    new SinkDialer(target, {
      sessions: this.sessions,
      clock: this.clock,
      random: () => 0,
      collections: () => collectionResolver({ unknownCollection: "error" }),
      resolve: (host) => this.resolve(host),
      instance: "edge-1",
      dial: (...args) => this.dial(...args),
      observer: {
        up: (sink, address) => void this.log.push(`up ${sink} ${address}`),
        down: (sink, address, reason) => void this.log.push(`down ${sink} ${address}: ${reason}`),
      },
      unresolved: (sink, host, reason) =>
        void this.log.push(`unresolved ${sink} ${host}: ${reason}`),
    })
  );

  /** Requests {@link COLLECTION} on a stream, by default the newest. */
  ask(stream = this.streams.at(-1)!): void {
    stream.request(requestResourcesCodec.encode({ collection: COLLECTION }));
  }

  /** Publishes one ServiceEntry with the given version. */
  async publish(version: string): Promise<void> {
    const name = "shop/a";
    const bytes = mcpResourceCodec.encode({ metadata: { name, version } });
    const entries = Collection.of(MCP_RESOURCE_TYPE_URL, [{ name, version, bytes }]);
    const snapshot = { ...snapshotOf({}), collections: new Map([["ServiceEntry", entries]]) };
    this.cache.publish({ snapshot, changedAt: this.clock.now() });
    await settle();
  }

  /** Acknowledges the last push on a stream, or rejects it with `error`. */
  async answer(stream: FakeStream, error?: string): Promise<void> {
    await settle();
    const { collection, nonce: responseNonce } = resourcesCodec.decode(stream.written.at(-1)!);
    const nack = error === undefined ? {} : { errorDetail: { code: 3, message: error } };
    stream.request(requestResourcesCodec.encode({ collection, responseNonce, ...nack }));
    await settle();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.dialer[Symbol.asyncDispose]();
    this.sender[Symbol.dispose]();
    this.sessions[Symbol.dispose]();
  }
}
