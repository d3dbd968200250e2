/**
 * Simulation for transition tests: a state machine and a client, joined by an ordered network that
 * delays messages or disconnects. After every step, the client must be able to route all traffic.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { xdsTypeByUrl, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import type { Push, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { type Contents, snapshotOf } from "../fixtures.ts";
import { contentOf, type EnvoyRequest } from "./model_envoy.ts";

/** Contents of all xDS types by short name. Every referenced cluster and route exists. */
export interface Config {
  readonly CDS: Contents;
  readonly EDS: Contents;
  readonly LDS: Contents;
  readonly RDS: Contents;
}

/** One simulation step. */
export type SimulationStep =
  | { readonly do: "publish"; readonly config: Config }
  | { readonly do: "write" }
  | { readonly do: "to client"; readonly accept: boolean }
  | { readonly do: "to server" }
  | { readonly do: "reconnect" }
  | { readonly do: "expire" }
  | { readonly do: "rest" };

export interface ModelClient {
  readonly wantsAllClusters?: true;
  connect(): EnvoyRequest[];
  take(push: Push, accept: boolean): EnvoyRequest[];
  failure(excused: ReadonlySet<string>): string | undefined;
  versions(type: XdsTypeName): ReadonlyMap<string, string>;
  isAt(config: Config): boolean;
  checkRest(config: Config): void;
}

/** The number of steps within which the simulation must settle. */
const MAX_STEPS = 1000;

/** The timeouts that end any transition: one to send its clusters, one for its goal, one for the rest. */
const MAX_TIMEOUTS = 3;

export class EnvoyWorld {
  readonly #make: (prefix: string) => StreamMachine<EnvoyRequest>;
  readonly #client: ModelClient;
  readonly #reportsVersions: boolean;
  #reportedVersions = false;
  #machine: StreamMachine<EnvoyRequest>;
  #config: Config = { CDS: {}, EDS: {}, LDS: {}, RDS: {} };
  #snapshot: Snapshot;
  #streams = 0;
  #toServer: EnvoyRequest[] = [];
  #toClient: Push[] = [];
  /** The client's initial requests on this stream that the server has not yet received. */
  #initialRequests = new Set<EnvoyRequest>();
  /** Whether routing failures are tolerated until the next `rest`. */
  #excused = false;
  /**
   * Clusters whose CDS or EDS resource was NACKed on this stream. `#refusedBefore` is the same set
   * as of the latest publication.
   */
  #refused = new Set<string>();
  #refusedBefore = new Set<string>();
  /** Whether the client sent any NACK on this stream. */
  #refuses = false;
  /** Whether the client NACKed routes or listeners on this stream. */
  #refusesRoutes = false;

  /** The clusters that have been sent on this stream, from the first time that it was at rest. */
  #sentClusters: Set<string> | undefined;

  /** `says` is whether the client reports its resource versions when it reconnects. */
  constructor(
    client: ModelClient,
    make: (prefix: string) => StreamMachine<EnvoyRequest>,
    { says = false } = {},
  ) {
    this.#reportsVersions = says;
    this.#client = client;
    this.#make = make;
    this.#snapshot = snapshotOf({ ...this.#config });
    this.#machine = this.#connect();
  }

  step(action: SimulationStep): void {
    switch (action.do) {
      case "publish":
        this.#publish(action.config);
        break;
      case "write":
        this.#write();
        break;
      case "to client":
        this.#deliverToClient(action.accept);
        break;
      case "to server":
        this.#deliverToServer();
        break;
      case "reconnect":
        this.#machine = this.#connect();
        break;
      case "expire":
        this.#expire();
        break;
      case "rest":
        return this.rest();
    }
    this.#check();
  }

  /**
   * Delivers all messages, then checks that the client has exactly the published config and can
   * route all traffic.
   */
  rest(): void {
    this.#settle();
    if (this.#refuses) {
      // NACKed content stays parked on its stream, so retry on a new one.
      this.#machine = this.#connect();
      this.#settle();
    }
    this.#client.checkRest(this.#config);
    if (this.#client.wantsAllClusters) {
      this.#sentClusters ??= new Set(Object.keys(this.#config.CDS));
    }
    this.#excused = false;
    this.#check();
  }

  #check(): void {
    // Routes do not wait for clusters that were NACKed before the routes were published.
    const failure = this.#client.failure(this.#refusedBefore);
    if (failure !== undefined) assert(this.#excused, failure);
  }

