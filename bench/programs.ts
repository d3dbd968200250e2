/**
 * Builds, starts and measures the benchmark's programs.
 *
 * @module
 */
import { rmSync } from "node:fs";
import { binary } from "../tests/interop/lib/binaries.ts";
import { buildPeers, KUBERNETES } from "../tests/interop/lib/build.ts";
import { CONSUL_PEER } from "../tests/interop/lib/conda.ts";
import { INSTALLS, MAVEN } from "../tests/interop/lib/installs.ts";
import { type Peer, PEERS } from "../tests/interop/lib/peers.ts";
import { Process } from "../tests/interop/lib/process.ts";
import { WHEELS } from "../tests/interop/lib/wheels.ts";

/** A long deadline and a polling interval that is slow enough not to affect the measurements. */
export const LONG_WAIT = { deadline: 300_000, every: 20 } as const;

/** Writes a line to standard output. */
export function print(line: string): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
}

/** The programs that a workload needs besides the load generator and the servers in Go. */
interface Needs {
  readonly istiod: boolean;
  readonly java: boolean;
  readonly kube: boolean;
  /** Envoy and the TCP load generator. */
  readonly envoy: boolean;
  readonly registry: string | undefined;
}

/** Builds the programs that the cache lacks. Throws if a build fails. */
export async function buildPrograms({ istiod, java, kube, envoy, registry }: Needs): Promise<void> {
  const what = "a benchmark program";
  const built = [
    ...["xdsload", "floor", "go-control-plane", ...(envoy ? ["tcpload"] : [])].map((name) => (
      { binary: `bench-${name}`, module: "../../bench/go", package: `./cmd/${name}`, what }
    )),
    { binary: "bench-source", module: "peers/istio15", package: "./cmd/bench-source", what },
    ...PEERS.filter((peer) => istiod && peer.binary === "istiod"),
  ];
  const run = ["java", "-cp", "@/target/classes:@/lib/*", "bench.Rival"];
  const javaPeer = { ...MAVEN, binary: "bench-java", folder: "../../bench/java", what, run };
  const cluster = kube ? KUBERNETES : {};
  const isWanted = ({ binary }: Peer) => binary === registry;
  const conda = [...cluster.conda ?? [], ...[CONSUL_PEER].filter(isWanted)];
  const installs = [...(java ? [javaPeer] : []), ...INSTALLS.filter(isWanted)];
  const wanted = { ...cluster, conda, installs, built, wheels: envoy ? WHEELS : [] };
  const [failure] = await buildPeers(print, wanted);
  if (failure !== undefined) throw new Error(`${failure.peer.binary}: ${failure.reason}`);
}

/** Starts a benchmark program by name. */
export function start(name: string, args: readonly string[]): Process {
  return Process.start({ name, command: binary(`bench-${name}`), args });
}

/**
 * Kills child processes and removes `folder` on SIGINT or SIGTERM, because signals skip disposal.
 */
export function tidyAtSignals(folder: string): void {
  for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143]] as const) {
    Deno.addSignalListener(signal, () => {
      Process.killAll();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
      Deno.exit(code);
    });
  }
}

/**
 * An event from a program. `at` is in milliseconds since the epoch. The other fields are totals for
 * one round across all streams.
 */
export type ProgramEvent = {
  readonly at: number;
  readonly resources: number;
  readonly bytes: number;
};

/** Waits for the event with this name and zero-based index. */
export function waitForEvent<T = ProgramEvent>(
  process: Process,
  event: string,
  index = 0,
): Promise<T> {
  const find = () => process.objects.filter((one) => one.event === event)[index] as T;
  return process.expect(`${event} ${index}`, find, LONG_WAIT);
}

/**
 * Returns the CPU time of a process in milliseconds, and its current and peak memory in MB. Linux
 * only.
 */
export function usageOf({ pid }: Process): { cpu: number; memory: number; peak: number } {
  const stat = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ");
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  const mb = (key: string) => Number(new RegExp(`${key}:\\s+(\\d+)`).exec(status)![1]) * 1024 / 1e6;
  return {
    cpu: (Number(stat[11]) + Number(stat[12])) * 10,
    memory: mb("VmRSS"),
    peak: mb("VmHWM"),
  };
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Returns {@link usageOf} a process after it has been left alone for `rest` milliseconds. */
export async function usageAtRest(
  process: Process,
  rest = 3000,
): Promise<ReturnType<typeof usageOf>> {
  await pause(rest);
  return usageOf(process);
}

/** Waits up to 30 s for a process to become idle. */
export async function waitUntilIdle(process: Process): Promise<void> {
  for (let attempt = 0; attempt < 500; attempt++) {
    const { cpu } = usageOf(process);
    await pause(60);
    if (usageOf(process).cpu - cpu <= 10) return;
  }
}
