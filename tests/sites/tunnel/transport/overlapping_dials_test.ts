import { assertEquals } from "@std/assert";
import {
  OverlappingDials,
  SUPERSEDED,
} from "../../../../lib/sites/tunnel/transport/overlapping_dials.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";

/** Dials every 3.2 s until one has opened. Each takes its `handshakes` item, and then `accept`. */
async function outcomes(handshakes, accept = 0) {
  const clock = new FakeClock();
  const start = clock.now();
  const dials = new OverlappingDials(clock);
  const results = [];
  const dialInTurn = async () => {
    for (const [at, handshake] of handshakes.entries()) {
      const dial = async (signal, onGreeting) => {
        await clock.sleep(handshake, signal);
        onGreeting();
        await clock.sleep(accept, signal);
        results[at] = signal.reason?.message ?? clock.now() - start;
      };
      if (await dials.run(dial, 3000)) return;
      await clock.sleep(200, new AbortController().signal);
    }
  };
  await Promise.all([dialInTurn(), clock.advance(60_000)]);
  assertEquals(clock.sleeping, 0);
  return results;
}

Deno.test("overlapping dials: a busy replica's late answer counts", async () => {
  assertEquals(await outcomes([4000, 4000]), [4000, SUPERSEDED.message]);
});

Deno.test("overlapping dials: a dead replica does not delay the next dial", async () => {
  assertEquals(await outcomes([Infinity, 100]), [SUPERSEDED.message, 3300]);
  assertEquals(await outcomes([Infinity]), ["no connection within 10 s"]);
});

Deno.test("overlapping dials: after a greeting nothing times out, and no other dial starts", async () => {
  assertEquals(await outcomes([100, 100], 20_000), [20_100]);
  assertEquals(await outcomes([3100, 100], 20_000), [23_100]);
});
