/**
 * A client that opens a connection every 20 ms, and keeps them all, as pools would.
 *
 * @module
 */
import net from "node:net";
import tls from "node:tls";
import { until } from "../lib/wait.ts";

/** In milliseconds. */
const INTERVAL = 20;

export interface Entrance {
  readonly host: string;
  readonly port: number;
  /** Set for TLS. */
  readonly servername?: string | undefined;
}

/** Times are values of `performance.now()`. */
export class Connection {
  readonly openedAt = performance.now();
  /** The machine that has greeted it. */
  machine: string | undefined;
  closedAt: number | undefined;
  readonly #socket: net.Socket;
  #echoes = 0;

  constructor({ host, port, servername }: Entrance) {
    this.#socket = servername === undefined
      ? net.connect({ host, port })
      : tls.connect({ host, port, servername, rejectUnauthorized: false });
    this.#socket.on("data", (chunk) => {
      if (this.machine === undefined) this.machine = String(chunk);
      else this.#echoes++;
    });
    this.#socket.on("error", () => {});
    this.#socket.on("close", () => this.closedAt = performance.now());
  }

  /** Resolves with a new connection that a machine has greeted. */
  static to(machine: string, entrance: Entrance): Promise<Connection> {
    return until(`${entrance.host}:${entrance.port} leads to ${machine}`, async () => {
      const connection = new Connection(entrance);
      await connection.settled();
      if (connection.machine === machine) return connection;
      connection.#socket.destroy();
    });
  }

  /** Waits until it is greeted or closed. */
  async settled(): Promise<void> {
    await until("a greeting", () => this.machine ?? this.closedAt);
  }

  /** Whether the server still answers. */
  async isAlive(): Promise<boolean> {
    const before = this.#echoes;
    if (this.closedAt === undefined) this.#socket.write("x");
    await until("an echo", () => this.#echoes > before || this.closedAt);
    return this.#echoes > before;
  }
}

export class ReconnectingClient {
  /** Oldest first. */
  readonly connections: Connection[] = [];
  readonly #timer: ReturnType<typeof setInterval>;

  constructor(entrance: Entrance) {
    this.#timer = setInterval(() => this.connections.push(new Connection(entrance)), INTERVAL);
  }

  /** Waits until a connection that is opened from now on reaches a machine. */
  async reaches(machine: string): Promise<void> {
    const known = this.connections.length;
    const isReached = (): boolean =>
      this.connections.slice(known).some((one) => one.machine === machine);
    await until(`a new connection reaches ${machine}`, isReached, { every: INTERVAL });
  }

  /** Opens no further connections. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    for (const connection of this.connections) await connection.settled();
  }
}
