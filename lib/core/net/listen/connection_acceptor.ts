/**
 * Admits the connections of a port. It applies connection limits and the handshake deadline, runs
 * the TLS handshake if configured, and wraps the socket in an `Http2Filter`.
 */
import type { Socket } from "node:net";
import {
  type ConnectionHandler,
  type ListenOptions,
  type RefusalReason,
  type SecuredSocket,
  TUNNEL_PROTOCOL,
} from "./listen_options.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { DEFAULT_BOUNDS, type LimitName } from "../../../base/model/bounds.ts";
import { clientOfAddress, clientOfCertificate } from "./client_name.ts";
import { ConnectionLimiter, type PortQuota } from "./connection_limiter.ts";
import { ConnectionShare } from "./connection_share.ts";
import { ENHANCE_YOUR_CALM, sendGoAway } from "../http2/goaway.ts";
import { Http2Filter } from "../http2/filter.ts";
import { ClientLeftError, HandshakeError } from "../tls/server_handshake.ts";
import { unmapAddress } from "../../../base/util/host_port.ts";
import type { TLSSocket } from "node:tls";

/** A connection that holds a slot. */
interface Accepted {
  readonly socket: Socket;
  readonly address: string;
  readonly share: ConnectionShare | undefined;
  /** Frees the slot before the socket closes. */
  readonly release: () => void;
}

/** A connection that has not completed its handshake and preface. */
interface Unfinished {
  readonly address: string;
  /** Refuses the connection to free its slot. */
  evict(): void;
}

/**
 * When a limit is reached, an address that holds more than this fraction of the handshake slots
 * loses one. This stops a client that leaves connections unfinished from locking others out.
 */
const ADDRESS_SHARE = 1 / 20;

/** The key of `limits` for each refusal reason that has one. */
export const REFUSAL_LIMITS: Readonly<Partial<Record<RefusalReason, LimitName>>> = {
  connections: "connections",
  address: "connectionsPerAddress",
  unfinished: "handshakes",
  deadline: "handshakeTime",
};

/** Maximum refused connections awaiting a GOAWAY. Each holds a file descriptor beyond the limit. */
const MAX_REJECTING = 16;

/** Enforces connection limits and hands over connections that complete their preface in time. */
export class ConnectionAcceptor {
  readonly #handler: ConnectionHandler;
  readonly #options: ListenOptions;
  /** Oldest first. */
  readonly #unfinished = new Map<Socket, Unfinished>();
  /** Connections that wait for their client's turn. They have no handshake slot or deadline yet. */
  readonly #queued = new Set<Socket>();
  readonly #perAddress = new Map<string, number>();
  readonly #rejecting = new Set<Socket>();
  readonly #limiter: PortQuota;

  constructor(handler: ConnectionHandler, options: ListenOptions) {
    this.#handler = handler;
    this.#options = options;
    this.#limiter = (options.limiter ?? new ConnectionLimiter()).port();
  }

  /** Handles a newly accepted socket. */
  admit(socket: Socket): void {
    socket.on("error", () => {}); // "close" follows
    const address = socket.remoteAddress && unmapAddress(socket.remoteAddress);
    if (address === undefined) return void socket.destroy(); // already disconnected
    const full = this.#reserveSlot(address);
    if (full !== undefined) return this.#refuse(socket, full, address);
    const { scheduler, secure } = this.#options;
    const share = scheduler && new ConnectionShare(scheduler, clientOfAddress(address));
    const accepted = { socket, address, share, release: this.#count(socket, address, share) };
    if (share === undefined) return this.#startHandshake(accepted);
    this.#queued.add(socket);
    share.whenAdmitted({ tls: secure !== undefined }, () => {
      this.#queued.delete(socket);
      if (hasLeft(socket)) socket.destroy();
      else this.#startHandshake(accepted);
    });
  }

  /** Stops admitting connections and drops those that have not been handed over. */
  close(): void {
    this.#limiter.close();
    for (const socket of [...this.#queued, ...this.#unfinished.keys(), ...this.#rejecting]) {
      socket.destroy();
    }
  }

  #startHandshake(accepted: Accepted): void {
    const { socket, address, release } = accepted;
    const { maxUnfinished = DEFAULT_BOUNDS.handshakes } = this.#options;
    if (this.#unfinished.size >= maxUnfinished && !this.#evictUnfinished(address)) {
      release();
      return this.#refuse(socket, "unfinished", address);
    }
    const { prefaceDeadline = DEFAULT_BOUNDS.handshakeTime, secure } = this.#options;
    const settled = () => {
      clearTimeout(timer);
      return this.#unfinished.delete(socket);
    };
    const refuse = (reason: RefusalReason, detail?: string) => {
      if (settled()) this.#refuse(socket, reason, address, detail);
    };
    const timer = setTimeout(() => refuse("deadline"), prefaceDeadline);
    const evict = () => {
      refuse("unfinished");
      release();
    };
    this.#unfinished.set(socket, { address, evict });
    if (secure === undefined) {
      socket.once("close", settled);
      return this.#attachFilter({ socket }, accepted, settled);
    }
    // A failed handshake closes the socket itself, so the result of `secure` settles the
    // connection.
    secure(socket).then(
      (secured) => {
        if (socket.destroyed) return void settled();
        socket.once("close", settled);
        const { socket: inner, ...peer } = secured;
        if ((inner as TLSSocket).alpnProtocol !== TUNNEL_PROTOCOL) {
          this.#attachFilter(secured, accepted, settled);
        } else if (settled()) this.#options.tunnels!.accept(inner, { ...peer, address });
      },
      (error) => {
        if (error instanceof ClientLeftError) settled(); // a health probe, for example
        else {
          refuse(
            error instanceof HandshakeError ? error.reason : "handshake",
            describeError(error),
          );
        }
      },
    );
  }

  #attachFilter(
    { socket, identity }: SecuredSocket,
    { address, share }: Accepted,
    settled: () => boolean,
  ): void {
    const { now, limits, inbound, hooks, name } = this.#options;
    share?.identify(clientOfCertificate(identity));
    new Http2Filter(socket, {
      side: "server",
      sendsData: true,
      now,
      inbound,
      share,
      ...(limits === undefined ? {} : { limits }),
      ...(identity === undefined ? {} : { identity }),
      ...(name === undefined ? {} : { listener: name }),
      hooks: {
        preface: (filter) => {
          if (settled()) this.#handler.inject(filter);
          else filter.destroy(); // refused in the meantime
        },
        violation: (violation) => hooks?.violation?.(violation, address),
        slowed: () => hooks?.limited?.("inbound", address),
      },
    });
  }

