/**
 * Kills and pauses the processes of a {@link ReplicaFleet}, deletes their stores and freezes their links.
 *
 * @module
 */
import { ownerOf } from "./edit_history.ts";
import { below, type Random } from "./random_services.ts";
import { finishAll, launch, type Member, PATIENCE, type ReplicaFleet } from "./replica_fleet.ts";
import { AbortWaitError, pause, until } from "./wait.ts";

/** A long pause outlasts a Lease. */
export type FaultKind = "kill" | "lost store" | "short pause" | "long pause" | "partition";

/** A fault that is still to be injected. */
export interface Fault {
  readonly kind: FaultKind;
  readonly role: "replicas" | "edges" | "API";
  /** Its earliest start, in milliseconds after the first. It also waits for updates and a target. */
  readonly after: number;
  /** A number in [0, 1) that selects the target and the duration. */
  readonly chance: number;
}

/** A fault that has been injected. */
export interface Injected extends Fault {
  readonly target: string;
  /** The sources whose Leases the target held. */
  readonly leases: readonly string[];
  /** Values of `performance.now()`. */
  readonly from: number;
  readonly to: number;
}

const COUNTS = {
  replicas: { "kill": 4, "lost store": 3, "short pause": 3, "long pause": 3, "partition": 3 },
  edges: { "kill": 6, "lost store": 4, "short pause": 4, "long pause": 3 },
} as const;

/** Milliseconds. A Lease lasts 15 s, and an edge leaves a silent replica after 6 s. */
const PAUSES = { short: { least: 500, most: 8000 }, long: { least: 16_000, most: 18_000 } };
const INTERVAL = 1700;

/**
 * A fault waits for this many updates in the cluster for each earlier fault. On a slow machine, most
 * edges would otherwise be starting all the time, and the faults would meet no traffic.
 */
const UPDATES_PER_FAULT = 4;

/** How long a partition lasts after another replica has taken over, in milliseconds. */
const PARTITION_TAIL = 1000;

/** Returns 30 faults of processes and 3 partitions in random order, with an API restart midway. */
export function faultSchedule(random: Random): Fault[] {
  const faults: Omit<Fault, "after" | "chance">[] = [];
  for (const role of ["replicas", "edges"] as const) {
    for (const [kind, count] of Object.entries(COUNTS[role]) as [FaultKind, number][]) {
      for (let left = count; left > 0; left--) {
        faults.splice(below(random, faults.length + 1), 0, { kind, role });
      }
    }
  }
  faults.splice(11 + below(random, 11), 0, { kind: "kill", role: "API" });
  return faults.map((fault, at) => ({ ...fault, after: at * INTERVAL, chance: random() }));
}

/** Injects faults. They overlap, but a process has one at a time and one replica is spared. */
export class FaultInjector {
  /** The faults that are over. */
  readonly injected: Injected[] = [];
  readonly #fleet: ReplicaFleet;
  readonly #busy = new Set<Member>();
  #hasFailed = false;

  constructor(fleet: ReplicaFleet) {
    this.#fleet = fleet;
  }

