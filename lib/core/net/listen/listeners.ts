/**
 * Opens the configured ports of one server, and reopens them if the first config loaded at startup
 * differs from the stored one. A port whose TLS files are unusable stays closed until they are
 * fixed.
 */
import { type Bounds, boundsOf } from "../../../base/model/bounds.ts";
import { expandAddress } from "../../config/settings/expand_address.ts";
import { expandTlsFiles } from "../../config/settings/expand_files.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import type { TlsFiles } from "../../../base/model/settings.ts";
import type { ClientScheduler } from "./client_scheduler.ts";
import { ConnectionLimiter } from "./connection_limiter.ts";
import {
  listen,
  type Listener,
  type ListenerHooks,
  ListenError,
  portLimitsOf,
} from "./listener.ts";
import type { PushServer } from "../grpc/server.ts";
import { type LocalCertificate, TlsFilesError } from "../tls/tls_files.ts";
import { type TlsProblem, TlsServer, type TlsServerStatus } from "../tls/tls_server.ts";
import { PortNotReadyError, WaitingPort } from "./waiting_port.ts";
import type { PortEnrolment } from "../tls/enrolled.ts";
import type { PortTunnels } from "./listen_options.ts";

/** A port to listen on, as configured. */
export interface Port {
  /** `host:port`. Also identifies the port in `peers` rules. */
  readonly address: string;
  /** Absent for plaintext. */
  readonly tls?: TlsFiles;
  /** Whether clients must present a certificate. Applies only if `tls` has a CA. */
  readonly certificate: "require" | "request";
  /** Patterns of allowed client identities. If empty, any certificate the CA signed is allowed. */
  readonly allow: readonly string[];
  /** Whether plaintext is allowed on a non-loopback address. */
  readonly insecure: boolean;
  /** Whether a client's claimed name is trusted without authentication. */
  readonly unproven: boolean;
}

/** A protection that is missing on a port that other machines can reach. */
export type Exposure = "plaintext" | "unproven";

export interface ListenersOptions {
  readonly server: PushServer;
  readonly hooks: ListenerHooks;
  /** Absolute base directory for relative paths. */
  readonly folder: string;
  readonly ports: PortObserver;
  readonly enrolment?: PortEnrolment | undefined;
  readonly tunnels?: PortTunnels | undefined;
  /** The connection limit shared with other ports. Default: a separate limit for these ports. */
  readonly limiter?: ConnectionLimiter;
  /** Shares the thread among the clients of all ports. Default: input is processed on arrival. */
  readonly scheduler?: ClientScheduler;
  /** Per-connection limits. Default: the defaults of `limits`. */
  readonly bounds?: Partial<Bounds>;
  /** Retry interval for a port with unusable TLS files, in milliseconds. Default: 2 s. */
  readonly retry?: number;
}

/** Receives port events. Ports are named by their configured address. Methods must not throw. */
export interface PortObserver {
  /** Called when the problem with the TLS files changes, and with undefined when it is fixed. */
  tlsProblem(address: string, problem: TlsProblem | undefined): void;
  /** Called when a token or JWKS file's problem changes, and with undefined when it is fixed. */
  keyProblem?(address: string, setting: string, message: string | undefined): void;
  /** Called when new TLS files are in use. */
  rotated(address: string, certificate: LocalCertificate): void;
  /** Called when a port opens without a protection, as its settings allow. */
  exposed(address: string, exposure: Exposure): void;
  /** Called when a port stops accepting connections. It is reopened until it accepts again. */
  dead(address: string): void;
  /** Called when a port accepts connections again. */
  revived(address: string): void;
  /** Called when a port cannot open yet, and again if the reason changes. Opening is retried. */
  waiting(address: string, reason: string): void;
  /** Called when a port that was waiting has opened. */
  opened(address: string): void;
}

