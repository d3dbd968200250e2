/** The rule for a site's two machines, on both kinds of receiver. `MACHINE_SEEDS=1-300` runs more. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { MACHINES, otherMachine } from "../../../lib/base/model/machines.ts";
import { isReconnectRequest } from "../../../lib/core/plugin/reconnect_loop.ts";
import { scaled } from "../../scale.ts";
import type { Edge } from "./machine.ts";
import { runSeed } from "./random_life.ts";
import { type Backup, SINKS, Site } from "./site.ts";

function scenario(title: string, run: (site: Site) => Promise<void>): void {
  Deno.test(`machines: ${title}`, async () => {
    await using site = new Site();
    await site.start();
    await run(site);
  });
}

/** Checks the active machine and the served configuration at both receivers. */
function assertServed(site: Site, machine: string | undefined, configuration: number): void {
  for (const sink of SINKS) {
    const actual = [site.activeAt(sink)?.name, site.served[sink].configuration];
    assertEquals(actual, [machine, configuration], sink);
  }
}

async function assertProblem(site: Site, severity: string, pattern: RegExp): Promise<void> {
  for (const sink of SINKS) {
    const { problems } = await site.fleetAt(sink);
    assertEquals(problems.map((one) => one.severity), [severity], sink);
    assertMatch(problems[0].message, pattern);
  }
}

scenario(
  "a standby with other files is a warning, then an error, and waits for a save",
  async (site) => {
    const { first, second } = site;
    site.ask(first, { files: 2 });
    await site.pass(10_000);
    await assertProblem(site, "warning", /has other files, so it cannot take over/);
    await site.pass(300_000);
    await assertProblem(site, "error", /has other files, so it cannot take over/);
    first.stop();
    await site.pass(20_000);
    assertServed(site, undefined, 2);
    await assertProblem(site, "error", /no machine is served/);
    site.ask(second, { files: 1 });
    await site.pass(5000);
    assertServed(site, "second", 1);
    await first.start();
    await site.pass(20_000);
    assertServed(site, "second", 1);
  },
);

scenario("the active machine is told while the standby cannot take over", async (site) => {
  const told = async (): Promise<string[]> => {
    await site.pass(10_000);
    return SINKS.map((sink) => site.first.streams.get(sink).failoverFault);
  };
  assertEquals(await told(), ["", ""]);
  site.ask(site.first, { files: 2 });
  assertEquals(await told(), ["otherFiles", "otherFiles"]);
  site.ask(site.second, { files: 2 });
  assertEquals(await told(), ["", ""]);
  site.second.stop();
  assertEquals(await told(), ["absent", "absent"]);
});

scenario("a standby that is away is a warning, and then an error", async (site) => {
  await site.pass(300_000);
  site.second.stop();
  await site.pass(280_000);
  await assertProblem(site, "warning", /is not connected/);
  await site.pass(30_000);
  await assertProblem(site, "error", /is not connected/);
});

scenario("the revocation of the lost machine serves the other one's files", async (site) => {
  site.ask(site.second, { files: 2 });
  await site.pass(3000);
  site.first.stop();
  await site.pass(10_000);
  assertServed(site, undefined, 1);
  await site.revoke(site.first);
  await site.pass(10_000);
  assertServed(site, "second", 2);
});

scenario(
  "the first machine returns once in ten minutes, but at once with an edit",
  async (site) => {
    const { first } = site;
    for (const expected of ["first", "second", "second"]) {
      first.stop();
      await site.pass(2000);
      assertServed(site, "second", 1);
      await first.start();
      await site.pass(15_000);
      assertServed(site, expected, 1);
    }
    first.stop();
    site.ask(first, { files: 2 });
    await first.start();
    await site.pass(4000);
    assertServed(site, "first", 2);
  },
);

