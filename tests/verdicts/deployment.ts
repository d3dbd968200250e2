/**
 * The whole program on one route: the sites' edges, their receiver if they have one, and the
 * repository with their folders.
 *
 * @module
 */
import { seeded } from "../chaos/random.mjs";
import type { BackEnd } from "../comparison/back_end.ts";
import { type Cluster, ClusterWriter, memoryCluster } from "../comparison/cluster_writer.ts";
import { KINDS } from "../comparison/events.ts";
import { prepareThread, Process } from "../comparison/process.ts";
import { IstiodReader } from "../comparison/readers.ts";
import { Simulation } from "../comparison/simulation.ts";
import type { ServedObject } from "../comparison/streams.ts";
import { stub } from "../stub.ts";
import { Application } from "./application.ts";
import { answerChecks } from "./backends.ts";
import { dialInMemory } from "./dial.ts";
import {
  type Folder,
  hasReceiver,
  type Machine,
  type Setup,
  type SiteName,
  type State,
} from "./events.ts";
import { DENIED_SUFFIX, filesOf, SERVICES_FILE, UNLISTED_FILE } from "./files.ts";
import { Receiver, sourceOf } from "./receiver.ts";

/** In milliseconds. The manual gives a block 30 s to end, and a takeover less. */
const REACTION_TIME = 31_000;
/** Longer than a pause between two stages, in milliseconds. */
const QUIET_PERIOD = 16_000;
const MAX_UNREST = 300_000;

interface Edge {
  readonly site: SiteName;
  readonly process: Process;
  /** Undefined until it has got its first files. */
  machine?: Machine;
}

export class Deployment extends AsyncDisposableStack {
  readonly time = this.use(new Simulation({ minPeriod: 60_000 }));
  /** The folder with a folder for each site. */
  readonly repository = this.adopt(
    Deno.makeTempDirSync({ prefix: "pinnace-sites-" }),
    (path) => Deno.removeSync(path, { recursive: true }),
  );
  readonly receiver: Receiver | undefined;
  readonly #setup: Setup;
  readonly #cluster: Cluster = memoryCluster();
  /** By the names of the site and the machine. */
  readonly #edges = new Map<string, Edge>();
  readonly #application = new Application(this.#cluster);
  #state: State = new Map();
  #destination!: { objects(): Promise<ServedObject[]> };
  #writes = 0;

