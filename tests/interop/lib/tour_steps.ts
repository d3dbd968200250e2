/**
 * Follows docs/getting-started.md. `tour_test.ts` runs this script in a network namespace of its own.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { Istiod } from "./istiod.ts";
import { Terminals } from "./terminals.ts";
import { type Block, readTour } from "./tour.ts";

/** A line of `probe --format names`. */
const ENTRY = /^ServiceEntry\/(\S+)$/;

/** Returns undefined if the output is not a list of ServiceEntries. */
function entriesIn(shown: readonly string[]): string[] | undefined {
  const names = shown.flatMap((line) => ENTRY.exec(line)?.[1] ?? []);
  return names.length === shown.length ? names.sort() : undefined;
}

async function holds(istiod: Istiod, names: readonly string[]): Promise<void> {
  await istiod.process.expect(`it holds exactly ${names.join(" ")}`, async () => {
    assertEquals([...(await istiod.objects()).keys()].sort(), names);
    return true;
  });
}

const tour = await readTour();
await using terminals = await Terminals.open();
await using started = new AsyncDisposableStack();
let istiod: Istiod | undefined;
const seen = { commands: 0, outputs: 0, lists: 0 };
let last: Block | undefined;
for (const block of tour) {
  if (block.kind === "file") {
    await terminals.save(block.name, block.text);
  } else if (block.kind === "commands") {
    seen.commands += await terminals.run(block);
    // The page says that `probe` prints what istiod would get.
    if (block.serves) istiod = started.use(await Istiod.start("127.0.0.1:15010"));
  } else {
    assertEquals(last?.kind, "commands", "an output block must follow its command");
    await terminals.expect(block.lines);
    seen.outputs++;
    const entries = entriesIn(block.lines);
    if (entries !== undefined) {
      await holds(istiod!, entries);
      seen.lists++;
    }
  }
  last = block;
}
assert(seen.commands >= 9 && seen.outputs >= 5 && seen.lists >= 3, "the tour was found");