  /** Resolves when all faults are over and every process is running again. */
  async run(schedule: readonly Fault[]): Promise<void> {
    const startedAt = performance.now();
    const tasks: Promise<void>[] = [];
    let turn = Promise.resolve();
    for (const [at, fault] of schedule.entries()) {
      turn = turn.then(() => this.#awaitTurn(fault, at, startedAt));
      tasks.push(this.#inject(fault, turn));
    }
    await finishAll(tasks);
  }

  async #awaitTurn(fault: Fault, earlier: number, startedAt: number): Promise<void> {
    await pause(Math.max(0, startedAt + fault.after - performance.now()));
    const wanted = earlier * UPDATES_PER_FAULT;
    await this.#until(`${wanted} updates have reached the cluster`, () => {
      const updates = this.#fleet.entries.events
        .filter(({ type, at }) => type === "MODIFIED" && at > startedAt);
      return updates.length >= wanted;
    });
  }

  async #inject(fault: Fault, turn: Promise<void>): Promise<void> {
    try {
      await turn;
      await (fault.role === "API" ? this.#restartApi(fault) : this.#strike(fault, fault.role));
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
  }

  async #restartApi(fault: Fault): Promise<void> {
    const from = performance.now();
    await this.#fleet.kube.stopApi();
    await this.#fleet.kube.startApi();
    this.injected.push({ ...fault, target: "API", leases: [], from, to: performance.now() });
  }

  async #strike(fault: Fault, role: "replicas" | "edges"): Promise<void> {
    const { member, leases } = await this.#until(
      `a target for a ${fault.kind} of ${role}`,
      () => this.#reserve(role, fault.chance),
    );
    const { process } = member.pinnace;
    if (process.ended !== undefined) throw new Error(`${member.name}: ${process.describe()}`);
    const from = performance.now();
    if (fault.kind.endsWith("pause")) await this.#pause(member, fault, leases);
    else if (fault.kind === "partition") await this.#partition(member, leases);
    else await restart(member, fault);
    this.injected.push({ ...fault, target: member.name, leases, from, to: performance.now() });
    this.#busy.delete(member);
  }

  /** Chooses a process that has no fault. A replica must hold the Lease of a running edge. */
  #reserve(role: "replicas" | "edges", chance: number) {
    const isFree = (member: Member) => !this.#busy.has(member);
    const free = this.#fleet[role].filter(isFree);
    if (free.length < 2) return undefined;
    const holders = this.#fleet.holders();
    const sources = this.#fleet.edges.filter(isFree).map(({ name }) => name);
    const candidates = free
      .map((member) => ({
        member,
        leases: sources.filter((one) => holders.get(one)?.replica === member),
      }))
      .filter(({ leases }) => role === "edges" || leases.length > 0);
    const chosen = candidates[Math.floor(chance * candidates.length)];
    if (chosen !== undefined) this.#busy.add(chosen.member);
    return chosen;
  }

  /** After a long pause, a replica always wakes up with data that is older than the cluster's. */
  async #pause(member: Member, { kind, chance }: Fault, leases: readonly string[]): Promise<void> {
    const { least, most } = kind === "long pause" ? PAUSES.long : PAUSES.short;
    member.pinnace.process.signal("SIGSTOP");
    try {
      const takeover = kind === "long pause" && leases.length > 0;
      await finishAll([
        pause(least + chance * (most - least)),
        ...takeover ? [this.#awaitTakeover(member, leases)] : [],
      ]);
    } finally {
      member.pinnace.process.signal("SIGCONT");
    }
  }

  /**
   * Cuts a replica off from the load balancer, but not from the API. It then sees the writes of its
   * successor as drift, and only the Lease check before each write keeps it from undoing them. A
   * paused replica rarely gets that far, because it renews its Leases as soon as it wakes up.
   */
  async #partition(member: Member, leases: readonly string[]): Promise<void> {
    for (const link of member.links!) link.isFrozen = true;
    try {
      await this.#awaitTakeover(member, leases);
      await pause(PARTITION_TAIL);
    } finally {
      for (const link of member.links!) link.isFrozen = false;
    }
  }

  /** Waits until another replica has taken one of these sources, and has written for it. */
  async #awaitTakeover(member: Member, sources: readonly string[]): Promise<void> {
    const takenAt = new Map<string, number>();
    await this.#until(`another replica writes for a source of ${member.name}`, () => {
      for (const [source, { replica, at }] of this.#fleet.holders()) {
        if (replica !== member && sources.includes(source) && !takenAt.has(source)) {
          takenAt.set(source, at);
        }
      }
      return this.#fleet.entries.events.some(({ object, at }) =>
        at > (takenAt.get(ownerOf(object)!) ?? Infinity)
      );
    });
  }

  #until<T>(what: string, attempt: () => T | undefined | false): Promise<T> {
    return until(what, () => {
      if (this.#hasFailed) throw new AbortWaitError("another fault has failed");
      return attempt();
    }, PATIENCE);
  }
}

async function restart(member: Member, { kind, chance }: Fault): Promise<void> {
  const { pinnace } = member;
  await pinnace.kill();
  if (kind === "lost store") await Deno.remove(`${pinnace.folder}/store`, { recursive: true });
  await pause(chance * 1000);
  await launch(member);
}
