/**
 * Accepts connections with `node:net` and hands those that speak HTTP/2 to a server. Other clients,
 * such as TCP probes and scanners, only hold a socket briefly.
 */
import net from "node:net";
import { type Bounds, DEFAULT_BOUNDS } from "../../../base/model/bounds.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { bindHost } from "./bind_host.ts";
import { ConnectionAcceptor } from "./connection_acceptor.ts";
import { frameLimitsOf } from "../http2/frame_rules.ts";
import type { ConnectionHandler, ListenOptions } from "./listen_options.ts";
import { PortWatch } from "./port_watch.ts";

export type { ListenerHooks, ListenOptions } from "./listen_options.ts";

export interface ListenAddress {
  /** Host name or IP address. Brackets around an IPv6 address are optional. */
  readonly host: string;
  /** 0 selects any free port. */
  readonly port: number;
}

/** Derives a port's options from the configured limits. */
export function portLimitsOf(bounds: Bounds): Partial<ListenOptions> {
  return {
    prefaceDeadline: bounds.handshakeTime,
    maxUnfinished: bounds.handshakes,
    maxPerAddress: bounds.connectionsPerAddress,
    limits: frameLimitsOf(bounds),
    inbound: bounds.inbound,
  };
}

/** Listening failed. `cause` is the system's error. */
export class ListenError extends Error {
  override readonly name = "ListenError";
}

/**
 * An open port. Disposing it stops accepting and drops connections that are still in their
 * handshake. Established connections stay with their server.
 */
export interface Listener extends AsyncDisposable {
  readonly address: { readonly host: string; readonly port: number };
  /** Whether the port accepted connections at the last check. */
  readonly alive: boolean;
}

/** Starts listening. Rejects with a {@link ListenError} that explains the failure. */
export function listen(
  at: ListenAddress,
  handler: ConnectionHandler,
  options: ListenOptions,
): Promise<Listener> {
  return listenTcp(at, new ConnectionAcceptor(handler, options), options);
}

/** Receives the connections of a port. */
interface Acceptor {
  admit(socket: net.Socket): void;
  /** Called when the port closes. */
  close?(): void;
}

interface TcpOptions extends Pick<ListenOptions, "hooks" | "watchEvery" | "maxUnfinished"> {
  readonly allowHalfOpen?: boolean;
}

/** Like {@link listen}, for any protocol. */
export async function listenTcp(
  at: ListenAddress,
  acceptor: Acceptor,
  options: TcpOptions,
): Promise<Listener> {
  const host = at.host.replace(/^\[(.*)\]$/, "$1");
  const port = new TcpListener(acceptor, options);
  await port.open(host, at.port);
  return port;
}

/** Default interval for checking that the port still accepts, in milliseconds. */
const WATCH_INTERVAL = 10_000;

/** The runtime's default length of the kernel's queue of connections. */
const MIN_BACKLOG = 511;

class TcpListener implements Listener {
  readonly #options: TcpOptions;
  readonly #acceptor: Acceptor;
  #server: net.Server | undefined;
  #watch: PortWatch | undefined;
  #bound: net.AddressInfo | undefined;
  #closed = false;

  constructor(acceptor: Acceptor, options: TcpOptions) {
    this.#options = options;
    this.#acceptor = acceptor;
  }

  get address(): { readonly host: string; readonly port: number } {
    const { address, port } = this.#bound!;
    return { host: address, port };
  }

  get alive(): boolean {
    return !this.#closed && (this.#watch?.alive ?? true);
  }

  async open(host: string, port: number): Promise<void> {
    this.#bound = await this.#listen(bindHost(host), port);
    const { hooks, watchEvery = WATCH_INTERVAL } = this.#options;
    this.#watch = new PortWatch({
      address: this.address,
      admit: (socket) => this.#acceptor.admit(socket),
      reopen: () => this.#reopen(),
      dead: () => hooks?.dead?.(),
      revived: () => hooks?.revived?.(),
      every: watchEvery,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#server?.close();
    this.#acceptor.close?.();
    await this.#watch?.[Symbol.asyncDispose]();
    this.#server?.close(); // the watch may have just reopened it
  }

  async #listen(host: string, port: number): Promise<net.AddressInfo> {
    const { allowHalfOpen = false } = this.#options;
    const server = net.createServer({ allowHalfOpen, noDelay: true }, (socket) => {
      if (this.#watch === undefined) this.#acceptor.admit(socket);
      else this.#watch.take(socket);
    });
    // A longer queue than there are handshake slots would turn retried SYNs into refusals.
    const backlog = Math.max(MIN_BACKLOG, this.#options.maxUnfinished ?? DEFAULT_BOUNDS.handshakes);
    await new Promise<void>((resolve, reject) => {
      server.once("error", (cause) => reject(listenError(host, port, cause)));
      server.listen({ host, port, backlog }, resolve);
    });
    server.on("error", () => {}); // an unhandled error would end the process
    this.#server = server;
    return server.address() as net.AddressInfo;
  }

  async #reopen(): Promise<void> {
    this.#server?.close();
    if (!this.#closed) await this.#listen(this.address.host, this.address.port);
  }
}

/** Converts a system error from `listen` into a readable `ListenError`. */
function listenError(host: string, port: number, cause: NodeJS.ErrnoException): ListenError {
  const at = formatHostPort(host, port);
  const reasons: Record<string, string> = {
    EADDRINUSE: "the port is already in use",
    EMFILE: "out of file descriptors; raise the open file limit",
    EACCES: "permission denied for this port",
    EADDRNOTAVAIL: "this machine has no such address",
    EINVAL: "this machine has no such address", // Deno's code for EADDRNOTAVAIL
    ENOTFOUND: "the host name does not resolve",
    EAI_AGAIN: "the host name does not resolve (temporary DNS failure)",
  };
  const reason = reasons[cause.code ?? ""] ?? cause.message;
  return new ListenError(`cannot listen on ${at}: ${reason}`, { cause });
}
