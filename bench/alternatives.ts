/**
 * The servers that Pinnace is compared with. They serve the same resources, taken from a recorded
 * Pinnace response.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { Istiod } from "../tests/interop/lib/istiod.ts";
import { freePort } from "../tests/interop/lib/ports.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import { changingCluster, type Load, startLoad } from "./load.ts";
import {
  type BenchContext,
  denoRun,
  type GeneratedConfig,
  PinnaceServer,
  usualService,
} from "./pinnace_server.ts";
import { LONG_WAIT, start, waitForEvent } from "./programs.ts";
import type { Server } from "./push_workload.ts";

export type Starter = (context: BenchContext, load: Load) => Promise<Server>;

/** Every contender except Pinnace, by name. */
export const ALTERNATIVES = {
  "go-control-plane snapshot": goControlPlane("snapshot"),
  "go-control-plane linear": goControlPlane("linear"),
  "java-control-plane": program("java"),
  "Istio's MCP source": program("source"),
  "istiod": istiod,
  "floor": program("floor", "tcp"),
  "floor with grpc-go": program("floor", "grpc"),
  "floor with grpc-js": replayServer(denoFloor, recordResponse),
} as const satisfies Record<string, Starter>;

export type Alternative = keyof typeof ALTERNATIVES;

function program(name: string, ...more: string[]): Starter {
  return replayServer((args) => start(name, [...args, ...more]));
}

function denoFloor(args: readonly string[], { floor }: BenchContext, { tls, pick }: Load): Process {
  return denoRun([...floor, ...args, `--tls=${tls?.server ?? ""}`, ...pick ? ["--named"] : []]);
}

function goControlPlane(cache: "snapshot" | "linear"): Starter {
  return replayServer((args, _, load) => {
    const flags = [
      `-change=${load.agent ? changingCluster(load) : ""}`,
      `-tls=${load.tls?.server ?? ""}`,
    ];
    return start("go-control-plane", [...args, cache, ...flags]);
  });
}

function replayServer(
  launch: (args: readonly string[], context: BenchContext, load: Load) => Process,
  record = recordFullState,
): Starter {
  return async (context, load) => {
    const response = await record(context, load);
    const address = `127.0.0.1:${freePort()}`;
    const process = launch([address, response], context, load);
    await waitForEvent(process, "ready");
    let changes = 0;
    return {
      address,
      process,
      async change() {
        const index = changes++;
        await process.say("change");
        return { publishedAt: async () => (await waitForEvent(process, "published", index)).at };
      },
      [Symbol.asyncDispose]: () => process[Symbol.asyncDispose](),
    };
  };
}

function recordFullState(context: BenchContext, load: Load): Promise<string> {
  const mode = load.mode.startsWith("mcp") ? "mcp" : "sotw";
  return recordResponse(context, { ...load, mode });
}

/** Records Pinnace's response with all resources, unless it is cached, and returns the file's path. */
export async function recordResponse(
  context: BenchContext,
  load: Load & GeneratedConfig,
): Promise<string> {
  const { mode, services, agent = "istio", serviceYaml = usualService } = load;
  const path = `${context.folder}/${mode}-${services}-${agent}-${serviceYaml.name}.response`;
  if (existsSync(path)) return path;
  await using pinnace = await PinnaceServer.start(context, load);
  await using client = startLoad(
    pinnace.address,
    { ...load, streams: 1, pick: undefined },
    `-dump=${path}`,
  );
  if (!(await client.end(LONG_WAIT.deadline)).success) throw new Error(client.describe());
  return path;
}

/**
 * Starts istiod with Pinnace as its config source and with debouncing and throttling minimized. A
 * change counts as published when istiod ACKs it.
 */
async function istiod(context: BenchContext, load: Load): Promise<Server> {
  await using starting = new AsyncDisposableStack();
  const feed = starting.use(await PinnaceServer.start(context, load));
  const { xds, process } = starting.use(
    await Istiod.start(
      feed.address,
      {},
      {
        ENABLE_XDS_API_GENERATOR_AUTH: "false",
        PILOT_DEBOUNCE_AFTER: "1ms",
        PILOT_MAX_REQUESTS_PER_SECOND: "10000",
      },
    ),
  );
  const all = starting.move();
  return {
    address: xds,
    process,
    change() {
      const { renamedAt } = feed.change();
      return { publishedAt: () => ackedAt(feed, renamedAt!) };
    },
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  };
}

/**
 * Returns when the instance's only peer ACKed the snapshot published after the time `after`, in
 * milliseconds since the epoch.
 */
export async function ackedAt(pinnace: PinnaceServer, after: number): Promise<number> {
  const { changedAt, answers } = await pinnace.published(after, ({ answers }) => answers.acks > 0);
  return Date.parse(changedAt) + answers.slowestMs!;
}
