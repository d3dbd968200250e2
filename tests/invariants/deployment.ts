/**
 * Carries out events on the route of a case.
 *
 * @module
 */
import type { BlockedObject } from "../../lib/base/model/blocks.ts";
import { kindByName } from "../../lib/base/model/kind.ts";
import type { BackEnd } from "../comparison/back_end.ts";
import { ClusterWriter, memoryCluster, PLURALS } from "../comparison/cluster_writer.ts";
import type { Json } from "../comparison/memory_api.ts";
import { prepareThread, type Process } from "../comparison/process.ts";
import { IstiodReader } from "../comparison/readers.ts";
import { Replica } from "../comparison/replica.ts";
import { Simulation } from "../comparison/simulation.ts";
import { Single } from "../comparison/single.ts";
import { type IstioObject, type ServedObject, SiteStream } from "../comparison/streams.ts";
import { Unreplicated } from "../comparison/unreplicated.ts";
import type { Event, Setup, SiteName, State } from "./events.ts";
import { DENIED_PREFIX, KINDS, NAMESPACE, objectsOf, sourceRulesOf } from "./objects.ts";
import { TAKEN_NAME } from "./validity.ts";

export interface Report {
  readonly blocks: ReadonlyMap<SiteName, readonly BlockedObject[]>;
  /** The IDs of the holds. */
  readonly holds: readonly string[];
}

export interface Deployment extends AsyncDisposable {
  readonly time: Simulation;
  readonly destination: Pick<BackEnd, "activity" | "onWrite">;
  start(state: State): Promise<void>;
  /** `state` is the result of the event. */
  perform(event: Event, state: State): Promise<void>;
  /** Lets time pass, in milliseconds. Sites dial again if the receiver ends their streams. */
  wait(ms: number, state: State): Promise<void>;
  /** Returns what is served, with the owners. */
  objects(): Promise<ServedObject[]>;
  report(): Promise<Report>;
}

/** Milliseconds. */
const REDIAL_DELAY = 1000;
const ARRIVAL_STEP = 50;
const MAX_ARRIVAL = 2000;
const RARE_POLLS = { minPeriod: 60_000 };

export function deploy(setup: Setup, state: State): Deployment {
  return setup.route === "edge" ? new EdgeDeployment() : new ReceiverDeployment(setup, state);
}

class ReceiverDeployment extends AsyncDisposableStack implements Deployment {
  readonly time = this.use(new Simulation(RARE_POLLS));
  readonly destination: Single | Replica | Unreplicated;
  readonly #setup: Setup;
  readonly #streams = new Map<SiteName, SiteStream>();

