/**
 * An invited site with a tunnel and two machines. Each is behind a NAT router that chooses its
 * replica, and has a backend on a LAN of its own, at the same address, so an answer names the machine.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import type { Machine as MachineName } from "../../../lib/base/model/machines.ts";
import { succeeds } from "../enrolment/bench.ts";
import { pause, until } from "../lib/wait.ts";
import { Host, openSiteNetwork, PRIVATE, PUBLIC } from "../tunnel/network.ts";
import { Calls, HOST, PORTS } from "./calls.ts";
import { type Cluster, REPLICAS } from "./cluster.ts";
import type { Edge } from "./edge.ts";

const BACKEND = fileURLToPath(new URL("../requests/backend.ts", import.meta.url));

const NAME = "fra";

/** In milliseconds. No return of the first machine may fall into an event. */
const RETURN_INTERVAL = 600_000;
const LONGEST_EVENT = 60_000;

/** The backend, and the machine as the backend sees it. */
const LAN = { address: "192.168.2.10", gateway: "192.168.2.1" };

const SERVICES = [
  { name: "web", hosts: [HOST], ports: [`${PORTS.http}/HTTP`], endpoints: [LAN.address] },
  // The sidecar listens on 127.0.0.1, so a TCP service needs no virtual IP.
  {
    name: "stream",
    addresses: [],
    ports: [`${PORTS.tcp}:${PORTS.http}/TCP`],
    endpoints: [LAN.address],
  },
];

const OUTAGE = `table ip outage {
  set machines { type ipv4_addr; flags timeout; }
  chain forward {
    type filter hook forward priority -1;
    ip saddr @machines drop
    ip daddr @machines drop
  }
}`;

/** The replica of the standby, relative to that of the active machine. */
export type Placement = "same" | "other";

export class SiteMachine<E extends Edge> {
  /** The address of the replica that gets its new connections. */
  replica: string | undefined;
  isRunning = false;
  readonly #router: Host;
  readonly #backend: Host;

  constructor(readonly name: MachineName, readonly edge: E, router: Host, backend: Host) {
    this.#backend = backend;
    this.#router = router;
  }

  async dial(replica: string): Promise<void> {
    const chain = "chain choose { type nat hook prerouting priority -100; " +
      `ip daddr ${PUBLIC} dnat to ${replica}; }`;
    await this.#router.run("nft", `table ip to; flush table ip to; table ip to { ${chain}; }`);
    this.replica = replica;
  }

  async start(): Promise<void> {
    await this.edge.start();
    this.isRunning = true;
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.edge.stop();
  }

  async kill(): Promise<void> {
    this.isRunning = false;
    await this.edge.kill();
  }

  /** Drops all packets from and to the machine, until `during` resolves. */
  async cutOff(during: () => Promise<void>): Promise<void> {
    await this.#router.run("nft", `add element ip outage machines { ${PRIVATE} }`);
    await during();
    await this.#router.run("nft", "flush set ip outage machines");
  }

  /** Drops the backend's packets to the machine, until `during` resolves. The uplink stays. */
  async loseLan(during: () => Promise<void>): Promise<void> {
    await this.#backend.run("ip", "route", "add", "blackhole", LAN.gateway);
    await during();
    await this.#backend.run("ip", "route", "del", "blackhole", LAN.gateway);
  }

  /** Drops all packets of the uplink for `ms` milliseconds. The kernel keeps that time, even on a busy machine. */
  async stall(ms: number): Promise<void> {
    await this.#router.run("nft", `add element ip outage machines { ${PRIVATE} timeout ${ms}ms }`);
    await pause(ms);
  }
}

export class Site<E extends Edge> {
  readonly calls: Calls;
  readonly machines: readonly SiteMachine<E>[];
  /** The machine that has carried the calls since the last takeover. */
  active: SiteMachine<E>;
  readonly #cluster: Cluster;
  /** The time at which the first machine last took the site back. */
  #returnedAt = -Infinity;