scenario("an old backup is not served, even if no other machine is", async (site) => {
  const { first, second } = site;
  const backup = first.disk;
  site.ask(first, { files: 2 });
  await site.pass(3000);
  second.stop();
  first.stop();
  first.disk = backup;
  await first.start();
  await site.pass(20_000);
  assertServed(site, undefined, 2);
  await assertProblem(site, "error", /no machine is served.* the first machine is connected/);
});

scenario(
  "a machine that dies just after it has pushed an edit is not rolled back",
  async (site) => {
    for (const files of [2, 3, 4, 5, 6, 7, 8, 9]) {
      for (const edge of site.edges) site.ask(edge, { files });
      await site.pass(200);
    }
    site.ask(site.first, { files: 10 });
    await site.pass(200);
    site.first.stop();
    await site.pass(20_000);
    assertServed(site, undefined, 10);
  },
);

scenario("two new images with equal files are served, and one alone is not", async (site) => {
  const { first, second } = site;
  await site.reimage(second, 2);
  await site.pass(10_000);
  first.stop();
  await site.pass(10_000);
  assertServed(site, undefined, 1);
  await site.reimage(first, 2);
  await site.pass(5000);
  assertServed(site, "first", 2);
});

/** Restores both receivers, and lets `early` connect long before the other machine. */
async function restoreBoth(site: Site, early: Edge, backups: Backup[] = []): Promise<void> {
  for (const edge of site.edges) edge.stop();
  for (const [at, sink] of SINKS.entries()) await site.restore(sink, backups[at]);
  await early.start();
  await site.pass(20_000);
}

/** Each is the files of the first and second machine, with the one that wins. Both have had 1. */
const AFTER_A_LOSS = [[2, 1, "first"], [1, 2, "second"], [2, 3, "first"]] as const;

for (const [ofFirst, ofSecond, winner] of AFTER_A_LOSS) {
  for (const early of MACHINES) {
    const title = `without a record, the ${winner} of the files ${ofFirst} and ${ofSecond} wins, ` +
      `if the ${early} machine connects first`;
    scenario(title, async (site) => {
      site.ask(site.first, { files: ofFirst });
      site.ask(site.second, { files: ofSecond });
      await site.pass(5000);
      await restoreBoth(site, site[early]);
      await site[otherMachine(early)].start();
      await site.pass(25_000);
      const { pushed } = site[winner];
      assertServed(site, winner, pushed);

      // Once the receiver has seen both, an edit of the standby alone is not served.
      for (const files of winner === "first" ? [pushed, 9] : []) {
        site.ask(site.second, { files });
        await site.pass(3000);
      }
      assertServed(site, winner, pushed);
    });
  }
}

scenario(
  "an edit after the loss of the record outlasts the first machine's return",
  async (site) => {
    site.ask(site.first, { files: 2 });
    await site.pass(3000);
    await restoreBoth(site, site.second);
    site.ask(site.second, { files: 3 });
    await site.pass(3000);
    await site.first.start();
    await site.pass(20_000);
    assertServed(site, "second", 3);
  },
);

scenario("a receiver's old backup does not lock the first machine's edit out", async (site) => {
  const backups = await Array.fromAsync(["single", "replica"], (kind) => site.backUp(kind));
  await site.pass(10_000);
  site.ask(site.first, { files: 2 });
  await site.pass(3000);
  await restoreBoth(site, site.second, backups);
  await site.first.start();
  await site.pass(20_000);
  assertServed(site, "first", 2);
});

scenario("an edit that was refused does not undo a later return to its origin", async (site) => {
  const { first, second } = site;
  first.stop();
  await site.pass(3000);
  site.ask(second, { files: 2 });
  site.ask(first, { files: 3 });
  await site.pass(3000);
  await first.start();
  await site.pass(5000);
  site.ask(second, { pin: 1 });
  await site.pass(20_000);
  assertServed(site, "second", 1);
});

