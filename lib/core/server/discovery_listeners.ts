/** The gRPC server for xDS and MCP clients, and the ports that it listens on. */
import { handshakePolicy } from "../../base/model/access.ts";
import { boundsOf } from "../../base/model/bounds.ts";
import type { ListenSettings, Settings } from "../../base/model/settings.ts";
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
import { addAuxiliaryServices } from "./services/auxiliary_services.ts";
import { addXdsServices } from "./services/xds_services.ts";
import { emptyResource } from "../view/dubbo/empty.ts";
import { variantOf } from "../view/dubbo/variant.ts";
import { ListenerAccess } from "./listener_access.ts";
import {
  Listeners,
  type ListenersOptions,
  type ListenerStatus,
  type Port,
} from "../net/listen/listeners.ts";
import { fixedPart } from "../net/listen/live_access.ts";

export interface DiscoveryListenersOptions extends Omit<ListenersOptions, "server"> {
  readonly sessions: Sessions;
  /** Returns the current resolver for MCP collections. */
  readonly collections: () => Resolver;
  /** The state that gRPC health checks report. */
  readonly state: ServingState;
  /** Tracks the resources of each xDS client for the client status service. */
  readonly watch: ClientWatch;
}

/** Time to drain a server that is being replaced, in milliseconds. */
const REPLACE_DRAIN_TIMEOUT = 500;

/** Binds the `listen` ports. Created once, and opened when there is something to serve. */
export class DiscoveryListeners {
  readonly #options: DiscoveryListenersOptions;
  #unackedLimit: Disposable | undefined;
  #serverKey: string | undefined;
  #server: PushServer | undefined;
  #listeners: Listeners | undefined;
  #access: ListenerAccess | undefined;

  constructor(options: DiscoveryListenersOptions) {
    this.#options = options;
  }

  /** The open ports, and those waiting for their TLS files. */
  get ports(): readonly ListenerStatus[] {
    return this.#listeners?.ports ?? [];
  }

  /** The number of inbound connections. */
  get connections(): number {
    return this.#server?.connections ?? 0;
  }

  /**
   * Listens on exactly the configured ports. Replaces the server if `instance`, `limits` or the
   * ports changed, which happens only at startup, when the loaded settings differ from the stored
   * ones. Rejects with a ListenError that names the setting to change.
   */
  async open(settings: Settings): Promise<void> {
    const bounds = boundsOf(settings.limits);
    const serverKey = JSON.stringify([
      settings.instance,
      settings.limits.message,
      bounds,
      settings.listen.map((port) => fixedPart(port)),
    ]);
    if (this.#serverKey !== serverKey) {
      await this.drain(REPLACE_DRAIN_TIMEOUT);
      this.#serverKey = serverKey;
      this.#access = new ListenerAccess(this.#options);
      this.#server = this.#createServer(settings);
      this.#listeners = new Listeners({ ...this.#options, server: this.#server, bounds });
      this.#unackedLimit = this.#limitUnacked(bounds.unacked);
    }
    this.configureAccess(settings.listen);
    try {
      await this.#listeners!.configure(settings.listen.map(portOf));
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      throw new ListenError(`${error.message}; change \`listen\` in the configuration`, {
        cause: error,
      });
    }
  }

  /** Updates the access rules of the open ports. They also apply to open streams. */
  configureAccess(listen: readonly ListenSettings[]): void {
    this.#listeners?.allow(listen.map(portOf));
    this.#access?.configure(listen);
  }

  /** Stops accepting connections and ends all streams within `ms` milliseconds. */
  async drain(ms: number): Promise<void> {
    this.#unackedLimit?.[Symbol.dispose]();
    await this.#listeners?.[Symbol.asyncDispose]();
    await this.#server?.drain(ms);
    await this.#access?.[Symbol.asyncDispose]();
  }

  #limitUnacked(limit: number): Disposable | undefined {
    if (limit === 0) return undefined;
    const { sessions, hooks } = this.#options;
    return sessions.limitUnacked(limit, ({ address }) => hooks.limited?.("unacked", address));
  }

  #createServer(settings: Settings): PushServer {
    const server = new PushServer({
      admit: this.#access!.authorizer.admit,
      now: () => performance.now(),
      maxReceive: settings.limits.message,
      bounds: settings.limits,
      limited: this.#options.hooks.limited,
    });
    const { sessions, collections, state, watch } = this.#options;
    const { instance } = settings;
    const typeUrls = xdsResolvers({ empty: emptyResource, makeDistinct: variantOf });
    const limits = streamLimitsOf(boundsOf(settings.limits));
    addServices(server, { limits, sessions, instance, typeUrls, collections });
    addXdsServices(server, { limits, sessions, instance, typeUrls });
    addCertificateService(server);
    addAuxiliaryServices(server, {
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