  #publish(config: Config): void {
    this.#config = config;
    this.#refusedBefore = new Set(this.#refused);
    // The removal of a cluster does not wait for routes or listeners that were NACKed earlier.
    for (const name of this.#refusesRoutes ? this.#client.versions("Cluster").keys() : []) {
      if (!Object.hasOwn(config.CDS, name)) this.#refusedBefore.add(name);
    }
    // The server learns that a reconnecting client has routes only when it requests them.
    if (this.#initialRequests.size > 0 && !this.#reportedVersions) this.#excused = true;
    this.#snapshot = snapshotOf({ ...config }, this.#snapshot);
    this.#machine.retarget(this.#snapshot);
  }

  #connect(): StreamMachine<EnvoyRequest> {
    const isCurrent = this.#client.isAt(this.#config);
    this.#toServer = this.#client.connect();
    // A client without clusters has no versions to report, and a warming one reports them too late.
    this.#reportedVersions = this.#reportsVersions && this.#client.versions("Cluster").size > 0 &&
      this.#toServer.some(({ typeUrl }) => xdsTypeByUrl(typeUrl)!.name === "Cluster");
    if (!this.#reportedVersions && !isCurrent) this.#excused = true;
    const machine = this.#make(`s${++this.#streams}-`);
    machine.retarget(this.#snapshot);
    this.#toClient = [];
    this.#sentClusters = undefined;
    this.#refuses = this.#refusesRoutes = false;
    this.#refused = new Set();
    this.#refusedBefore = new Set();
    this.#initialRequests = new Set(this.#toServer);
    return machine;
  }

  #expire(): void {
    const { transition } = this.#machine;
    if (transition === undefined) return;
    this.#machine.expire!(transition.number);
    assertNotEquals(this.#machine.transition?.number, transition.number);
    this.#excused = true;
  }

  #write(): void {
    const push = this.#machine.next();
    if (push === undefined) return;
    this.#toClient.push(push);
    this.#checkOrder(push);
  }

  /** No timeout excuses a route that is sent before its clusters. */
  #checkOrder({ type, content }: Push): void {
    const { name } = xdsTypeByUrl(type)!;
    const resources = [...content.kind === "full" ? content.collection : content.diff.changed];
    const sent = this.#sentClusters;
    if (sent === undefined) return;
    if (name === "Cluster") { for (const cluster of resources) sent.add(cluster.name); }
    if (name !== "RouteConfiguration") return;
    const held = this.#client.versions(name);
    for (const route of resources) {
      if (!route.version.includes("#") || held.get(route.name) === route.version) continue;
      const unsent = contentOf(route.version).split("+").filter((one) => !sent.has(one));
      assert(unsent.length === 0, `${route.name} was sent before its clusters ${unsent}`);
    }
  }

  #deliverToClient(accept: boolean): void {
    const push = this.#toClient.shift();
    if (push === undefined) return;
    if (!accept) this.#refuse(push);
    this.#toServer.push(...this.#client.take(push, accept));
  }

  #refuse({ type, content }: Push): void {
    this.#refuses = true;
    const { name } = xdsTypeByUrl(type)!;
    if (name !== "Cluster" && name !== "ClusterLoadAssignment") {
      this.#refusesRoutes = true;
      return;
    }
    const held = this.#client.versions(name);
    for (const one of content.kind === "full" ? content.collection : content.diff.changed) {
      if (held.get(one.name) !== one.version) this.#refused.add(one.name);
    }
  }

  #deliverToServer(): void {
    const request = this.#toServer.shift();
    if (request === undefined) return;
    this.#initialRequests.delete(request);
    const received = this.#machine.receive(request);
    assert(received.ok, received.ok ? "" : received.message);
  }

  #settle(): void {
    let timeouts = 0;
    for (let steps = 0; steps < MAX_STEPS; steps++) {
      this.#write();
      const moving = this.#toClient.length + this.#toServer.length > 0;
      this.#deliverToClient(true);
      this.#check();
      this.#deliverToServer();
      if (moving) {
        timeouts = 0;
        continue;
      }
      if (this.#machine.transition === undefined) return;
      assert(
        this.#refuses,
        `stuck in phase ${this.#machine.transition.phase} without a NACK`,
      );
      if (++timeouts > MAX_TIMEOUTS) {
        // A cluster whose endpoints the model has rejected keeps warming until it reconnects.
        const unanswered = this.#machine.status().filter(({ pending }) => pending);
        return assertEquals(unanswered.map(({ type }) => xdsTypeByUrl(type)!.name), ["Cluster"]);
      }
      this.#expire();
    }
    throw new Error(`not settled after ${MAX_STEPS} steps`);
  }
}