for (const [edit, files] of [["an edit", 3], ["a comment", 1]] as const) {
  scenario(`${edit} on a stopped standby counts, unless a machine is served`, async (site) => {
    const { first, second } = site;
    const saveWhileStopped = async (files: number): Promise<void> => {
      second.stop();
      site.ask(second, { files });
      await second.start();
      await site.pass(10_000);
    };
    site.ask(first, { files: 2 });
    await saveWhileStopped(1);
    first.stop();
    await site.pass(10_000);
    await second.start();
    await site.pass(10_000);
    assertServed(site, undefined, 2);
    await saveWhileStopped(files);
    assertServed(site, "second", files);
  });
}

scenario("a late copy on a stopped standby does not undo a later edit", async (site) => {
  const { first, second } = site;
  second.stop();
  site.ask(second, { files: 2 });
  for (const files of [2, 3]) {
    site.ask(first, { files });
    await site.pass(3000);
  }
  first.stop();
  await second.start();
  await site.pass(20_000);
  assertServed(site, undefined, 3);
});

for (const [lost, kept] of [SINKS, SINKS.toReversed()]) {
  scenario(
    `while the ${lost} receiver serves the second machine, both have one primary`,
    async (site) => {
      const { first } = site;
      for (let cut = 0; cut < 2; cut++) {
        first.unreachable.add(lost);
        first.streams.get(lost)!.leave();
        await site.pass(3000);
        first.unreachable.clear();
        await site.pass(15_000);
      }
      assertEquals([kept, lost].map((sink) => site.activeAt(sink)?.name), ["first", "second"]);
      first.member = 2;
      await site.pass(10_000);
      assertEquals(SINKS.map((sink) => site.served[sink].member), [2, 2]);
      assert(site.second.isSyncedAt(kept));
    },
  );
}

scenario("the first machine does not return while it misses a backend", async (site) => {
  const { first } = site;
  first.missesBackend = true;
  await site.pass(20_000);
  assertServed(site, "first", 1);
  first.stop();
  await site.pass(2000);
  await first.start();
  await site.pass(30_000);
  assertServed(site, "second", 1);
  first.missesBackend = false;
  await site.pass(5000);
  assertServed(site, "first", 1);
});

for (const lost of SINKS) {
  scenario(`the ${lost} receiver follows the other to a machine that misses one`, async (site) => {
    const { first } = site;
    first.missesBackend = true;
    first.unreachable.add(lost);
    first.streams.get(lost)!.leave();
    await site.pass(3000);
    assertEquals(site.activeAt(lost)?.name, "second");
    first.unreachable.clear();
    await site.pass(15_000);
    assertServed(site, "first", 1);
  });
}

scenario(
  "a machine that loses its LAN hands over, and does not take the site back",
  async (site) => {
    const streams = [...site.first.streams.values()];
    site.first.hasLan = false;
    await site.pass(2000);
    assertServed(site, "second", 1);
    for (const { ended } of streams) {
      assertMatch(ended.message, /^the active machine of this source has changed/);
      assert(isReconnectRequest(`${ended.code}: ${ended.message}`), "the edge would log a failure");
    }
    await site.pass(30_000);
    await assertProblem(site, "warning", /first machine\) reaches none of its backends/);
  },
);

Deno.test("machines: an edge of an HA pair that loses its LAN yields to the other, and its files", async () => {
  await using site = new Site();
  for (const edge of site.edges) edge.isOfPair = true;
  site.ask(site.second, { files: 2 });
  await site.start();
  const served = () => SINKS.map((sink) => site.served[sink].configuration);
  assertEquals(served(), [1, 1]);
  site.first.hasLan = false;
  await site.pass(4000);
  assertEquals(served(), [2, 2]);
  site.first.hasLan = true;
  await site.pass(30_000);
  assertEquals(served(), [2, 2]);
});

const [from, to] = Deno.env.get("MACHINE_SEEDS")?.split("-").map(Number) ?? [1, scaled(30, 3)];
for (let seed = from; seed <= to; seed++) {
  Deno.test(`machines: the properties hold for seed ${seed}`, () => runSeed(seed));
}
