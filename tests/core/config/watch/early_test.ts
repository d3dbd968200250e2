import { assertEquals } from "@std/assert";
import { ConfigWatcher } from "../../../../lib/core/config/watch/watch.ts";
import type { FsEvent, WriteState } from "../../../../lib/core/config/watch/watch_messages.ts";
import { TempFolder } from "../testdata/temp_folder.ts";

type Batch = Readonly<Record<string, WriteState>>;

/**
 * Sends `first`, then `during` while the early load runs. Returns what `confirm` said each time, and
 * the files whose events are left for an ordinary load.
 */
async function attempt(first: Batch, during?: Batch) {
  using folder = new TempFolder();
  const confirmed: boolean[] = [];
  const [started, delivered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const eventOf = (batch: Batch): FsEvent => {
    const writes = new Map(Object.entries(batch).map(([name, state]) => [folder.at(name), state]));
    return { paths: [...writes.keys()], writes };
  };
  async function* events() {
    yield eventOf(first);
    if (during !== undefined) yield eventOf(during);
    delivered.resolve();
    await started.promise;
  }
  const watcher = new ConfigWatcher({
    quiet: 3_600_000,
    max: 3_600_000,
    poll: 3_600_000,
    probe: () => Promise.resolve(false),
    onChange: () => {},
    onReplace: async (_since, _events, confirm) => {
      await delivered.promise;
      confirmed.push(confirm());
      return confirm();
    },
    watchFs: () => ({ close: started.resolve, [Symbol.asyncIterator]: events }),
  });
  watcher.update([folder.path]);
  await delivered.promise;
  await watcher[Symbol.asyncDispose]();
  const left = [...watcher.takeEvents().writes.keys()];
  return [confirmed, left.map((path) => path.slice(folder.path.length + 1))];
}

Deno.test("watch: tries a rename at once, and then needs no other load", async () => {
  assertEquals(await attempt({ "sed4x": "open", "a.yaml": "replacedClosed" }), [[true], []]);
});

Deno.test("watch: does not try a file that was renamed away and written again", async () => {
  assertEquals(await attempt({ "a.yaml~": "replaced", "a.yaml": "closed" }), [[], ["a.yaml"]]);
});

Deno.test("watch: a further write or rename cancels the early load", async () => {
  const first = { "a.yaml": "replaced" } as const;
  assertEquals(await attempt(first, { "a.yaml": "open" }), [[false], ["a.yaml"]]);
  assertEquals(await attempt(first, { "b.yaml": "replaced" }), [[false], ["a.yaml", "b.yaml"]]);
});

Deno.test("watch: the kubelet's clean-up does not cancel the early load", async () => {
  const result = await attempt({ "..data": "replaced" }, { "..1": "open" });
  assertEquals(result, [[true], ["..data", "..1"]]);
});