/** The status of a port that is open or waiting to open. */
export interface ListenerStatus {
  /** The configured address. */
  readonly configured: string;
  /** The bound `host:port`, or the configured address while the port is waiting. */
  readonly address: string;
  /** The status of the certificate. Absent for plaintext. */
  readonly tls?: TlsServerStatus;
  /** Whether the port accepts connections. */
  readonly alive: boolean;
  /** Why the port is not open yet. Absent once it has opened. */
  readonly waitingReason?: string;
}

interface PortHandle extends AsyncDisposable {
  status(): ListenerStatus;
  /** Returns the TLS server, if the port is open and uses TLS. */
  secure(): TlsServer | undefined;
}

/** Opens and closes one server's ports. Disposing it closes the ports, but not open streams. */
export class Listeners implements AsyncDisposable {
  readonly #options: ListenersOptions;
  readonly #limiter: ConnectionLimiter;
  #open = new Map<string, PortHandle>();
  /** The current access rules, by port key. */
  #allowed = new Map<string, Port>();
  /** The last TLS problem reported for each address. */
  readonly #problems = new Map<string, string>();

  constructor(options: ListenersOptions) {
    this.#options = options;
    this.#limiter = options.limiter ?? new ConnectionLimiter();
  }

  /** The ports that are open or waiting for their TLS files. */
  get ports(): readonly ListenerStatus[] {
    return [...this.#open.values()].map((port) => port.status());
  }

  /**
   * Listens on exactly these ports. Ports that are already open stay open, and a port with unusable
   * TLS files waits for them. Any other failure rejects with a ListenError and leaves the same
   * ports open.
   */
  async configure(ports: readonly Port[]): Promise<void> {
    const next = new Map<string, PortHandle>();
    const opened: PortHandle[] = [];
    this.allow(ports);
    try {
      for (const port of ports) {
        const key = keyOf(port);
        const kept = this.#open.get(key);
        const one = kept ?? await this.#openOrWait(port);
        if (kept === undefined) opened.push(one);
        next.set(key, one);
      }
    } catch (error) {
      await closeAll(opened);
      throw error;
    }
    const closing = [...this.#open].filter(([key]) => !next.has(key)).map(([, one]) => one);
    this.#open = next;
    await closeAll(closing);
  }

  /** Updates which clients the TLS handshakes of these ports accept. Opens and closes no port. */
  allow(ports: readonly Port[]): void {
    this.#allowed = new Map(ports.map((port) => [keyOf(port), port]));
    for (const [key, port] of this.#allowed) this.#open.get(key)?.secure()?.allow(port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.configure([]);
  }

  async #openOrWait(port: Port): Promise<PortHandle> {
    try {
      return await this.#listen(port);
    } catch (error) {
      if (!(error instanceof PortNotReadyError)) throw error;
      return this.#wait(port, error);
    }
  }

  #wait(port: Port, error: PortNotReadyError): PortHandle {
    const { ports, retry } = this.#options;
    const { address } = port;
    ports.waiting(address, error.message);
    const waiting = new WaitingPort({
      error,
      open: () => this.#listen(this.#allowed.get(keyOf(port)) ?? port),
      onChange: (reason) => {
        if (reason === undefined) ports.opened(address);
        else ports.waiting(address, reason);
      },
      ...(retry === undefined ? {} : { every: retry }),
    });
    return {
      status: () =>
        waiting.opened?.status() ??
          { configured: address, address, alive: false, waitingReason: waiting.reason },
      secure: () => waiting.opened?.secure(),
      [Symbol.asyncDispose]: () => waiting[Symbol.asyncDispose](),
    };
  }

  async #listen(port: Port): Promise<PortHandle> {
    const { server, hooks, ports } = this.#options;
    const { address } = port;
    const at = expandAddress(address);
    if (!at.ok) throw new ListenError(`cannot listen on ${address}: ${at.message}; ${at.hint}`);
    const exposures = exposuresOf(port, at.host);
    const secure = port.tls === undefined ? undefined : await this.#secure(port, port.tls);
    try {
      const listener = await listen(at, server, {
        now: () => performance.now(),
        hooks: { ...hooks, dead: () => ports.dead(address), revived: () => ports.revived(address) },
        ...portLimitsOf(boundsOf(this.#options.bounds)),
        name: address,
        tunnels: this.#options.tunnels,
        limiter: this.#limiter,
        scheduler: this.#options.scheduler,
        ...(secure === undefined ? {} : { secure: secure.secure }),
      });
      for (const exposure of exposures) ports.exposed(address, exposure);
      secure?.allow(this.#allowed.get(keyOf(port)) ?? port); // it may have changed while opening
      return portHandle(address, listener, secure);
    } catch (error) {
      await secure?.[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Reports each TLS problem once, although the files are read again on every attempt to open. */
  #reportTlsProblem(address: string, problem: TlsProblem | undefined): void {
    const serialized = problem && JSON.stringify(problem);
    if (this.#problems.get(address) === serialized) return;
    if (serialized === undefined) this.#problems.delete(address);
    else this.#problems.set(address, serialized);
    this.#options.ports.tlsProblem(address, problem);
  }

  async #secure({ address, certificate, allow }: Port, tls: TlsFiles): Promise<TlsServer> {
    const { folder, ports, hooks } = this.#options;
    const expanded = expandTlsFiles(tls, { folder });
    const notReady = (message: string, hint: string, cause?: unknown) =>
      new PortNotReadyError(`cannot listen on ${address} with TLS: ${message}; ${hint}`, { cause });
    if (!expanded.ok) throw notReady(expanded.message, expanded.hint);
    try {
      return await TlsServer.open({
        files: expanded.files,
        certificate,
        allow,
        enrolment: this.#options.enrolment,
        acceptsTunnels: this.#options.tunnels !== undefined,
        onProblem: (problem) => this.#reportTlsProblem(address, problem),
        onEvicted: (peer, why) => hooks.refused?.("allow", peer, `recheck failed: ${why}`),
        onRotated: (certificate) => ports.rotated(address, certificate),
      });
    } catch (error) {
      if (!(error instanceof TlsFilesError)) throw error;
      throw notReady(error.message, error.hint, error);
    }
  }
}

/**
 * Returns the protections that a port on this host lacks. Throws a ListenError for plaintext that
 * the settings do not allow. Settings are validated on load, but stored settings may expand to
 * another address in a different environment.
 */
export function exposuresOf(
  { address, tls, insecure, unproven }: Pick<Port, "address" | "tls" | "insecure" | "unproven">,
  host: string,
): Exposure[] {
  if (isLoopback(host)) return [];
  if (tls === undefined && !insecure) {
    throw new ListenError(
      `cannot listen on ${address}: plaintext on a non-loopback address can be read and modified ` +
        "in transit; set `tls`, or `insecure: true` to allow plaintext",
    );
  }
  return [
    ...(tls === undefined ? ["plaintext" as const] : []),
    ...(unproven ? ["unproven" as const] : []),
  ];
}

/** Returns a key that is equal for ports that differ only in their access rules. */
function keyOf({ address, tls, insecure, unproven }: Port): string {
  return JSON.stringify([address, tls, insecure, unproven]);
}

function portHandle(
  configured: string,
  listener: Listener,
  secure: TlsServer | undefined,
): PortHandle {
  return {
    secure: () => secure,
    status: () => ({
      configured,
      address: formatHostPort(listener.address.host, listener.address.port),
      ...(secure === undefined ? {} : { tls: secure.status() }),
      alive: listener.alive,
    }),
    async [Symbol.asyncDispose]() {
      await listener[Symbol.asyncDispose]();
      await secure?.[Symbol.asyncDispose]();
    },
  };
}

async function closeAll(ports: readonly PortHandle[]): Promise<void> {
  await Promise.all(ports.map((port) => port[Symbol.asyncDispose]()));
}
