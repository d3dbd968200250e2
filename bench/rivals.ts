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
import { type Load, startLoad } from "./load.ts";
import { denoRun, Ours, type Stage } from "./ours.ts";
import { heard, PATIENTLY, start } from "./programs.ts";
import type { Server } from "./pushing.ts";

export type Starter = (stage: Stage, load: Load) => Promise<Server>;

/** Every contender except Pinnace, by name. */
export const RIVALS = {
  "go-control-plane snapshot": program("go-control-plane", "snapshot"),
  "go-control-plane linear": program("go-control-plane", "linear"),
  "java-control-plane": program("java"),
  "Istio's MCP source": program("source"),
  "istiod": istiod,
  "floor": program("floor", "tcp"),
  "floor with grpc-go": program("floor", "grpc"),
  "floor with grpc-js": serving((args, { floor }) => denoRun([...floor, ...args])),
} as const satisfies Record<string, Starter>;

export type Rival = keyof typeof RIVALS;

function program(name: string, ...more: string[]): Starter {
  return serving((args) => start(name, [...args, ...more]));
}

function serving(launch: (args: readonly string[], stage: Stage) => Process): Starter {
  return async (stage, load) => {
    const response = await recorded(stage, load);
    const address = `127.0.0.1:${freePort()}`;
    const process = launch([address, response], stage);
    await heard(process, "ready");
    let changes = 0;
    return {
      address,
      process,
      async change() {
        const index = changes++;
        await process.say("change");
        return { publishedAt: async () => (await heard(process, "published", index)).at };
      },
      [Symbol.asyncDispose]: () => process[Symbol.asyncDispose](),
    };
  };
}

/** Records Pinnace's full response for `load`, unless it is cached, and returns the file's path. */
export async function recorded(stage: Stage, load: Load): Promise<string> {
  const mode = load.mode.startsWith("mcp") ? "mcp" : "sotw";
  const path = `${stage.folder}/${mode}-${load.services}-${load.agent ?? "istio"}.response`;
  if (existsSync(path)) return path;
  await using ours = await Ours.start(stage, load);
  await using client = startLoad(ours.address, { ...load, mode, streams: 1 }, `-dump=${path}`);
  if (!(await client.end(PATIENTLY.deadline)).success) throw new Error(client.describe());
  return path;
}

/**
 * Starts istiod with Pinnace as its config source and with debouncing and throttling minimized. A
 * change counts as published when istiod ACKs it.
 */
async function istiod(stage: Stage, load: Load): Promise<Server> {
  await using starting = new AsyncDisposableStack();
  const feed = starting.use(await Ours.start(stage, load));
  const { xds, process } = starting.use(
    await Istiod.start(feed.address, {}, {
      ENABLE_XDS_API_GENERATOR_AUTH: "false",
      PILOT_DEBOUNCE_AFTER: "1ms",
      PILOT_MAX_REQUESTS_PER_SECOND: "10000",
    }),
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
export async function ackedAt(ours: Ours, after: number): Promise<number> {
  const { changedAt, answers } = await ours.published(after, ({ answers }) => answers.acks > 0);
  return Date.parse(changedAt) + answers.slowestMs!;
}
