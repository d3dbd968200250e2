/** One relay of an edge with a real socket, whose link and hub the test drives. */

import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import type { Link } from "../../../../lib/sites/tunnel/transport/link.ts";
import type { Relay } from "../../../../lib/sites/tunnel/transport/relay.ts";
import { TunnelState } from "../../../../lib/sites/tunnel/transport/tunnel_state.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { socketPair, until } from "../../../core/net/sockets.ts";

const EVENTS = { established() {}, goAway() {} };

export class RelayRig implements AsyncDisposable {
  static readonly OVER_WINDOW = 65_536;
  readonly state = new TunnelState("site", new ConnectionLimiter().port());
  readonly socket: Socket;
  readonly backend: Socket;
  /** What the hub has seen of the stream. */
  readonly events: string[] = [];
  received = 0;
  relay!: Relay;
  readonly #sockets: AsyncDisposable;
  readonly #hub = new Session("hub", EVENTS);
  readonly #stream = this.#hub.open("db:1")!;
  readonly #site: Session = new Session("site", {
    ...EVENTS,
    request: (stream, target) => {
      this.state.admit(target);
      this.relay = this.state.relay(this.#link as unknown as Link, stream, target);
      this.#site.accept(stream);
    },
  });
  readonly #link = {
    session: this.#site,
    watched: new Set<Relay>(),
    clock: new FakeClock(),
    pacer: { answers: 0, requestProbe() {} },
    afterInput() {},
    flush: () => this.#exchange(),
  };

  static async open(): Promise<RelayRig> {
    return new RelayRig(await socketPair());
  }

  private constructor(sockets: AsyncDisposable & { near: Socket; far: Socket }) {
    this.#sockets = sockets;
    this.socket = sockets.near.on("error", () => {});
    this.socket.allowHalfOpen = true;
    this.backend = sockets.far.on("error", () => {}).setNoDelay();
    this.#stream.handler = {
      data: (bytes) => this.received += bytes.length,
      end: () => this.events.push("end"),
      drained() {},
      closed: (isClean) => this.events.push(isClean ? "closed" : "reset"),
    };
    this.#exchange();
    this.relay.attach(this.socket);
  }

  async exhaustWindow(): Promise<void> {
    this.backend.write(Buffer.alloc(RelayRig.OVER_WINDOW));
    await until(() => this.state.sent === RelayRig.OVER_WINDOW, "the relay has read it");
  }

  /** Sends data from the hub, and waits until the backend has read it. */
  async deliver(bytes: number): Promise<void> {
    const total = this.backend.resume().bytesRead + bytes;
    this.#hub.write(this.#stream, new Uint8Array(bytes));
    await until(() => {
      this.#exchange();
      this.relay.deliver();
      return this.backend.bytesRead === total;
    }, "the backend has read it");
  }

  grant(bytes: number): void {
    this.#hub.grant(this.#stream, bytes);
    this.#exchange();
  }

  tick(count: number, { linkWorks }: { linkWorks: boolean }): void {
    for (let tick = 0; tick < count; tick++) {
      if (linkWorks) this.#link.pacer.answers++;
      for (const relay of this.#link.watched) relay.tick();
      this.#exchange();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.relay.evict("the test is over");
    await this.#sockets[Symbol.asyncDispose]();
  }

  #exchange(): void {
    const buffer = new Uint8Array(65_536);
    while (this.#hub.hasOutput || this.#site.hasOutput) {
      this.#site.receive(buffer.subarray(0, this.#hub.fill(buffer)), 0);
      this.#hub.receive(buffer.subarray(0, this.#site.fill(buffer)), 0);
    }
  }
}
