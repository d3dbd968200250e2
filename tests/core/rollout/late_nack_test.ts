/** Tests NACKs that arrive after the wave has received a newer snapshot. */
import { assertEquals } from "@std/assert";
import type { Member } from "../../../lib/core/rollout/member.ts";
import { Wave } from "../../../lib/core/rollout/wave.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";
import { HOLD } from "./site.ts";

const POLICY = { advance: "auto", hold: HOLD, rollback: false } as const;
const FIRST = snapshotOf({ a: "1" });

const newWave = () => new Wave({ wave: 1, members: 0, passed: FIRST, acked: FIRST }, POLICY, 0);
const ackingMember = (answered: number): Member => ({ key: 1, name: "slow", wave: 1, answered });
const nackingMember = (step: number): Member => ({
  ...ackingMember(1),
  refusal: { step, count: 1, total: false, message: "no" },
});

/** Returns the id of the snapshot that has passed the wave after one hold period. */
function passedWith(wave: Wave, members: readonly Member[], now: number): string {
  for (const at of [now, now + HOLD]) wave.evaluate(members, at);
  return wave.passed.id;
}

Deno.test("late NACK: parks a change that is still present, even if the peer then leaves", () => {
  const wave = newWave();
  wave.update(snapshotOf({ a: "bad" }), POLICY, 0);
  wave.update(snapshotOf({ a: "bad", b: "1" }), POLICY, 0);
  wave.handleNack(nackingMember(wave.step - 1), 0);
  assertEquals([passedWith(wave, [], 0), wave.phase], [FIRST.id, "stopped"]);
});

Deno.test("late NACK: blocks the rejected version of a busy resource and passes its fix", () => {
  for (let edits = 0; edits < 10; edits++) {
    const wave = newWave();
    let now = 0;
    for (let edit = 0; edit < edits; edit++, now += HOLD / 2) {
      wave.update(snapshotOf({ a: `edit ${edit}` }), POLICY, now);
    }
    const good = snapshotOf({ a: "good" });
    wave.update(snapshotOf({ a: "bad" }), POLICY, now);
    wave.update(good, POLICY, now);
    wave.handleNack(nackingMember(wave.step - 1), now);
    assertEquals(passedWith(wave, [ackingMember(wave.step)], now), good.id, `${edits} edits`);
  }
});
