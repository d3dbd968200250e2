/**
 * A real discovery server that serves a configuration to every client type, using the production
 * view builders.
 *
 * @module
 */
import { combineObservers } from "../../../../lib/core/server/session/session_info.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { VIEW_BUILDERS } from "../../../../lib/core/view/view_builders.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import { xdsResolvers } from "../../../../lib/core/protocol/xds/resolver.ts";
import { systemClock } from "../../../../lib/base/util/clock.ts";
import { applyChanges } from "../../../../lib/core/snapshot/apply.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { emptySnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { listen, type Listener } from "../../../../lib/core/net/listen/listener.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { addServices } from "../../../../lib/core/server/services/services.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import { ClientViews } from "../../../../lib/core/view/client_views.ts";
import { emptyResource } from "../../../../lib/core/view/dubbo/empty.ts";
import { variantOf } from "../../../../lib/core/view/dubbo/variant.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import { systemSlices } from "../../../../lib/base/util/slices.ts";
import { folder } from "../command.ts";

/** A server on a loopback port. Disposing it stops it. */
export class ViewServer implements AsyncDisposable {
  readonly #cache = new SnapshotCache();
  readonly #sender = new Sender({ now: () => performance.now() });
  readonly #server: PushServer;
  readonly #listener: Listener;
  readonly sessions: Sessions;

  private constructor(server: PushServer, listener: Listener) {
    this.#server = server;
    this.#listener = listener;
    this.sessions = new Sessions({
      targets: this.#cache,
      sender: this.#sender,
      observer: combineObservers(),
      clock: systemClock,
      views: new ClientViews({
        builders: VIEW_BUILDERS,
        addresses: NO_ADDRESSES,
        onReady: () => this.sessions.refresh(),
        slices: systemSlices(),
      }),
    });
    const collections = collectionResolver({ unknownCollection: "error" });
    addServices(server, {
      sessions: this.sessions,
      instance: "edge-1",
      typeUrls: xdsResolvers({ empty: emptyResource, makeDistinct: variantOf }),
      collections: () => collections,
    });
  }

  /** Starts a server with this YAML configuration. */
  static async start(config: string): Promise<ViewServer> {
    const now = () => performance.now();
    const server = new PushServer({ now });
    const listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
    const instance = new ViewServer(server, listener);
    await instance.configure(config);
    return instance;
  }

  get address(): string {
    return `127.0.0.1:${this.#listener.address.port}`;
  }

  /** Publishes this YAML configuration. */
  async configure(config: string): Promise<void> {
    await using dir = await folder({ "pinnace.yaml": config });
    const { result, findings } = readConfig(`${dir.path}/pinnace.yaml`);
    const { changes, settings } = result;
    if (settings === undefined) throw new Error(JSON.stringify(findings));
    const before = this.#cache.current?.snapshot ?? emptySnapshot(settings);
    const snapshot = applyChanges(before, changes, settings, { full: true });
    this.#cache.publish({ snapshot, changedAt: Date.now() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener[Symbol.asyncDispose]();
    await this.#server[Symbol.asyncDispose]();
    this.sessions[Symbol.dispose]();
    this.#sender[Symbol.dispose]();
  }
}