  private constructor(cluster: Cluster, calls: Calls, machines: readonly SiteMachine<E>[]) {
    this.#cluster = cluster;
    this.calls = calls;
    this.machines = machines;
    this.active = machines[0]!;
  }

  /** Joins and starts the first machine, and then the calls. */
  static async open<E extends Edge>(
    stack: AsyncDisposableStack,
    cluster: Cluster,
    edgeOn: (host: Host, name: MachineName) => E | Promise<E>,
  ): Promise<Site<E>> {
    const machines: SiteMachine<E>[] = [];
    for (const [at, name] of (["first", "second"] as const).entries()) {
      const { router, machine: host } = await openSiteNetwork(stack, at + 1);
      await router.run("nft", OUTAGE);
      const backend = [Deno.execPath(), "run", "-A", BACKEND, name, LAN.address, `${PORTS.http}`];
      const lan = await Host.open(stack, `lan${at + 1}`, { ...LAN, parent: host });
      stack.use(lan.start("backend", ...backend));
      const machine = new SiteMachine(name, await edgeOn(host, name), router, lan);
      await machine.dial(REPLICAS[0]);
      machines.push(machine);
    }
    const site = new Site(cluster, stack.use(new Calls()), machines);
    const grants = ["--tunnel", "--address", PUBLIC, "--host", HOST];
    const token = await until("the replicas take an invitation", () => {
      return cluster.bench.invite(NAME, ...grants);
    });
    await site.active.edge.join(token, SERVICES);
    await site.active.start();
    await site.calls.start();
    return site;
  }

  get standby(): SiteMachine<E> {
    return this.machines.find((one) => one !== this.active)!;
  }

  async joinSecond(): Promise<void> {
    const invitation = await this.#run("invite", NAME, "--second", "--address", PUBLIC);
    await this.standby.edge.join(invitation.token, SERVICES);
  }

  /**
   * Starts or moves the standby if need be, and waits until it could take over. If the first machine
   * is due to take the site back, that happens first, and the second is placed instead.
   */
  async placeStandby(placement: Placement): Promise<void> {
    const { active, standby } = this;
    const untilDue = this.#returnedAt + RETURN_INTERVAL - performance.now();
    const returns = standby.name === "first" && untilDue < LONGEST_EVENT;
    // After a return at the same replica, the proxy's pooled connections stay on the second machine.
    const isAtSame = placement === "same" && !returns;
    const replica = REPLICAS.find((one) => (one === active.replica) === isAtSame)!;
    if (standby.isRunning && standby.replica !== replica) await standby.stop();
    await standby.dial(replica);
    if (!standby.isRunning) await standby.start();
    if (returns) {
      await pause(Math.max(0, untilDue));
      await this.untilTakenOver();
      return await this.placeStandby(placement);
    }
    await until("the standby has a tunnel", async () => {
      const { sinks } = JSON.parse(await standby.edge.command("status", "-o", "json"));
      return sinks[0].tunnels[0].state === "up";
    }, { every: 500 });
    await until("the fleet is ok", async () => {
      const { state, machine, standby: waiting, problems } = await this.#inFleet();
      assertEquals(
        [state, machine, waiting?.machine, problems],
        ["ok", active.name, standby.name, []],
      );
      return true;
    }, { every: 500 });
  }

  /** Waits until the standby carries the calls, and its configuration is the served one. */
  async untilTakenOver(): Promise<void> {
    const { name } = this.standby;
    await until(`the ${name} machine carries the calls`, async () => {
      return await this.calls.carrier() === name;
    });
    await until(`the fleet names the ${name} machine`, async () => {
      return (await this.#inFleet()).machine === name;
    }, { every: 500 });
    this.active = this.standby;
    if (name === "first") this.#returnedAt = performance.now();
  }

  async #inFleet() {
    return (await this.#run("fleet")).sites[0];
  }

  async #run(...words: readonly string[]) {
    return JSON.parse(await succeeds(...words, "-o", "json", ...this.#cluster.bench.receiver));
  }
}