  constructor(setup: Setup) {
    super();
    this.#setup = setup;
    this.use(prepareThread());
    // A command's request would otherwise time out on a busy machine.
    this.use(stub(AbortSignal, "timeout", timeoutOnClock));
    this.use(answerChecks((site) => !this.#state.get(site)?.hasCrashed));
    this.receiver = hasReceiver(setup.route) ? new Receiver(this.time) : undefined;
    // The receiver has chosen its port. From here on, chance only decides the pauses between retries.
    const { below } = seeded(1);
    this.use(stub(Math, "random", () => below(1000) / 1000));
  }

  async start(state: State): Promise<void> {
    if (this.receiver !== undefined) await this.#startReceiver(this.use(this.receiver));
    for (const [site, { machines }] of state) {
      for (const machine of machines) {
        await this.receiver?.enrol(site, machine.name);
        const edge = { site, process: this.#newProcess(site) };
        this.#edges.set(`${site} ${machine.name}`, edge);
        await this.#update(edge, machine);
        await this.#awaitDelivery(edge.process);
      }
    }
    this.commit(state);
  }

  edgeOf(site: SiteName, { name }: Machine): Process {
    return this.#edges.get(`${site} ${name}`)!.process;
  }

  /** Writes the sites' folders to the repository. */
  commit(state: State): void {
    for (const [site, { folder, machines }] of state) {
      const path = `${this.repository}/${site}`;
      Deno.mkdirSync(path, { recursive: true });
      const main = `${this.edgeOf(site, machines[0]!).folder}/pinnace.yaml`;
      Deno.copyFileSync(main, `${path}/pinnace.yaml`);
      writeFolder(path, site, folder);
    }
  }

  /** Makes the machines and the pods follow the state, and waits until nothing changes any more. */
  async follow(state: State): Promise<void> {
    this.#state = state;
    for (const [site, { machines, pods, gateway }] of state) {
      await this.#application.deploy(site, pods, gateway);
      for (const one of machines) await this.#update(this.#edges.get(`${site} ${one.name}`)!, one);
    }
    await this.time.sleep(REACTION_TIME - QUIET_PERIOD);
    for (let waited = 0; waited < MAX_UNREST; waited += QUIET_PERIOD) {
      const writes = this.#writes;
      await this.time.sleep(QUIET_PERIOD);
      if (this.#writes === writes) return;
    }
    throw new Error("the destination never rests");
  }

  /** Returns what istiod would read. */
  objects(): Promise<ServedObject[]> {
    return this.#destination.objects();
  }

  async #startReceiver(receiver: Receiver): Promise<void> {
    await receiver.start(this.#setup, this.#cluster);
    this.#observe(receiver.backEnd);
    this.use(dialInMemory(receiver.backEnd.process, (folder) => {
      const { site, machine } = this.#edges.values().find((one) => one.process.folder === folder)!;
      return { uris: [sourceOf(site)], dnsNames: [], machine: machine!.name };
    }));
  }

  #observe(destination: BackEnd | ClusterWriter): void {
    this.#destination = destination;
    destination.onWrite = () => this.#writes++;
    if (destination instanceof ClusterWriter) destination.deniedText = DENIED_SUFFIX;
  }

  #newProcess(site: SiteName): Process {
    const config = { instance: site, include: [SERVICES_FILE] };
    if (this.#setup.route === "edge") {
      const writer = this.use(new ClusterWriter(this.time, this.#cluster, KINDS, config));
      this.#observe(writer);
      return writer.process;
    }
    // Nothing dials this address.
    const sinks = this.receiver ? [{ name: "hub", address: "127.0.0.1:1" }] : [];
    return this.use(new Process(this.time, { ...config, sinks }));
  }

  async #update(edge: Edge, machine: Machine): Promise<void> {
    const { site, process, machine: before } = edge;
    edge.machine = machine;
    if (machine.folder !== before?.folder) {
      writeFolder(process.folder, site, machine.folder);
      process.configure();
    }
    if (machine.isRunning === before?.isRunning) return;
    if (!machine.isRunning) return await process.stop();
    await process.start();
    if (this.#setup.route === "xds") this.#connectIstiod(process);
  }

  /** The first delivery loads modules, which takes real time on a busy machine. */
  #awaitDelivery(process: Process): Promise<void> {
    return this.time.until("the first files are delivered", async () => {
      await this.time.sleep(2000);
      return JSON.parse(await process.admin("GET", "/api/v1/sync")).synced;
    });
  }

  #connectIstiod(process: Process): void {
    const istiod = new IstiodReader(KINDS, () => this.#writes++);
    this.#destination = { objects: () => Promise.resolve(istiod.objects) };
    process.accept(istiod);
    istiod.subscribe();
  }
}

/** Each file is renamed into place, and looks old, so that an edge does not wait for more of it. */
function writeFolder(path: string, site: SiteName, folder: Folder): void {
  const files = { [UNLISTED_FILE]: undefined, ...filesOf(site, folder) };
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(`${path}/.next`, text ?? "");
    Deno.utimeSync(`${path}/.next`, 0, Date.now() / 1000 - 86_400);
    Deno.renameSync(`${path}/.next`, `${path}/${name}`);
    if (text === undefined) Deno.removeSync(`${path}/${name}`);
  }
}

function timeoutOnClock(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(new DOMException("Signal timed out.", "TimeoutError")), ms);
  return controller.signal;
}
