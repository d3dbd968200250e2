/**
 * A site whose two machines dial a single receiver and a replica at once, on a simulated clock. Each
 * step checks that only a save, a pin, a revocation, a restore of the receiver or the agreement of
 * both machines changes the served configuration.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { cp } from "node:fs/promises";
import { Backends } from "../../../lib/app/daemon/backends.ts";
import { SourceManager } from "../../../lib/app/daemon/source_manager.ts";
import type { FleetSite } from "../../../lib/base/model/fleet.ts";
import { type Machine, MACHINES } from "../../../lib/base/model/machines.ts";
import { stub } from "../../stub.ts";
import type { BackEnd } from "../back_end.ts";
import type { Json } from "../memory_api.ts";
import { prepareThread } from "../process.ts";
import { memoryCluster, Replica } from "../replica.ts";
import { Simulation } from "../simulation.ts";
import { Single } from "../single.ts";
import type { ServedObject } from "../streams.ts";
import { Edge, SOURCE } from "./machine.ts";
import type { Settings } from "../../../lib/base/model/settings.ts";
import { cachedByIdentity } from "../../../lib/base/util/cached_by_identity.ts";

/** Milliseconds. */
export const TICK = 1000;

/** The ticks with both machines after which a restored receiver must have chosen between them. */
const INFORMED_AFTER = 20;

const PAIR_RULE = { source: `${SOURCE}-*`, site: "fra", namespaces: [] };

export const SINKS = ["single", "replica"] as const;
export type Sink = typeof SINKS[number];

/** The state of one receiver. */
export interface Served {
  configuration?: number;
  member?: number;
  /** The machine that is, or last was, active. */
  machine?: Machine;
  /** The changes of that machine, with the time of each. */
  readonly moves: { readonly to: Machine; readonly at: number }[];
  /** The time at which each earlier configuration was replaced. */
  readonly replacedAt: Map<number | undefined, number>;
  /** The configurations that someone has asked for since it last changed. */
  readonly asked: Set<number>;
  /** Set after a restore, until the receiver has seen both machines and can know which is right. */
  isUninformed?: boolean;
}

/** Puts a receiver's records back as they were. */
export type Backup = () => Promise<void>;

export class Site extends AsyncDisposableStack {
  readonly time = this.use(new Simulation({ minPeriod: 60_000 }));
  readonly receivers = new Map<Sink, BackEnd>();
  readonly first = new Edge("first", this.receivers);
  readonly second = new Edge("second", this.receivers);
  readonly served: Readonly<Record<Sink, Served>> = {
    single: { moves: [], replacedAt: new Map(), asked: new Set([1]) },
    replica: { moves: [], replacedAt: new Map(), asked: new Set([1]) },
  };
  /** The machines that have a key. */
  machines: readonly Machine[] = MACHINES;
  readonly #cluster = memoryCluster();
  readonly #ticksTogether: Record<Sink, number> = { single: 0, replica: 0 };
  readonly #faults: string[] = [];

