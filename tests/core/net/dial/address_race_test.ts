import { assertEquals, assertRejects, assertStrictEquals } from "@std/assert";
import { Socket } from "node:net";
import { raceAddresses } from "../../../../lib/core/net/dial/address_race.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { until } from "../sockets.ts";

/** Starts a race whose attempts the test settles. Nothing is dialled. */
function race(addresses: string[]) {
  const attempts: (PromiseWithResolvers<Socket> & { address: string; signal: AbortSignal })[] = [];
  const stopping = new AbortController();
  const result = raceAddresses(addresses, (address, signal) => {
    attempts.push({ address, signal, ...Promise.withResolvers<Socket>() });
    return attempts.at(-1)!.promise;
  }, stopping.signal);
  const running = () => attempts.filter((one) => !one.signal.aborted).map((one) => one.address);
  return { attempts, result, running, stopping };
}

Deno.test("address race: a refusal starts the next address at once, of the other IP version", async () => {
  using _timers = new HeldTimers(250);
  const { attempts, result } = race(["127.0.0.1", "127.0.0.2", "::1"]);
  for (const [index, address] of ["127.0.0.1", "::1", "127.0.0.2"].entries()) {
    await until(() => attempts[index]?.address === address, `${address} is tried`);
    attempts[index]!.reject(new Error(`${address} refuses`));
  }
  await assertRejects(() => result, Error, "127.0.0.1 refuses");
});

for (const [winner, loser] of [[0, 1], [1, 0]] as const) {
  Deno.test(`address race: after silence both addresses run, and number ${winner} can win`, async () => {
    using timers = new HeldTimers(250);
    const { attempts, result, running } = race(["a", "b", "c"]);
    await timers.expire();
    assertEquals(running(), ["a", "b"]);
    const [first, second] = [new Socket(), new Socket()];
    attempts[winner]!.resolve(first);
    attempts[loser]!.resolve(second);
    assertStrictEquals(await result, first);
    assertEquals([first.destroyed, second.destroyed, timers.pending], [false, true, 0]);
  });
}

Deno.test("address race: bounds the running attempts, and an abort ends them", async () => {
  using timers = new HeldTimers(250);
  const { result, running, stopping } = race([..."abcdefg"]);
  for (let i = 0; i < 5; i++) await timers.expire();
  assertEquals(running(), [..."adef"]);
  stopping.abort(new Error("enough"));
  await assertRejects(() => result, Error, "enough");
  assertEquals([running(), timers.pending], [[], 0]);
});

Deno.test("address race: past the process's extra attempts, a silent address is replaced", async () => {
  using timers = new HeldTimers(250);
  const races = Array.from({ length: 33 }, () => race(["a", "b"]));
  await timers.expire();
  assertEquals(races.slice(-2).map(({ running }) => running()), [["a", "b"], ["a"]]);
  while (timers.pending > 0) await timers.expire();
  assertEquals(races.at(-1)!.running(), ["b"]);
  for (const { stopping, result } of races) {
    stopping.abort(new Error("enough"));
    await assertRejects(() => result, Error, "enough");
  }
});
