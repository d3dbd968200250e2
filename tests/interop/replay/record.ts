/**
 * `deno run --allow-all tests/interop/replay/record.ts [CLIENT…]` records the requests of real
 * clients in `tests/testdata/recorded/`. Each client is served every world in `worlds.ts` through a
 * relay. It is then disconnected twice, once without and once with a change in the meantime. `deno
 * task interop --build-only` builds the clients.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Pinnace } from "../lib/pinnace.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { CLIENTS, type RecordedClient } from "./clients.ts";
import { Relay } from "./control_planes.ts";
import { toTranscripts, type Transcript } from "./transcript.ts";
import { TAKEN, WORLDS } from "./worlds.ts";

/** The directory of the transcripts. */
export const RECORDED = new URL("../../testdata/recorded/", import.meta.url);

/** Milliseconds of silence after which the client is considered idle. */
const QUIET = 3000;

async function record(client: RecordedClient): Promise<readonly Transcript[]> {
  const [first, ...others] = Object.entries(WORLDS);
  const config = (services: typeof first) => ({
    services: services![1],
    push: { quiet: "10ms", guard: 1, stagePause: 0 },
  });
  using _taken = Deno.listen({ hostname: "127.0.0.1", port: TAKEN });
  await using pinnace = await Pinnace.start(config(first));
  await using relay = await Relay.start(pinnace.address);
  await using _client = await client.start(relay.address);
  const change = async (world: typeof first) => {
    await relay.mark(world![0]);
    await pinnace.write(config(world));
    await quiet(relay.process);
  };
  await quiet(relay.process);
  for (const world of others) await change(world);
  await cut(relay);
  await quiet(relay.process);
  await cut(relay);
  await change(first);
  return toTranscripts(client.name, relay.process.objects);
}

/** Waits until the relay sees no more traffic. */
async function quiet({ objects }: Process): Promise<void> {
  let seen = objects.length;
  let since = performance.now();
  await until("the relay is idle", () => {
    if (objects.length !== seen) [seen, since] = [objects.length, performance.now()];
    return performance.now() - since > QUIET;
  });
}

/**
 * Closes the stream and waits until the relay reports it. Returns before the client reconnects, if
 * the client backs off.
 */
async function cut(relay: Relay): Promise<void> {
  const count = () => relay.process.objects.filter(({ event }) => event === "closed").length;
  const before = count();
  await relay.cut();
  await relay.process.expect("the stream is closed", () => count() > before, { every: 1 });
}

if (import.meta.main) {
  const print = (line: string) => Deno.stderr.writeSync(new TextEncoder().encode(`${line}\n`));
  await Deno.mkdir(RECORDED, { recursive: true });
  for (const client of CLIENTS) {
    if (Deno.args.length > 0 && !Deno.args.includes(client.file)) continue;
    for (const transcript of await record(client)) {
      const file = new URL(`${client.file}-${transcript.mode}.json`, RECORDED);
      await Deno.writeTextFile(file, `${JSON.stringify(transcript, undefined, 1)}\n`);
      print(`${fileURLToPath(file)}: ${transcript.steps.length} steps`);
    }
  }
}
