// timing: light
/**
 * Replays recorded client requests against Pinnace and go-control-plane. The responses must match
 * except for the intended differences.
 */
import { assert, assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { section } from "./lib/guide.ts";
import { Pinnace } from "./lib/pinnace.ts";
import {
  GO_CONTROL_PLANE,
  ReferenceServer,
  type ServerOptions,
  type World,
} from "./replay/control_planes.ts";
import { type Difference, differences } from "./replay/differences.ts";
import { gather } from "./replay/gathering.ts";
import { KNOWN } from "./replay/known.ts";
import { play } from "./replay/player.ts";
import type { Step, Transcript } from "./replay/transcript.ts";
import { WORLDS } from "./replay/worlds.ts";

const RECORDED = new URL("../testdata/recorded/", import.meta.url);
const FILES = [...Deno.readDirSync(RECORDED)].map(({ name }) => name).sort();

/** Number of concurrent comparisons. Each mostly waits to confirm that no more responses arrive. */
const AT_ONCE = 4;

interopTest(
  `replay: ${FILES.length} transcripts match go-control-plane except for known differences`,
  [GO_CONTROL_PLANE],
  async () => {
    const left = [...FILES];
    const found: Difference[] = [];
    const worker = async () => {
      for (let file; (file = left.shift()) !== undefined;) {
        const transcript: Transcript = JSON.parse(await Deno.readTextFile(new URL(file, RECORDED)));
        found.push(...await compare(file.replace(".json", ""), transcript));
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, worker));
    const unknown = found.filter((difference) => !KNOWN.some(({ fits }) => fits(difference)));
    assertEquals(unknown, [], JSON.stringify(unknown, undefined, 1));
    // Every known difference must occur, so that obsolete entries are removed.
    const met = new Set(found.map((one) => KNOWN.find(({ fits }) => fits(one))?.name));
    assertEquals(
      KNOWN.map(({ name }) => name).filter((name) => !met.has(name)),
      [],
      "known differences that did not occur",
    );
  },
);

interopTest("replay: every known difference is documented", [], async () => {
  const text = await section("contributing/internals.md", "Differences from go-control-plane");
  const headings = [...text.matchAll(/^### (.+)$/gm)].map(([, heading]) => heading!);
  for (const { name } of KNOWN) assert(headings.includes(name), `no heading: ${name}`);
  assertEquals(headings.filter((h) => !KNOWN.some(({ name }) => name === h)), []);
});

/** Plays a transcript against both servers and returns the differences. */
async function compare(name: string, transcript: Transcript): Promise<readonly Difference[]> {
  await using pinnace = await Pinnace.start(config("first"));
  const published = async (world: string) => {
    const id = async () => JSON.stringify((await pinnace.status()).snapshot);
    const before = await id();
    await pinnace.write(config(world));
    await pinnace.process.expect(`${world} is published`, async () => await id() !== before, {
      every: 20,
    });
  };
  const worlds = new Map<string, World>([["first", await gather(pinnace, transcript)]]);
  for (const world of Object.keys(WORLDS).slice(1)) {
    await published(world);
    worlds.set(world, await gather(pinnace, transcript));
  }
  await published("first");
  await using reference = await ReferenceServer.start(worlds.get("first")!, optionsFor(transcript));
  const [ours, theirs] = await Promise.all([
    play(transcript, { address: pinnace.address, change: published }),
    play(transcript, {
      address: reference.address,
      change: (world) => reference.serve(worlds.get(world)!),
    }),
  ]);
  return differences({ transcript: name, mode: transcript.mode, ours, theirs });
}

/** Returns the go-control-plane options for the transcript's client. */
function optionsFor({ steps }: Transcript): ServerOptions {
  const first = (type: string) =>
    steps.find((step) => step.do === "ask" && step.type.endsWith(type));
  const all = (step: Step | undefined) => step?.do === "ask" && step.names === undefined;
  return { asksForAll: all(first(".Cluster")), wildcard: all(first(".Listener") ?? steps[1]) };
}

/** Stages are off, because go-control-plane is given each edit whole. */
function config(world: string) {
  return { services: WORLDS[world]!, push: { quiet: "10ms", guard: 1, stagePause: 0 } };
}
