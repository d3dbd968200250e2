/**
 * Simulation for model tests: a state machine and a model client, joined by a network that delays
 * messages. Every step checks the invariants. {@link World.settle} delivers all messages.
 */
import { assert, assertEquals } from "@std/assert";
import type { Push, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { collectionOf, snapshotOf } from "../fixtures.ts";
import { applied, type ModelPeer, type Wanted } from "./model_peers.ts";

/** One simulation step. `kind` and `peer` are indices, modulo the number of types. */
export type Action =
  | {
    readonly do: "change";
    readonly kind: number;
    readonly name: string;
    readonly version: string | undefined;
  }
  | { readonly do: "write" }
  | { readonly do: "to client"; readonly accept: boolean }
  | { readonly do: "to server" }
  | { readonly do: "rename"; readonly peer: number; readonly wanted: Wanted }
  | { readonly do: "stale"; readonly peer: number }
  | { readonly do: "reopen"; readonly peer: number; readonly versions: boolean }
  | { readonly do: "flip"; readonly peer: number }
  | { readonly do: "reconnect"; readonly versions: boolean };

export interface WorldType<Request> {
  /** Key in the snapshot's collections. */
  readonly kind: string;
  readonly complete: boolean;
  readonly peer: ModelPeer<Request>;
}

export interface WorldOptions<Request> {
  readonly types: readonly WorldType<Request>[];
  readonly machine: (prefix: string) => StreamMachine<Request>;
  readonly typeOf: (request: Request) => string;
  readonly nonceOf: (request: Request) => string;
  /** Overrides the schedule's decision on whether the client accepts a push. */
  readonly accepts?: (push: Push, scheduled: boolean) => boolean;
  /** Whether an empty nonce reopens a type. If not, it leaves a pending push unanswered. */
  readonly reopens: boolean;
  /** Whether a NACK leaves the client's state unchanged. */
  readonly strict: boolean;
}

/** A NACKed version and the state that accepting it would have produced. */
interface Refusal {
  readonly version: string;
  readonly state: ReadonlyMap<string, string>;
}

/** The number of steps within which the simulation must settle. */
const MAX_STEPS = 2000;

export class World<Request> {
  readonly #options: WorldOptions<Request>;
  readonly #contents: Record<string, Record<string, string>> = {};
  #snapshot: Snapshot;
  #machine: StreamMachine<Request>;
  #streams = 0;
  #toServer: { request: Request; type: WorldType<Request>; epoch: number }[] = [];
  #toClient: { push: Push; type: WorldType<Request>; epoch: number }[] = [];
  /**
   * The nonce that the server awaits, by type. `#refused` (NACKs on this stream) and `#heard` (the
   * latest epoch received) are also keyed by type.
   */
  readonly #waiting = new Map<string, string>();
  #refused = new Map<string, Refusal[]>();
  /** NACKs recorded when the client sends them, by nonce. */
  readonly #refusals = new Map<string, Refusal>();
  readonly #receivedEpochs = new Map<string, number>();
  #opened = new Set<string>();
  /** By type, the request that must reach the server before the client reads pushes again. */
  readonly #ignoring = new Map<string, Request>();
  /** The nonces of all streams so far. */
  readonly #nonces = new Set<string>();
  pushes = 0;

  constructor(options: WorldOptions<Request>) {
    this.#options = options;
    for (const { kind } of options.types) this.#contents[kind] = {};
    this.#snapshot = snapshotOf(this.#contents);
    this.#machine = this.#connect(false);
  }

  get kinds(): readonly string[] {
    return this.#options.types.map(({ kind }) => kind);
  }

  step(action: Action): void {
    const { types } = this.#options;
    switch (action.do) {
      case "change":
        return this.publish(types[action.kind % types.length]!.kind, action.name, action.version);
      case "write":
        return this.#write();
      case "to client":
        return this.#deliverToClient(action.accept);
      case "to server":
        return this.#deliverToServer();
      case "reconnect":
        this.#machine = this.#connect(action.versions);
        return;
    }
    const type = types[action.peer % types.length]!;
    switch (action.do) {
      case "rename":
        return this.#rename(type, action.wanted);
      case "stale":
        return this.#send(type, type.peer.stale());
      case "flip":
        return type.peer.flip();
      case "reopen":
        return this.#reopen(type, action.versions);
    }
  }

  publish(kind: string, name: string, version: string | undefined): void {
    const contents = this.#contents[kind]!;
    if (version === undefined) delete contents[name];
    else contents[name] = version;
    this.#snapshot = snapshotOf(this.#contents, this.#snapshot);
    this.#machine.retarget(this.#snapshot);
  }

  /** Delivers all messages. The client ACKs every push unless `accepts` rejects it. */
  settle(): void {
    for (let steps = 0; steps < MAX_STEPS; steps++) {
      const before = this.pushes;
      this.#write();
      const wrote = this.pushes !== before;
      const moved = this.#toClient.length > 0 || this.#toServer.length > 0;
      this.#deliverToClient(true);
      this.#deliverToServer();
      if (!wrote && !moved) return;
    }
    throw new Error(`not settled after ${MAX_STEPS} steps`);
  }

  /** Checks that each client has the newest state, except for resources that it NACKed. */
  checkHeld(): void {
    for (const type of this.#options.types) {
      const { peer, complete } = type;
      if (!this.#opened.has(peer.type)) continue;
      const target = this.#contents[type.kind]!;
      const refused = this.#refused.get(peer.type) ?? [];
      for (const name of new Set([...Object.keys(target), ...peer.held.keys()])) {
        if (!peer.wants(name) || peer.held.get(name) === target[name]) continue;
        // Types with partial responses cannot express removal.
        if (!complete && target[name] === undefined) continue;
        assert(
          refused.some(({ state }) => state.get(name) === target[name]),
          `${peer.type} ${name}: holds ${peer.held.get(name)}, newest is ${target[name]}`,
        );
      }
    }
  }

  /** Checks that each client has exactly the newest state. */
  checkExact(): void {
    for (const { kind, peer } of this.#options.types) {
      if (!this.#opened.has(peer.type)) continue;
      const wanted = Object.entries(this.#contents[kind]!).filter(([name]) => peer.wants(name));
      const held = [...peer.held].filter(([name]) => peer.wants(name));
      assertEquals(held.sort(), wanted.sort(), peer.type);
    }
  }

  #connect(versions: boolean): StreamMachine<Request> {
    const machine = this.#options.machine(`s${++this.#streams}-`);
    machine.retarget(this.#snapshot);
    this.#toServer = [];
    this.#toClient = [];
    this.#waiting.clear();
    this.#ignoring.clear();
    this.#refused = new Map();
    this.#opened = new Set();
    for (const type of this.#options.types) this.#send(type, type.peer.connect(versions));
    return machine;
  }

  #rename(type: WorldType<Request>, wanted: Wanted): void {
    if (!this.#opened.has(type.peer.type)) return;
    this.#send(type, type.peer.rename(wanted));
  }

  /** Reopens a type on the live stream. The client discards pushes that are in flight. */
  #reopen(type: WorldType<Request>, versions: boolean): void {
    const request = type.peer.reopen(versions);
    if (request === undefined) return;
    this.#toClient = this.#toClient.filter((item) => item.type !== type);
    this.#send(type, request);
    // The client also discards pushes written before the server receives the request.
    this.#ignoring.set(type.peer.type, request);
  }

  #send(type: WorldType<Request>, request: Request | undefined): void {
    if (request === undefined) return;
    this.#opened.add(type.peer.type);
    this.#toServer.push({ request, type, epoch: type.peer.epoch });
  }

  #deliverToServer(): void {
    const item = this.#toServer.shift();
    if (item === undefined) return;
    const received = this.#machine.receive(item.request);
    assert(received.ok, received.ok ? "" : received.message);
    const type = this.#options.typeOf(item.request);
    const nonce = this.#options.nonceOf(item.request);
    // An ACK, a NACK or a reopening ends the server's wait. So does unsubscribing from all names.
    const isOver = this.#options.reopens &&
      (nonce === "" || this.#machine.status().find((one) => one.type === type)?.names === 0);
    if (nonce === this.#waiting.get(type) || isOver) {
      this.#waiting.delete(type);
    }
    if (this.#ignoring.get(type) === item.request) this.#ignoring.delete(type);
    for (const event of received.events) {
      if (event.kind === "ack" || event.kind === "nack") assertEquals(event.nonce, nonce);
      if (event.kind === "nack") {
        const refusal = this.#refusals.get(nonce)!;
        assertEquals(event.version, refusal.version);
        this.#refused.set(type, [...this.#refused.get(type) ?? [], refusal]);
      }
    }
    // In protocols that can reopen a type, a request with a stale nonce is ignored entirely.
    const isStale = received.events.some(({ kind }) => kind === "stale");
    if (!(isStale && this.#options.reopens)) this.#receivedEpochs.set(type, item.epoch);
  }

  #write(): void {
    const push = this.#machine.next();
    if (push === undefined) return;
    this.pushes++;
    assert(
      !this.#waiting.has(push.type),
      `${push.type}: a second push without an ACK of the first`,
    );
    assert(!this.#nonces.has(push.nonce), `nonce ${push.nonce} was reused`);
    this.#nonces.add(push.nonce);
    this.#waiting.set(push.type, push.nonce);
    const refused = this.#refused.get(push.type) ?? [];
    assert(!refused.some(({ version }) => version === push.version), "resent a NACKed version");
    this.#checkPayload(push);
    const type = this.#options.types.find(({ peer }) => peer.type === push.type)!;
    if (this.#ignoring.has(push.type)) return;
    this.#toClient.push({ push, type, epoch: this.#receivedEpochs.get(push.type) ?? 0 });
  }

  #checkPayload({ content }: Push): void {
    const resources = content.kind === "full" ? [...content.collection] : content.diff.changed;
    for (const { name, version, bytes } of resources) {
      assertEquals(new TextDecoder().decode(bytes), `${name}@${version}`);
    }
  }

  #deliverToClient(scheduled: boolean): void {
    const item = this.#toClient.shift();
    if (item === undefined) return;
    const { push, type: { peer, complete } } = item;
    const accept = (this.#options.accepts?.(push, scheduled) ?? scheduled) ||
      sendsAgain(push, peer.held);
    const state = applied(push, peer.held, complete);
    const answer = peer.take(push, accept);
    if (!accept) {
      if (push.content.kind === "delta" && item.epoch !== peer.epoch) {
        // The NACKed version, which must not be sent again, includes what the client has since dropped.
        for (const { name, version } of push.content.diff.to) {
          if (!state.has(name)) state.set(name, version);
        }
      }
      this.#refusals.set(push.nonce, { version: push.version, state });
    } else if (this.#options.strict && complete && item.epoch === peer.epoch) {
      const held = collectionOf(Object.fromEntries(peer.held));
      assertEquals(
        held.version,
        push.version,
        "the client's state does not match the push version",
      );
    }
    this.#send(item.type, answer);
  }
}

/**
 * Returns whether a delta resends a version that the client already has. The client has no reason
 * to NACK such a push.
 */
function sendsAgain({ content }: Push, held: ReadonlyMap<string, string>): boolean {
  return content.kind === "delta" &&
    content.diff.changed.some(({ name, version }) => held.get(name) === version);
}
