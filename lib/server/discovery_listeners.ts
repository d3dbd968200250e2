/**
 * The doors of the process: the gRPC server that peers dial and the ports that lead to it.
 *
 * @module
 */
import { handshakePolicy } from "../model/access.ts";
import { boundsOf } from "../model/bounds.ts";
import type { ListenSettings, Settings } from "../model/settings.ts";
import { streamLimitsOf } from "../protocol/limits.ts";
import type { Resolver } from "../protocol/resolve.ts";
import { xdsResolvers } from "../protocol/xds/resolver.ts";
import { addCertificateService } from "./services/certificate_service.ts";
import type { ClientWatch } from "./services/client_watch.ts";
import { ListenError } from "../net/listen/listener.ts";
import { PushServer } from "../net/grpc/server.ts";
import { addServices } from "./services/services.ts";
import type { ServingState } from "../net/grpc/serving_state.ts";
import type { Sessions } from "./session/sessions.ts";
import { addSideServices } from "./services/side_services.ts";
import { addXdsServices } from "./services/xds_services.ts";
import { emptyResource } from "../view/dubbo/empty.ts";
import { variantOf } from "../view/dubbo/variant.ts";
import { ListenerAccess } from "./listener_access.ts";
import {
  Listeners,
  type ListenersOptions,
  type OpenPort,
  type Port,
} from "../net/listen/listeners.ts";
import { fixedPart } from "../net/listen/live_access.ts";

/** What the doors lead to. */
export interface DiscoveryListenersOptions extends Omit<ListenersOptions, "server"> {
  readonly sessions: Sessions;
  /** What MCP collections stand for now. */
  readonly collections: () => Resolver;
  /** What health checks are answered with. */
  readonly state: ServingState;
  /** What each client holds. */
  readonly watch: ClientWatch;
}

/** How long streams of a server that another replaces may take to end. Milliseconds. */
const REPLACE = 500;

/** Opens what the settings say; made once, opened when there is something to serve. */
export class DiscoveryListeners {
  readonly #options: DiscoveryListenersOptions;
  #unacked: Disposable | undefined;
  #identity: string | undefined;
  #server: PushServer | undefined;
  #listeners: Listeners | undefined;
  #access: ListenerAccess | undefined;

  constructor(options: DiscoveryListenersOptions) {
    this.#options = options;
  }

  /** The ports that are open, and those that wait for their TLS files. */
  get ports(): readonly OpenPort[] {
    return this.#listeners?.ports ?? [];
  }

  /** Connections of those who dialled. */
  get connections(): number {
    return this.#server?.connections ?? 0;
  }

  /**
   * Listens on what the settings say, and nowhere else. What a server is made with (`instance`,
   * `limits`, its ports) may differ from before only at start, between the stored settings and those read: then
   * there is another server. Rejects with a ListenError that names the setting to change.
   */
  async open(settings: Settings): Promise<void> {
    const bounds = boundsOf(settings.limits);
    const identity = JSON.stringify([
      settings.instance,
      settings.limits.message,
      bounds,
      settings.listen.map((port) => fixedPart(port)),
    ]);
    if (this.#identity !== identity) {
      await this.drain(REPLACE);
      this.#identity = identity;
      this.#access = new ListenerAccess(this.#options);
      this.#server = this.#serve(settings);
      this.#listeners = new Listeners({ ...this.#options, server: this.#server, bounds });
      this.#unacked = this.#limitUnacked(bounds.unacked);
    }
    this.allow(settings.listen);
    try {
      await this.#listeners!.configure(settings.listen.map(portOf));
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      throw new ListenError(`${error.message}; \`listen\` in the configuration changes it`, {
        cause: error,
      });
    }
  }

  /** Who may come in at the open ports from now on; open streams are held to it too. */
  allow(listen: readonly ListenSettings[]): void {
    this.#listeners?.allow(listen.map(portOf));
    this.#access?.configure(listen);
  }

  /** Lets nobody in any more and ends all streams, within `ms` milliseconds. */
  async drain(ms: number): Promise<void> {
    this.#unacked?.[Symbol.dispose]();
    await this.#listeners?.[Symbol.asyncDispose]();
    await this.#server?.drain(ms);
    await this.#access?.[Symbol.asyncDispose]();
  }

  #limitUnacked(limit: number): Disposable | undefined {
    if (limit === 0) return undefined;
    const { sessions, hooks } = this.#options;
    return sessions.limitUnacked(limit, ({ address }) => hooks.limited?.("unacked", address));
  }

  #serve(settings: Settings): PushServer {
    const server = new PushServer({
      admit: this.#access!.warden.admit,
      now: () => performance.now(),
      maxReceive: settings.limits.message,
      bounds: settings.limits,
      limited: this.#options.hooks.limited,
    });
    const { sessions, collections, state, watch } = this.#options;
    const { instance } = settings;
    const typeUrls = xdsResolvers({ empty: emptyResource, variant: variantOf });
    const limits = streamLimitsOf(boundsOf(settings.limits));
    addServices(server, { limits, sessions, instance, typeUrls, collections });
    addXdsServices(server, { limits, sessions, instance, typeUrls });
    addCertificateService(server);
    addSideServices(server, {
      state,
      sender: sessions.sender,
      clients: { sessions: () => sessions.list(), watch },
    });
    return server;
  }
}

function portOf(listen: ListenSettings): Port {
  return { ...listen, ...handshakePolicy(listen), unproven: false };
}
