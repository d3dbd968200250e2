/**
 * Channel credentials that insert an `Http2Filter` under the grpc-js client, through the extension
 * point that grpc-js uses for its own TLS.
 */
import type { Socket } from "node:net";
import * as grpc from "@grpc/grpc-js";
import type { FrameLimits, Violation } from "../http2/frame_rules.ts";
import type { DrainNotice } from "../http2/frame_scanner.ts";
import { Http2Filter } from "../http2/filter.ts";

/** Callbacks for a channel's connections. They must not throw. */
export interface ChannelHooks {
  /** Called when a connection is established, before HTTP/2 starts. */
  connected?(filter: Http2Filter): void;
  /** Called when a connection fails before HTTP/2 starts. grpc-js may then try another address. */
  failed?(error: unknown): void;
  /** Called on GOAWAY. The connection is closed, and grpc-js opens another for the next call. */
  drain?(notice: DrainNotice): void;
  /** Called when the server violates HTTP/2. The connection is destroyed. */
  violation?(violation: Violation): void;
}

export interface FilteredCredentialsOptions {
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  readonly limits?: FrameLimits;
  readonly hooks?: ChannelHooks;
  /** Sets up a proxy tunnel or TLS on a new connection before HTTP/2 starts. Rejects on failure. */
  readonly prepare?: (socket: Socket) => Promise<Socket>;
  /** Whether the socket that `prepare` returns is encrypted. Default: false. */
  readonly secure?: boolean;
}

type ConnectorOf = grpc.ChannelCredentials["_createSecureConnector"];

/** Returns channel credentials: `new grpc.Client(address, filteredCredentials({ now }))`. */
export function filteredCredentials(options: FilteredCredentialsOptions): grpc.ChannelCredentials {
  return new FilteredCredentials(options);
}

class FilteredCredentials extends grpc.ChannelCredentials {
  readonly #options: FilteredCredentialsOptions;

  constructor(options: FilteredCredentialsOptions) {
    super();
    this.#options = options;
  }

  override _isSecure(): boolean {
    return this.#options.secure ?? false;
  }

  /** Prevents sharing of connections, because each channel has its own hooks. */
  override _equals(other: grpc.ChannelCredentials): boolean {
    return other === this;
  }

  override compose(): never {
    throw new TypeError("call credentials must not be sent in plaintext");
  }

  override _createSecureConnector(
    ...[, , callCredentials]: Parameters<ConnectorOf>
  ): ReturnType<ConnectorOf> {
    const { secure = false } = this.#options;
    return {
      connect: async (socket) => {
        const filter = this.#filter(await this.#prepare(socket));
        // grpc-js declares a net.Socket but uses only Duplex methods.
        return { socket: filter as unknown as Socket, secure };
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials ?? grpc.credentials.createEmpty(),
      destroy: () => {},
    };
  }

  async #prepare(socket: Socket): Promise<Socket> {
    const { prepare, hooks } = this.#options;
    try {
      return prepare === undefined ? socket : await prepare(socket);
    } catch (error) {
      hooks?.failed?.(error);
      throw error;
    }
  }

  #filter(socket: Socket): Http2Filter {
    const { now, limits, hooks } = this.#options;
    const filter = new Http2Filter(socket, {
      side: "client",
      now,
      ...(limits === undefined ? {} : { limits }),
      hooks: {
        drain: (notice) => hooks?.drain?.(notice),
        violation: (violation) => hooks?.violation?.(violation),
      },
    });
    hooks?.connected?.(filter);
    return filter;
  }
}