  constructor(setup: Setup, { grants }: State) {
    super();
    this.#setup = setup;
    this.use(prepareThread());
    const mode = setup.merges ? "merge" : "separate";
    const collections = KINDS.map((kind) => kindByName(kind)!.collection);
    const settings = { collections, from: sourceRulesOf(setup, grants) };
    if (setup.route === "single") {
      this.destination = this.use(new Single(this.time, mode, settings));
      this.destination.Client = IstiodReader;
    } else {
      const Writer = setup.route === "replica" ? Replica : Unreplicated;
      this.destination = this.use(new Writer(this.time, mode, memoryCluster(), settings));
      this.destination.deniedText = DENIED_PREFIX;
    }
    this.defer(() => this.#disconnectAll());
  }

  async start(state: State): Promise<void> {
    await this.destination.start();
    // istiod's first sync takes a moment.
    await this.time.sleep(1000);
    this.#follow(state);
  }

  async perform(event: Event, state: State): Promise<void> {
    const { destination } = this;
    if (event.do === "disconnect") await this.#awaitArrival(event.site);
    if (destination instanceof ClusterWriter) destination.refusing = state.refusing;
    if (event.do === "grant") {
      destination.process.configure({ from: sourceRulesOf(this.#setup, state.grants) });
    } else if (event.do === "confirm") await confirmHolds(destination.process);
    else if (event.do === "restart") {
      await destination.process.stop();
      this.#disconnectAll();
      await destination.start();
    }
    this.#follow(state);
    if (event.do === "forget") await this.#forget(event.site, state);
  }

  async wait(ms: number, state: State): Promise<void> {
    for (let left = ms; left > 0; left -= REDIAL_DELAY) {
      await this.time.sleep(Math.min(left, REDIAL_DELAY));
      if ([...this.#streams.values()].some(({ signal }) => signal.aborted)) this.#follow(state);
    }
  }

  objects(): Promise<ServedObject[]> {
    return this.destination.objects();
  }

  async report(): Promise<Report> {
    const streams = [...this.#streams];
    await this.time.until(
      "every push is acknowledged",
      () => streams.every(([, stream]) => stream.isAcknowledged()),
    );
    const blocks = new Map(streams.map(([site, stream]) => [site, stream.blocks.listed]));
    const isHeld = [...blocks.values()].flat().some(({ code }) => code === "held");
    return { blocks, holds: isHeld ? await holdsOf(this.destination.process) : [] };
  }

  /** Makes the streams follow the state of the sites. */
  #follow({ sites }: State): void {
    for (const [site, stream] of this.#streams) {
      if (sites.get(site)?.isConnected && !stream.signal.aborted) continue;
      stream.leave();
      this.#streams.delete(site);
    }
    for (const [site, { isConnected, file }] of sites) {
      if (!isConnected) continue;
      const objects = objectsOf(site, file);
      if (this.#streams.has(site)) this.#streams.get(site)!.publish(objects);
      else {
        const stream = new SiteStream(site, objects);
        this.#streams.set(site, stream);
        this.destination.process.accept(stream);
      }
    }
  }

  /** The state counts a site's file as sent, so it must have arrived before the site leaves. */
  async #awaitArrival(site: SiteName): Promise<void> {
    const stream = this.#streams.get(site);
    for (let waited = 0; waited < MAX_ARRIVAL; waited += ARRIVAL_STEP) {
      if (stream === undefined || stream.signal.aborted || stream.isAcknowledged()) return;
      await this.time.sleep(ARRIVAL_STEP);
    }
  }

  #disconnectAll(): void {
    for (const stream of this.#streams.values()) stream.leave();
    this.#streams.clear();
  }

  /** If the cluster refuses a write of the command, the operator repeats it after a repair. */
  async #forget(site: SiteName, state: State): Promise<void> {
    const { destination } = this;
    await this.wait(REDIAL_DELAY, state);
    if (!(await this.objects()).some(({ owner }) => owner === site)) return;
    if (await destination.forget(site) || !(destination instanceof Replica)) return;
    destination.refusing = undefined;
    await destination.forget(site);
    destination.refusing = state.refusing;
  }
}

/** The site `a` with a Kubernetes sink. It is disconnected by stopping it. */
class EdgeDeployment extends AsyncDisposableStack implements Deployment {
  readonly time = this.use(new Simulation(RARE_POLLS));
  readonly destination: ClusterWriter;
  readonly #cluster = memoryCluster();
  #isRunning = false;

  constructor() {
    super();
    this.use(prepareThread());
    const writer = new ClusterWriter(this.time, this.#cluster, KINDS, { instance: "a" });
    this.destination = this.use(writer);
    this.destination.deniedText = DENIED_PREFIX;
  }

  async start(state: State): Promise<void> {
    const spec = { hosts: ["other.own.test"], resolution: "DNS", ports: [] };
    const path = `/apis/networking.istio.io/v1/namespaces/${NAMESPACE}/${PLURALS.ServiceEntry}`;
    const json = JSON.stringify({ metadata: { name: TAKEN_NAME }, spec });
    await this.#cluster.send({ method: "POST", path, json } as Json, undefined as Json);
    await this.#follow(state);
  }

  async perform(event: Event, state: State): Promise<void> {
    this.destination.refusing = state.refusing;
    if (event.do === "confirm" && this.#isRunning) await confirmHolds(this.destination.process);
    if (event.do === "restart") await this.#stop();
    if (event.do === "restart" || "site" in event) await this.#follow(state);
  }

  wait(ms: number): Promise<void> {
    return this.time.sleep(ms);
  }

  async objects(): Promise<ServedObject[]> {
    return (await this.destination.objects()).filter(({ owner }) => owner !== undefined);
  }

  async report(): Promise<Report> {
    if (!this.#isRunning) return { blocks: new Map(), holds: [] };
    const { process } = this.destination;
    const status = JSON.parse(await process.admin("GET", "/api/v1/status"));
    const error = status.findings.find(({ severity, file }: Json) => severity === "error" && file);
    if (error !== undefined) throw new Error(`the file has an error: ${error.message}`);
    return { blocks: new Map([["a", status.blocked?.objects ?? []]]), holds: holdsIn(status) };
  }

  async #follow({ sites }: State): Promise<void> {
    const site = sites.get("a");
    if (!site?.isConnected) return await this.#stop();
    this.destination.process.configure({}, objectsOf("a", site.file).map(manifestOf));
    if (!this.#isRunning) await this.destination.start();
    this.#isRunning = true;
  }

  async #stop(): Promise<void> {
    await this.destination.process.stop();
    this.#isRunning = false;
  }
}

function manifestOf({ kind, name: fullName, annotations, spec }: IstioObject): object {
  const [namespace, name] = fullName.split("/");
  const metadata = { namespace, name, ...(annotations && { annotations }) };
  return { apiVersion: `${kindByName(kind)!.group}/v1`, kind, metadata, spec };
}

/** A confirmation may change the IDs of the other holds, so each is read just before it is used. */
async function confirmHolds(process: Process): Promise<void> {
  for (const _ of await holdsOf(process)) {
    const [id] = await holdsOf(process);
    if (id !== undefined) await process.admin("POST", `/api/v1/snapshots/${id}/confirm`);
  }
}

async function holdsOf(process: Process): Promise<string[]> {
  return holdsIn(JSON.parse(await process.admin("GET", "/api/v1/status")));
}

function holdsIn({ alerts }: Json): string[] {
  const messages = alerts.filter(({ kind }: Json) => kind === "held").map((one: Json) =>
    one.message
  );
  return messages.map((message: string) => /snapshots confirm (\w+)/.exec(message)![1]);
}
