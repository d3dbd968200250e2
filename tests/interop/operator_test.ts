// timing: light
/**
 * Random operator actions on edge → receiver → istiod. `SEED` and `OPERATOR_PASSES` select
 * other and longer runs; a pass takes every action once, in random order.
 */
import { assertEquals } from "@std/assert";
import { cpSync } from "node:fs";
import { SlowLink } from "../core/net/http2/slow_link.ts";
import { interopTest } from "./lib/binaries.ts";
import { edge as edgeConfig, receiving } from "./lib/edges.ts";
import { Istiod } from "./lib/istiod.ts";
import { Operator } from "./lib/operator.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { pause, until } from "./lib/wait.ts";
import { Chance } from "./validation/chance.ts";
import { SEED } from "../seed.ts";
import { scaled } from "../scale.ts";

const PASSES = Number(Deno.env.get("OPERATOR_PASSES") ?? scaled(3, 1));

/** Mistakes pile up for this many actions before they are corrected. */
const REPAIR_EVERY = 8;

/** The guard is off, so that it cannot hide a loss. */
const UNGUARDED = { push: { guard: 1 } };

/** Takes a backup of the store now, and returns the actions on the process and its store. */
async function storeActions(role: string, pinnace: Pinnace, chance: Chance) {
  const [store, backup] = [`${pinnace.folder}/store`, `${pinnace.folder}/backup`];
  const restart = async (meanwhile = () => {}) => {
    await (chance.once(2) ? pinnace.kill() : pinnace.stop());
    meanwhile();
    await pinnace.run();
  };
  const lose = () => Deno.removeSync(store, { recursive: true });
  await restart(() => cpSync(store, backup, { recursive: true }));
  return {
    [`restart the ${role}`]: () => restart(),
    [`lose the ${role}'s store`]: () => restart(lose),
    [`restore the ${role}'s store`]: () =>
      restart(() => {
        lose();
        cpSync(backup, store, { recursive: true });
      }),
  };
}

interopTest(
  `operator: istiod never loses a service that was not removed (SEED=${SEED})`,
  ["istiod"],
  async () => {
    const chance = new Chance(SEED);
    const { config, dialled } = receiving("127.0.0.1", { warmup: "unlimited" }, UNGUARDED);
    await using receiver = await Pinnace.start(config);
    using link = await SlowLink.start(Number(dialled.split(":")[1]));
    const settings = edgeConfig("edge", `127.0.0.1:${link.port}`, [], UNGUARDED);
    await using edge = await Pinnace.prepare(settings);
    const operator = new Operator(edge, settings, chance);
    await operator.repair();
    await edge.run();
    await using istiod = await Istiod.start(receiver.address);

    const history: string[] = [];
    const [seen, lost] = [new Set<string>(), new Set<string>()];
    let held = new Map<string, string | undefined>();
    let watching = true;
    const watcher = (async () => {
      for (; watching; await pause(20)) {
        held = new Map(
          (await istiod.allObjects()).filter(({ kind }) => kind === "ServiceEntry").map((
            { metadata, spec },
          ) => [
            metadata.name,
            (spec.endpoints as { address: string }[] | undefined)?.[0]?.address,
          ]),
        );
        for (const name of operator.intended.keys()) {
          if (held.get(name) !== undefined) seen.add(name);
          else if (seen.has(name)) lost.add(name);
        }
      }
    })();
    const step = async (name: string, action: () => unknown) => {
      history.push(name);
      await action();
      await pause(600);
      assertEquals([...lost], [], `after: ${history.join(", ")}`);
    };
    const converge = async () => {
      await operator.repair();
      await until(`istiod matches the files after: ${history.join(", ")}`, () => {
        assertEquals([...held].sort(), [...operator.intended].sort());
        return true;
      }, { deadline: 120_000 });
    };

    try {
      await step("start", converge);
      const actions = Object.entries({
        ...operator.actions,
        ...await storeActions("edge", edge, chance),
        ...await storeActions("receiver", receiver, chance),
        "cut the link": () => link.cut(),
      });
      for (let pass = 0; pass < PASSES; pass++) {
        for (const left = [...actions]; left.length > 0;) {
          await step(...left.splice(chance.below(left.length), 1)[0]!);
          if (left.length % REPAIR_EVERY > 0) continue;
          // Lets reconnects complete while the mistakes are still there.
          await step("wait", () => pause(3000));
          await step("add a service", operator.actions["add a service"]!);
          await step("repair", converge);
        }
      }
    } finally {
      watching = false;
      await watcher;
    }
  },
);