  constructor() {
    super();
    this.use(prepareThread());
    this.#enrol();
    this.receivers.set("single", this.use(new Single(this.time, "separate")));
    this.receivers.set("replica", this.use(new Replica(this.time, "separate", this.#cluster)));
    this.defer(() => this.edges.forEach((edge) => edge.stop()));
  }

  get edges(): readonly Edge[] {
    return [this.first, this.second];
  }

  async start(): Promise<void> {
    for (const [sink, receiver] of this.receivers) {
      receiver.onWrite = (objects) => this.#written(sink, objects);
      await receiver.start();
    }
    for (const edge of this.edges) {
      await edge.start();
      await this.pass(3000);
    }
    await this.pass(5000);
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += TICK) {
      for (const edge of this.edges) edge.tick();
      for (const sink of SINKS) this.#noteAgreement(sink);
      await this.time.sleep(Math.min(TICK, ms - passed));
      for (const sink of SINKS) this.#noteMove(sink);
      assert(this.#faults.length === 0, this.#faults.join("\n"));
    }
  }

  /** Saves the files of a machine, or pins a configuration there. */
  ask(edge: Edge, change: { files: number } | { pin: number | undefined }): void {
    edge.disk = { ...edge.disk, ...change, saves: edge.disk.saves + Number("files" in change) };
    for (const sink of SINKS) this.served[sink].asked.add(edge.pushed);
  }

  async revoke(lost: Edge): Promise<void> {
    lost.stop();
    this.machines = this.machines.filter((one) => one !== lost.name);
    for (const { process } of this.receivers.values()) process.configure({ from: ["nobody"] });
    await this.time.sleep(0);
  }

  /** `meanwhile` runs while the receiver is stopped. */
  async restart(sink: Sink, meanwhile?: () => Promise<void>): Promise<void> {
    const receiver = this.receivers.get(sink)!;
    await receiver.process.stop();
    for (const edge of this.edges) edge.streams.get(sink)?.leave();
    await meanwhile?.();
    await receiver.start();
  }

  /** Replaces a machine by a new image, which has its key and these files, but no store. */
  async reimage(edge: Edge, files: number): Promise<void> {
    edge.stop();
    edge.disk = { files, saves: 0 };
    await edge.start();
  }

  /** Saves the single receiver's store, or the replica's Leases. */
  async backUp(sink: Sink): Promise<Backup> {
    if (sink === "replica") {
      const leases = await this.#cluster.list("leases");
      return async () => {
        for (const lease of leases) await this.#sendLease("POST", lease);
      };
    }
    const copy = `${this.#store}-${crypto.randomUUID()}`;
    await this.restart(sink, () => cp(this.#store, copy, { recursive: true }));
    return () => cp(copy, this.#store, { recursive: true });
  }

  /** Restarts a receiver with the records of a backup, or with none. */
  async restore(sink: Sink, backup?: Backup): Promise<void> {
    await this.restart(sink, async () => {
      if (sink === "single") await Deno.remove(this.#store, { recursive: true });
      for (const lease of sink === "replica" ? await this.#cluster.list("leases") : []) {
        await this.#sendLease("DELETE", lease);
      }
      await backup?.();
      this.served[sink].isUninformed = true;
      this.#ticksTogether[sink] = 0;
    });
  }

  get #store(): string {
    return `${this.receivers.get("single")!.process.folder}/store`;
  }

  async #sendLease(method: "POST" | "DELETE", lease: Json): Promise<void> {
    const { namespace, name } = lease.metadata;
    const all = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
    const request = method === "POST"
      ? { method, path: all, json: JSON.stringify(lease) }
      : { method, path: `${all}/${name}` };
    assertEquals((await this.#cluster.send(request)).status, 200);
  }

  activeAt(sink: Sink): Edge | undefined {
    return this.edges.find((edge) => edge.isActiveAt(sink));
  }

  async fleetAt(sink: Sink): Promise<FleetSite> {
    const { process } = this.receivers.get(sink)!;
    return JSON.parse(await process.admin("GET", "/api/v1/fleet")).sites[0];
  }

  /** Two machines that agree ask for their files, and two that are connected inform the receiver. */
  #noteAgreement(sink: Sink): void {
    const served = this.served[sink];
    const { first, second } = this;
    const areConnected = first.isConnectedTo(sink) && second.isConnectedTo(sink);
    const agree = first.pushed === second.pushed || first.digest === second.digest;
    if (areConnected && agree && !this.activeAt(sink)) served.asked.add(first.pushed);
    const isWell = areConnected && first.hasLan && second.hasLan && this.activeAt(sink);
    this.#ticksTogether[sink] = isWell ? this.#ticksTogether[sink] + 1 : 0;
    if (this.#ticksTogether[sink] > INFORMED_AFTER) served.isUninformed = false;
  }

  #noteMove(sink: Sink): void {
    const served = this.served[sink];
    const { name } = this.activeAt(sink) ?? {};
    if (name === undefined || name === served.machine) return;
    if (served.machine !== undefined) served.moves.push({ to: name, at: Date.now() });
    served.machine = name;
  }

  #written(sink: Sink, objects: readonly ServedObject[]): void {
    const served = this.served[sink];
    const [endpoint] = objects.flatMap(({ kind, spec }) =>
      kind === "ServiceEntry" ? spec.endpoints ?? [] : []
    );
    const configuration = endpoint?.ports.tcp;
    served.member = Number(endpoint?.address.split(".").at(-1));
    if (configuration === served.configuration) return;
    // A request can take effect only once. A later return to it would be a rollback.
    if (!served.asked.delete(configuration) && !served.isUninformed) {
      this.#faults.push(`${sink}: ${served.configuration} has become ${configuration} unasked`);
    }
    served.replacedAt.set(served.configuration, Date.now());
    served.configuration = configuration;
  }

  /** Stands in for the site's record, since a stream in memory has no certificate to join with. */
  #enrol(): void {
    const credential = { issued: Date.now(), expires: Date.now() + 90 * 86_400_000 };
    const slot = (machine: Machine) => this.machines.includes(machine) ? { credential } : {};
    const record = () => ({ source: SOURCE, ...slot("first"), second: slot("second") });
    const rule = () => ({ source: SOURCE, namespaces: [], machines: this.machines });
    const { fleet } = Backends.prototype;
    this.use(stub(Backends.prototype, "fleet", function (this: Backends, receive, _, ...more) {
      return fleet.call(this, receive, [record()], ...more);
    }));
    const withSites = cachedByIdentity((settings: Settings) => (
      { ...settings, receive: { ...settings.receive!, from: [rule(), PAIR_RULE] } }
    ));
    this.use(stub(SourceManager.prototype, "withSites", withSites));
  }
}
