/**
 * Accepts connections with `node:net` and hands those that speak HTTP/2 to a server. Whoever does not
 * (health probes, scanners, garbage) costs a socket for a moment and nothing else.
 *
 * @module
 */
import net from "node:net";
import type { Bounds } from "../../model/bounds.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { ConnectionAcceptor } from "./connection_acceptor.ts";
import { frameLimitsOf } from "../http2/frame_rules.ts";
import type { ConnectionTaker, ListenOptions } from "./listen_options.ts";
import { PortWatch } from "./port_watch.ts";

export type { ListenerHooks, ListenOptions } from "./listen_options.ts";

/** Where to listen. */
export interface ListenAddress {
  /** Name or IP address; IPv6 with or without brackets. */
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
}

/** What these bounds mean for a port. */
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

/** An open port. Disposing it stops accepting and drops whoever did not get ready; others stay with their server. */
export interface Listener extends AsyncDisposable {
  readonly address: { readonly host: string; readonly port: number };
  /** Whether it accepts, as far as is known. */
  readonly alive: boolean;
}

/** Listens. Rejects with a {@link ListenError} that says what is in the way. */
export async function listen(
  at: ListenAddress,
  taker: ConnectionTaker,
  options: ListenOptions,
): Promise<Listener> {
  const host = at.host.replace(/^\[(.*)\]$/, "$1");
  const port = new OpenPort(taker, options);
  await port.open(host, at.port);
  return port;
}

/** How often a port is watched. Milliseconds. */
const WATCH_EVERY = 10_000;

class OpenPort implements Listener {
  readonly #options: ListenOptions;
  readonly #doorkeeper: ConnectionAcceptor;
  #server: net.Server | undefined;
  #watch: PortWatch | undefined;
  #bound: net.AddressInfo | undefined;
  #closed = false;

  constructor(taker: ConnectionTaker, options: ListenOptions) {
    this.#options = options;
    this.#doorkeeper = new ConnectionAcceptor(taker, options);
  }

  get address(): { readonly host: string; readonly port: number } {
    const { address, port } = this.#bound!;
    return { host: address, port };
  }

  get alive(): boolean {
    return !this.#closed && (this.#watch?.alive ?? true);
  }

  async open(host: string, port: number): Promise<void> {
    this.#bound = await this.#listen(host, port);
    const { hooks, watchEvery = WATCH_EVERY } = this.#options;
    this.#watch = new PortWatch({
      address: this.address,
      admit: (socket) => this.#doorkeeper.admit(socket),
      reopen: () => this.#reopen(),
      dead: () => hooks?.dead?.(),
      revived: () => hooks?.revived?.(),
      every: watchEvery,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#server?.close();
    this.#doorkeeper.close();
    await this.#watch?.[Symbol.asyncDispose]();
    this.#server?.close(); // one that was being opened anew
  }

  async #listen(host: string, port: number): Promise<net.AddressInfo> {
    const server = net.createServer({ allowHalfOpen: false, noDelay: true }, (socket) => {
      if (this.#watch === undefined) this.#doorkeeper.admit(socket);
      else this.#watch.take(socket);
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", (cause) => reject(listenError(host, port, cause)));
      server.listen({ host, port }, resolve);
    });
    server.on("error", () => {}); // uncaught, it would end the process
    this.#server = server;
    return server.address() as net.AddressInfo;
  }

  async #reopen(): Promise<void> {
    this.#server?.close();
    if (!this.#closed) await this.#listen(this.address.host, this.address.port);
  }
}

/** What the system says of listening, in words. */
export function listenError(host: string, port: number, cause: NodeJS.ErrnoException): ListenError {
  const at = formatHostPort(host, port);
  const reasons: Record<string, string> = {
    EADDRINUSE: "the port is already in use",
    EACCES: "this user may not listen on that port",
    EADDRNOTAVAIL: "this machine has no such address",
    EINVAL: "this machine has no such address", // what Deno makes of it
    ENOTFOUND: "the host name is not known",
    EAI_AGAIN: "the host name is not known, as far as can be found out now",
  };
  const reason = reasons[cause.code ?? ""] ?? cause.message;
  return new ListenError(`cannot listen on ${at}: ${reason}`, { cause });
}
