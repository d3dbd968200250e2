/** A hub behind a real TLS port, with its sites, backends and clients on loopback. */

import { Buffer } from "node:buffer";
import { once } from "node:events";
import net from "node:net";
import type { TunnelPlacement } from "../../../../lib/base/model/tunnel.ts";
import type { DialTarget } from "../../../../lib/core/net/dial/dial_target.ts";
import {
  TunnelClient,
  type TunnelClientOptions,
} from "../../../../lib/sites/tunnel/transport/client.ts";
import { TunnelHub, type TunnelHubOptions } from "../../../../lib/sites/tunnel/transport/hub.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { until } from "../../../core/net/sockets.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { authority, Bench, client, mutual } from "../../../core/net/tls/tls_bench.ts";

export const SITE = "spiffe://example.org/ns/edge/sa/fra";

export const echo = (socket: net.Socket) => socket.pipe(socket);

/** Writes for as long as the peer reads. */
export function flood(socket: net.Socket): void {
  socket.write(BLOCK, (error) => error || setTimeout(() => flood(socket), 0));
}
const BLOCK = Buffer.alloc(1 << 20);

export class TunnelPair implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly stack = new AsyncDisposableStack();
  readonly published = new Map<string, { mayBeLocal: boolean }>();
  readonly routes = new Map<number, { source: string; target: string }>();
  /** The backends' open connections. */
  readonly accepted = new Set<net.Socket>();
  readonly changes: string[] = [];
  placement: TunnelPlacement = { served: undefined, isPublished: true };
  hub!: TunnelHub;
  port!: Bench;
  files!: TempFolder;
  target!: DialTarget;

  static async start(options: Partial<TunnelHubOptions> = {}): Promise<TunnelPair> {
    const pair = new TunnelPair();
    const { stack, clock } = pair;
    pair.hub = stack.use(
      new TunnelHub({
        host: "127.0.0.1",
        connectionsPerSite: 4096,
        authorize: ({ identity }) => ({ source: identity.uris[0]! }),
        placementOf: () => pair.placement,
        onChange: (_, { state }) => pair.changes.push(state),
        clock,
        ...options,
      }),
    );
    pair.port = stack.use(
      await Bench.open(mutual, {
        tunnels: pair.hub,
        acceptsTunnels: true,
        poll: 60_000,
        prefaceDeadline: 60_000,
      }),
    );
    pair.files = stack.use(await TempFolder.create());
    await pair.files.writeTls({ ...client, ca: authority.cert });
    const tls = {
      files: { kind: "folder", folder: pair.files.path },
      serverName: "localhost",
    } as const;
    pair.target = { host: "127.0.0.1", port: pair.port.port, tls, headers: {} };
    return pair;
  }

  get status() {
    return this.hub.status(SITE)!;
  }

  /** Starts a site, and waits for its tunnel. */
  async site(options: Partial<TunnelClientOptions> = {}): Promise<TunnelClient> {
    const { target, clock } = this;
    const lookup = (target: string) => this.published.get(target);
    const site = this.stack.use(new TunnelClient({ target, clock, lookup, ...options }));
    await until(() => site.status().state === "up", "the tunnel is up");
    return site;
  }

  /** Starts a server, and returns its own port. */
  async listen(serve: (socket: net.Socket) => void): Promise<number> {
    const server = net.createServer({ allowHalfOpen: true }, (socket) => {
      this.accepted.add(socket);
      socket.on("error", () => {}).on("close", () => this.accepted.delete(socket));
      serve(socket);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    this.stack.defer(() => {
      server.close();
      for (const socket of this.accepted) socket.destroy();
    });
    return (server.address() as net.AddressInfo).port;
  }

  /** Starts and publishes a backend, and returns its port at the hub. */
  async backend(serve: (socket: net.Socket) => void): Promise<number> {
    return await this.route(`127.0.0.1:${await this.listen(serve)}`, { mayBeLocal: true });
  }

  async route(target: string, published?: { mayBeLocal: boolean }): Promise<number> {
    const port = freePort();
    if (published !== undefined) this.published.set(target, published);
    await this.hub.setRoutes(SITE, this.routes.set(port, { source: SITE, target }));
    return port;
  }

  connect(port: number, localAddress?: string): Caller {
    return this.stack.use(new Caller(port, localAddress));
  }

  /** Advances the clock in steps that leave time for I/O. */
  async advanceUntil(condition: () => boolean, what: string, step = 100): Promise<void> {
    await until(() => {
      if (condition()) return true;
      void this.clock.advance(step);
      return false;
    }, what);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stack.disposeAsync();
  }
}

/** A client in the cluster. */
export class Caller implements Disposable {
  readonly socket: net.Socket;
  text = "";
  #outcome: string | undefined;

  constructor(port: number, localAddress?: string) {
    const from = localAddress === undefined ? {} : { localAddress };
    this.socket = net.connect({ host: "127.0.0.1", port, allowHalfOpen: true, ...from });
    this.socket.on("data", (chunk: Buffer) => this.text += chunk.toString("latin1"));
    this.socket.on("end", () => this.#outcome ??= "end");
    this.socket.on("error", ({ code }: NodeJS.ErrnoException) => this.#outcome ??= code);
  }

  /** Resolves to `end`, or to the code of an error. */
  async outcome(): Promise<string> {
    await until(() => this.#outcome !== undefined, "the connection ends");
    return this.#outcome!;
  }

  async echoes(): Promise<this> {
    this.text = "";
    this.socket.write("hello");
    await until(() => this.text === "hello", "the echo");
    return this;
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}
