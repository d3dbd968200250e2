/**
 * Measures the CPU time of TCP health checks, against a bare loop that connects at the same rate at
 * the same time.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Figures } from "../figures.ts";
import { type BenchContext, denoRun, PinnaceServer } from "../pinnace_server.ts";
import { LONG_WAIT, pause, usageOf } from "../programs.ts";
import { INSTANCES_PER_SERVICE, PORT, serviceYaml } from "./fleet.ts";

/** Milliseconds. CPU time is measured over one interval. */
const INTERVAL = 10_000;

/** Milliseconds from the first check to the measurement, in which V8 optimises both programs. */
const WARM_UP = 3000;

const BASELINE_PORT = PORT + 1;
const BASELINE = fileURLToPath(new URL("connect_loop.ts", import.meta.url));

/** Counts and closes the connections to a port of every loopback address. */
class Acceptor implements Disposable {
  accepted = 0;
  readonly #listener: Deno.Listener;

  /** The workload's network namespace has no other interface. */
  constructor(port: number) {
    this.#listener = Deno.listen({ hostname: "0.0.0.0", port, tcpBacklog: 4096 });
    void this.#accept();
  }

  [Symbol.dispose](): void {
    this.#listener.close();
  }

  async #accept(): Promise<void> {
    for await (const connection of this.#listener) {
      this.accepted++;
      connection.close();
    }
  }
}

/** Throws if fewer than 90% of the checks were made, because skipping them would save CPU time. */
export async function measureChecks(context: BenchContext, services: number): Promise<Figures> {
  const endpoints = services * INSTANCES_PER_SERVICE;
  using acceptor = new Acceptor(PORT);
  using _baselineAcceptor = new Acceptor(BASELINE_PORT);
  const settings = { defaults: { healthCheck: { tcp: true, interval: `${INTERVAL}ms` } } };
  await using pinnace = await PinnaceServer.start(context, { services, serviceYaml, settings });
  await using baseline = denoRun([BASELINE, `${BASELINE_PORT}`, `${endpoints * 1000 / INTERVAL}`]);
  await pinnace.process.expect("the first check", () => acceptor.accepted > 0, LONG_WAIT);
  await pause(WARM_UP);
  const read = () => ({
    at: performance.now(),
    accepted: acceptor.accepted,
    ours: usageOf(pinnace.process),
    theirs: usageOf(baseline),
  });
  const before = read();
  await pause(INTERVAL);
  const { at, accepted, ours, theirs } = read();
  const elapsed = at - before.at;
  const checks = (accepted - before.accepted) * INTERVAL / elapsed;
  if (checks < 0.9 * endpoints) throw new Error(`Pinnace made ${checks} of ${endpoints} checks`);
  const core = 100 * (ours.cpu - before.ours.cpu) / elapsed;
  const bareCore = 100 * (theirs.cpu - before.theirs.cpu) / elapsed;
  return { core, bareCore, overhead: core / bareCore, checks, memory: ours.memory };
}
