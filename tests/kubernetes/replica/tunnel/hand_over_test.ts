import { assertEquals } from "@std/assert";
import { handOver } from "../../../../lib/kubernetes/replica/tunnel/hand_over.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";

/** Times are in seconds from the signal. */
const CASES = [
  { name: "an idle last replica", successor: false, moves: 99, busy: -99, leaves: 0, ends: 0 },
  { name: "an idle replica", successor: true, moves: 1, busy: -99, leaves: 1, ends: 6 },
  { name: "a long request", successor: true, moves: 1, busy: 12, leaves: 1, ends: 12 },
  { name: "a lasting connection", successor: true, moves: 1, busy: 99, leaves: 1, ends: 23 },
  {
    name: "a successor that starts late",
    successor: false,
    moves: 15,
    busy: 16,
    leaves: 15,
    ends: 16,
  },
  {
    name: "a successor that stops too",
    successor: true,
    moves: 99,
    busy: 99,
    leaves: 19,
    ends: 23,
  },
];

for (const { name, successor, moves, busy, leaves, ends } of CASES) {
  Deno.test(`hand-over: ${name}`, async () => {
    const clock = new FakeClock();
    const start = clock.now();
    const seconds = () => (clock.now() - start) / 1000;
    let leftAt: number | undefined;
    const ended = handOver({
      clock,
      hasSuccessor: successor,
      isPublished: () => leftAt === undefined && seconds() < moves,
      idleTime: () => seconds() < busy ? 0 : Infinity,
      leave: () => leftAt = seconds(),
    }).then(seconds);
    await clock.advance(30_000);
    assertEquals([leftAt, await ended], [leaves, ends]);
  });
}
