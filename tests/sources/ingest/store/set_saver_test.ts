import { assertEquals } from "@std/assert";
import { emptySet } from "../../../../lib/sources/ingest/source_set.ts";
import { SetSaver } from "../../../../lib/sources/ingest/store/set_saver.ts";

Deno.test("set saver: long turns of a busy thread do not use up the time to save", async () => {
  /** Every turn takes so long that all timers are due in the next. */
  const turn = () => new Promise<void>((resolve) => setTimeout(resolve, 0));
  const commit = async (turns: number) => {
    const saver = new SetSaver({
      saved: { set: emptySet() },
      clock: { now: () => 0, sleep: turn },
      signal: new AbortController().signal,
      save: async () => {
        for (let count = 0; count < turns; count++) await turn();
      },
      failed: () => {},
    });
    const problem = await saver.commit({ set: emptySet() }, { [Symbol.dispose]: () => {} });
    await saver.idle();
    await turn();
    return problem;
  };
  assertEquals(await commit(20), undefined);
  assertEquals(await commit(60), "the save did not finish within 2 s");
});
