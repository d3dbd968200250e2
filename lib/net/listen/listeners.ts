/**
 * The ports of one server: opened as the settings say, and opened anew when the first configuration
 * read at start names others than the stored one did. One whose TLS files cannot be used waits for them.
 *
 * @module
 */
import { type Bounds, boundsOf } from "../../model/bounds.ts";
import { expandAddress } from "../../config/settings/expand_address.ts";
import { expandTlsFiles } from "../../config/settings/expand_files.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { isLoopback } from "../../base/loopback.ts";
import type { TlsFiles } from "../../model/settings.ts";
import { ConnectionLimiter } from "./connection_limiter.ts";
import {
  listen,
  type Listener,
  type ListenerHooks,
  ListenError,
  portLimitsOf,
} from "./listener.ts";
import type { PushServer } from "../grpc/server.ts";
import { type OwnCertificate, TlsFilesError } from "../tls/tls_files.ts";
import { type TlsProblem, TlsServer, type TlsServerStatus } from "../tls/tls_server.ts";
import { NotYetError, WaitingPort } from "./waiting_port.ts";

/** A port to listen on, as configured. */
export interface Port {
  /** `host:port`; names the port to `peers` rules. */
  readonly address: string;
  /** Absent: plaintext. */
  readonly tls?: TlsFiles;
  /** Whether clients must show a certificate, where `tls` has a CA. */
  readonly certificate: "require" | "request";
  /** Patterns of whom to let in; empty: whom the CA vouches for. */
  readonly allow: readonly string[];
  /** Whether plaintext off loopback is meant. */
  readonly insecure: boolean;
  /** Whether whoever dials is believed to be who it says, without any proof. */
  readonly unproven: boolean;
}

/** What is not protected of a port that others than this machine can dial. */
export type Exposure = "plaintext" | "unproven";

/** What ports work with. */
export interface ListenersOptions {
  readonly server: PushServer;
  readonly hooks: ListenerHooks;
  /** Folder that relative paths start from. Absolute. */
  readonly folder: string;
  readonly ports: PortObserver;
  /** How many connections these ports and others take together. Default: a room for these alone. */
  readonly room?: ConnectionLimiter;
  /** What connections are held to. Default: the defaults of `limits`. */
  readonly bounds?: Partial<Bounds>;
  /** How often a port that waits for its TLS files is tried. Milliseconds; default 2 s. */
  readonly retry?: number;
}

/** Told what becomes of ports, each called by its address as configured. None of it may throw. */
export interface PortObserver {
  /** What is wrong with the TLS files has changed; undefined: nothing is. */
  tlsProblem(address: string, problem: TlsProblem | undefined): void;
  /** What is wrong with the file of tokens or keys that a setting names has changed; undefined: nothing is. */
  keyProblem?(address: string, setting: string, message: string | undefined): void;
  /** New TLS files are in use. */
  rotated(address: string, certificate: OwnCertificate): void;
  /** It was opened, and this is not protected, as the settings mean it to be. */
  exposed(address: string, exposure: Exposure): void;
  /** It accepts nobody any more; it is opened anew until it does. */
  dead(address: string): void;
  /** It accepts again. */
  revived(address: string): void;
  /** It is not open for this reason, and is opened as soon as that is mended. Told of each other reason as well. */
  waits(address: string, reason: string): void;
  /** It waited, and is open now. */
  opened(address: string): void;
}

/** A port that is open, or is to be. */
export interface OpenPort {
  /** As configured. */
  readonly configured: string;
  /** `host:port`, as bound; of one that waits, as configured. */
  readonly address: string;
  /** Of a port that is secure: what it shows. */
  readonly tls?: TlsServerStatus;
  /** Whether it takes connections. */
  readonly alive: boolean;
  /** Why it is not open yet; it waits until that is mended. Absent: it was opened. */
  readonly waits?: string;
}

/** A port as it is held here. */
interface Held extends AsyncDisposable {
  status(): OpenPort;
  /** Its TLS, while it is open and has any. */
  secure(): TlsServer | undefined;
}

/** Opens and closes the ports of one server. Disposing it closes them; live streams stay. */
export class Listeners implements AsyncDisposable {
  readonly #options: ListenersOptions;
  readonly #limiter: ConnectionLimiter;
  #open = new Map<string, Held>();
  /** Who may come in now, by the key of the port. */
  #allowed = new Map<string, Port>();
  /** What was last said of the files of each address. */
  readonly #problems = new Map<string, string>();

  constructor(options: ListenersOptions) {
    this.#options = options;
    this.#limiter = options.room ?? new ConnectionLimiter();
  }