  /** Reserves a connection slot, or returns why none is available. */
  #reserveSlot(address: string): RefusalReason | undefined {
    const { maxPerAddress = DEFAULT_BOUNDS.connectionsPerAddress } = this.#options;
    if ((this.#perAddress.get(address) ?? 0) >= maxPerAddress) return "address";
    if (this.#limiter.take()) return undefined;
    return this.#evictUnfinished(address) && this.#limiter.take() ? undefined : "connections";
  }

  /**
   * Evicts the oldest unfinished connection of the address with the most, if that address is over
   * its share and the new connection's address is under it. Returns whether a slot was freed.
   */
  #evictUnfinished(address: string): boolean {
    const { maxUnfinished = DEFAULT_BOUNDS.handshakes } = this.#options;
    const share = Math.max(1, Math.ceil(maxUnfinished * ADDRESS_SHARE));
    const counts = new Map<string, number>();
    for (const { address } of this.#unfinished.values()) {
      counts.set(address, (counts.get(address) ?? 0) + 1);
    }
    const [busiest, count] = [...counts].reduce((a, b) => b[1] > a[1] ? b : a, ["", 0]);
    if (count <= share || (counts.get(address) ?? 0) >= share) return false;
    this.#unfinished.values().find((one) => one.address === busiest)?.evict();
    return true;
  }

  /** Counts a connection until it closes or the returned function is called. */
  #count(socket: Socket, address: string, share: ConnectionShare | undefined): () => void {
    this.#perAddress.set(address, (this.#perAddress.get(address) ?? 0) + 1);
    let counted = true;
    const release = () => {
      if (!counted) return;
      counted = false;
      share?.close();
      this.#queued.delete(socket);
      this.#limiter.release();
      const left = this.#perAddress.get(address)! - 1;
      if (left > 0) this.#perAddress.set(address, left);
      else this.#perAddress.delete(address);
    };
    socket.once("close", release);
    return release;
  }

  #refuse(socket: Socket, reason: RefusalReason, address: string, detail?: string): void {
    this.#options.hooks?.refused?.(reason, address, detail);
    const limit = REFUSAL_LIMITS[reason];
    // With TLS, sending a reason would need the handshake for which there is no capacity or time.
    const skipGoAway = this.#options.secure !== undefined || this.#rejecting.size >= MAX_REJECTING;
    if (limit === undefined || skipGoAway) return void socket.destroy();
    this.#rejecting.add(socket);
    sendGoAway(socket, `connection refused (limits.${limit})`, ENHANCE_YOUR_CALM).then(
      () => {
        this.#rejecting.delete(socket);
        socket.destroy();
      },
    );
  }
}

/** Whether the peer gave up while it waited. A socket emits "end" only once its data is read. */
function hasLeft(socket: Socket): boolean {
  const state =
    (socket as { readonly _readableState?: { readonly ended: boolean } })._readableState;
  return socket.destroyed || state?.ended === true;
}

function describeError(error: unknown): string {
  return errorMessage(error);
}
