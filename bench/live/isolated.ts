/**
 * Runs a measurement in a network namespace with only `lo`, because Nacos, a sidecar and the checked
 * endpoints listen on every interface. This file is also the program that runs there.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Process } from "../../tests/interop/lib/process.ts";
import type { Figures } from "../figures.ts";
import type { BenchContext } from "../pinnace_server.ts";
import { measureChecks } from "./checks_workload.ts";
import { startConsul, startNacos } from "./registries.ts";
import { measureBridge, measureIstioModule } from "./registry_workload.ts";
import { measureIstiodStart, measurePinnaceStart, measureUncachedStart } from "../envoy_start.ts";

const MEASUREMENTS = {
  nacos: (context, services) => measureBridge(context, startNacos, services),
  istioModule: (_, services) => measureIstioModule(services),
  consul: (context, services) => measureBridge(context, startConsul, services),
  checks: measureChecks,
  pinnaceStart: measurePinnaceStart,
  uncachedStart: measureUncachedStart,
  istiodStart: measureIstiodStart,
} satisfies Record<string, (context: BenchContext, services: number) => Promise<Figures>>;

export type Measurement = keyof typeof MEASUREMENTS;

/** Milliseconds. */
const DEADLINE = 900_000;

/** With a PID namespace, killing `unshare` also kills every server that the measurement started. */
const UNSHARE = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** Returns a function that runs the measurement once. It needs root, `unshare` and `ip`. */
export function isolated(
  measurement: Measurement,
  services: number,
): (context: BenchContext) => Promise<Figures> {
  return async ({ folder, program, floor }) => {
    const deno = [Deno.execPath(), "run", "--allow-all", fileURLToPath(import.meta.url)];
    const task = JSON.stringify([measurement, services, { folder, program, floor }]);
    const args = [...UNSHARE, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", ...deno, task];
    await using run = Process.start({ name: measurement, command: "unshare", args });
    if (!(await run.end(DEADLINE)).success) throw new Error(run.describe());
    return run.objects.find(({ figures }) => figures)!.figures as Figures;
  };
}

if (import.meta.main) {
  const [measurement, services, context]: [Measurement, number, BenchContext] = JSON.parse(
    Deno.args[0]!,
  );
  const figures = await MEASUREMENTS[measurement](context, services);
  await Deno.stdout.write(new TextEncoder().encode(`${JSON.stringify({ figures })}\n`));
  Deno.exit();
}