  /** The ports that are open, and those that wait for their TLS files. */
  get ports(): readonly OpenPort[] {
    return [...this.#open.values()].map((port) => port.status());
  }

  /**
   * Listens on exactly these ports. Those already open stay open; one whose TLS files cannot be used
   * waits for them. Rejects with a ListenError that says what else is in the way; then nothing is changed.
   */
  async configure(ports: readonly Port[]): Promise<void> {
    const next = new Map<string, Held>();
    const opened: Held[] = [];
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

  /** Changes whom the handshakes of these ports let in. Opens and closes none. */
  allow(ports: readonly Port[]): void {
    this.#allowed = new Map(ports.map((port) => [keyOf(port), port]));
    for (const [key, port] of this.#allowed) this.#open.get(key)?.secure()?.allow(port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.configure([]);
  }

  async #openOrWait(port: Port): Promise<Held> {
    try {
      return await this.#listen(port);
    } catch (error) {
      if (!(error instanceof NotYetError)) throw error;
      return this.#wait(port, error);
    }
  }

  #wait(port: Port, error: NotYetError): Held {
    const { ports, retry } = this.#options;
    const { address } = port;
    ports.waits(address, error.message);
    const waiting = new WaitingPort({
      error,
      open: () => this.#listen(this.#allowed.get(keyOf(port)) ?? port),
      onChange: (reason) => {
        if (reason === undefined) ports.opened(address);
        else ports.waits(address, reason);
      },
      ...(retry === undefined ? {} : { every: retry }),
    });
    return {
      status: () =>
        waiting.opened?.status() ??
          { configured: address, address, alive: false, waits: waiting.reason },
      secure: () => waiting.opened?.secure(),
      [Symbol.asyncDispose]: () => waiting[Symbol.asyncDispose](),
    };
  }

  async #listen(port: Port): Promise<Held> {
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
        room: this.#limiter,
        ...(secure === undefined ? {} : { secure: secure.secure }),
      });
      for (const exposure of exposures) ports.exposed(address, exposure);
      secure?.allow(this.#allowed.get(keyOf(port)) ?? port); // it may have changed meanwhile
      return held(address, listener, secure);
    } catch (error) {
      await secure?.[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Says what is wrong with the files once, however often they are read until the port is open. */
  #tell(address: string, problem: TlsProblem | undefined): void {
    const said = problem && JSON.stringify(problem);
    if (this.#problems.get(address) === said) return;
    if (said === undefined) this.#problems.delete(address);
    else this.#problems.set(address, said);
    this.#options.ports.tlsProblem(address, problem);
  }

  async #secure({ address, certificate, allow }: Port, tls: TlsFiles): Promise<TlsServer> {
    const { folder, ports, hooks } = this.#options;
    const expanded = expandTlsFiles(tls, { folder });
    const cannot = (message: string, hint: string, cause?: unknown) =>
      new NotYetError(`cannot listen on ${address} with TLS: ${message}; ${hint}`, { cause });
    if (!expanded.ok) throw cannot(expanded.message, expanded.hint);
    try {
      return await TlsServer.open({
        files: expanded.files,
        certificate,
        allow,
        onProblem: (problem) => this.#tell(address, problem),
        onPutOut: (peer, why) => hooks.refused?.("allow", peer, `checked again: ${why}`),
        onRotated: (certificate) => ports.rotated(address, certificate),
      });
    } catch (error) {
      if (!(error instanceof TlsFilesError)) throw error;
      throw cannot(error.message, error.hint, error);
    }
  }
}

/**
 * What is not protected of a port on this host. Throws a ListenError where that is not meant: settings
 * are checked when they are read, but those of the store may find another environment.
 */
function exposuresOf({ address, tls, insecure, unproven }: Port, host: string): Exposure[] {
  if (isLoopback(host)) return [];
  if (tls === undefined && !insecure) {
    throw new ListenError(
      `cannot listen on ${address}: it is not loopback, and plaintext there can be read and changed ` +
        "on its way; give `tls`, or, where plaintext is meant, `insecure: true`",
    );
  }
  return [
    ...(tls === undefined ? ["plaintext" as const] : []),
    ...(unproven ? ["unproven" as const] : []),
  ];
}

/** Equal for ports that differ in no more than who may come in. */
function keyOf({ address, tls, insecure, unproven }: Port): string {
  return JSON.stringify([address, tls, insecure, unproven]);
}

function held(configured: string, listener: Listener, secure: TlsServer | undefined): Held {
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

async function closeAll(ports: readonly Held[]): Promise<void> {
  await Promise.all(ports.map((port) => port[Symbol.asyncDispose]()));
}
