/**
 * Fixtures for Pinnace instances that pull from each other over real connections.
 *
 * @module
 */
import { TaskSet } from "../plugin/task_set.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { collectionResolver, typeUrlResolver } from "../../../lib/core/protocol/resolve.ts";
import type { Event } from "../../../lib/core/protocol/stream.ts";
import { validatePush } from "../../../lib/sources/ingest/validate/validate_push.ts";
import { systemClock } from "../../../lib/base/util/clock.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { emptySnapshot } from "../../../lib/core/snapshot/snapshot.ts";
import type { Ping } from "../../../lib/core/net/dial/dial.ts";
import { dialTarget } from "../../../lib/core/net/dial/dial_target.ts";
import { type PullContext, PullLink, type PullTarget } from "../../../lib/sources/xds/link.ts";
import { Sender } from "../../../lib/core/net/grpc/sender.ts";
import { addServices } from "../../../lib/core/server/services/services.ts";
import type { SessionObserver } from "../../../lib/core/server/session/session.ts";
import { Sessions } from "../../../lib/core/server/session/sessions.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { MemoryRegistry, SERVICE_ENTRY } from "../../sources/xds/pull_bench.ts";
import { Serving } from "./serving.ts";
import { now } from "../net/sockets.ts";
import { quietObserver } from "./quiet_observer.ts";

/** An xDS server that serves the resources that the test publishes. */
export class Upstream implements AsyncDisposable {
  readonly events: Event[] = [];
  /** Number of resources in each ServiceEntry push. */
  readonly pushes: number[] = [];
  streams = 0;
  readonly cache = new SnapshotCache();
  readonly #sender = new Sender({ now });
  readonly sessions: Sessions;
  #serving: Serving | undefined;

  constructor() {
    const observer: SessionObserver = {
      ...quietObserver,
      opened: () => void this.streams++,
      closed: () => void this.streams--,
      sent: (_session, { type, content }) => {
        if (type !== SERVICE_ENTRY) return;
        const full = content.kind === "full";
        this.pushes.push(full ? content.collection.size : content.diff.changed.length);
      },
      event: (_session, event) => void this.events.push(event),
    };
    const targets = this.cache;
    const sender = this.#sender;
    this.sessions = new Sessions({ targets, sender, observer, clock: systemClock });
  }

  static async start(instance: string): Promise<Upstream> {
    const upstream = new Upstream();
    upstream.#serving = await Serving.start();
    addServices(upstream.#serving.server, {
      sessions: upstream.sessions,
      instance,
      typeUrls: typeUrlResolver(),
      collections: () => collectionResolver({ unknownCollection: "empty" }),
    });
    return upstream;
  }

  get port(): number {
    return this.#serving!.port;
  }

  get acks(): number {
    return this.events.filter(({ kind }) => kind === "ack").length;
  }

  publish(entries: readonly Resource[]): void {
    const empty = emptySnapshot(SETTINGS);
    const all = Collection.of(MCP_RESOURCE_TYPE_URL, entries);
    const collections = new Map([...empty.collections, ["ServiceEntry", all]]);
    this.cache.publish({ snapshot: { ...empty, collections }, changedAt: Date.now() });
  }

  /** Ends every stream. */
  async stop(): Promise<void> {
    await this.#serving![Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    this.sessions[Symbol.dispose]();
    this.#sender[Symbol.dispose]();
  }
}

export interface DownstreamOptions extends Pick<PullContext, "hasClient"> {
  readonly ping?: Ping;
}

/** An xDS source that pulls into an in-memory registry. */
export class Downstream implements AsyncDisposable {
  readonly registry = new MemoryRegistry();
  readonly log: string[] = [];
  readonly pulls: TaskSet<PullTarget, PullLink>;
  readonly #sender = new Sender({ now });

  constructor(instance = "downstream", options: DownstreamOptions = {}) {
    const { ping, hasClient } = options;
    this.pulls = new TaskSet((target) =>
      new PullLink(target, {
        instance,
        connector: this.registry,
        validate: (bytes, options) => Promise.resolve(validatePush(bytes, options)),
        sender: this.#sender,
        clock: systemClock,
        random: () => 1, // Selects the shortest backoff.
        resolve: (host) => Promise.resolve([host]),
        dial: (target, address, path, options) =>
          dialTarget(target, address, path, {
            ...options,
            now,
            ...(ping === undefined ? {} : { ping }),
          }),
        ...(hasClient === undefined ? {} : { hasClient }),
        observer: {
          up: (_url, _address, variant) => void this.log.push(`up ${variant}`),
          down: (_url, _address, reason) => void this.log.push(`down: ${reason}`),
          learned: (_url, _address, reason) => void this.log.push(`learned: ${reason}`),
        },
      })
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pulls[Symbol.asyncDispose]();
    this.#sender[Symbol.dispose]();
  }
}

/** Returns the pull target for a loopback port. */
export function at(port: number): PullTarget {
  return { url: `xds://127.0.0.1:${port}`, host: "127.0.0.1", port, headers: {} };
}

/** Returns the names of the ServiceEntries pulled from a server. */
export function namesOf(downstream: Downstream, { url }: PullTarget): string[] {
  return downstream.registry.names("ServiceEntry", url);
}
