/** Combines faults with edits, health changes and restarts at random, and predicts every outcome. */
import { assert } from "@std/assert";
import fc from "../../fast_check.ts";
import { A, B, C, many } from "../kubernetes/scenario.ts";
import { rivalEntry } from "./faults.ts";
import { BOTH, ONE, startMachines, TWO } from "./machines.ts";

const NAMES = ["a", "b", "c", "checked"];
/** Removing these is held. */
const BULK = many(20);

const name = fc.constantFrom(...NAMES);
const ACTION = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ name, fault: fc.constantFrom("typo", "contested", "none") }),
  },
  { weight: 3, arbitrary: fc.record({ name, address: fc.constantFrom(A, B, C) }) },
  { weight: 2, arbitrary: fc.constantFrom({ health: true }, { bulk: true }) },
  fc.record({ remove: name }),
  fc.constantFrom({ restart: "restartEdge" }, { restart: "restartDestination" }),
);

export async function runModel(route, seed, steps) {
  const { s, edge } = route;
  const machines = startMachines(s);
  const wanted = new Map(NAMES.map((one) => [one, { address: A, fault: "none" }]));
  const served = { ...BULK };
  let hasBulk = true;
  let healthChanges = 0;
  await route.setRivals(NAMES.map((one) => rivalEntry(route, `taken-${one}`)));

  const serviceOf = ([one, { address, fault }]) =>
    s.service(one, address, {
      ...(one === "checked" && machines.checked),
      ...(fault === "typo" && { namespace: route.typo }),
      ...(fault === "contested" && { name: `taken-${one}` }),
    });

  // Two faults are there from the start, so that a short run also combines them.
  const opening = [{}, { name: "checked", fault: "typo" }, { name: "a", fault: "contested" }];
  const actions = [...opening, ...await fc.sample(ACTION, { seed, numRuns: steps })];
  for (const [at, { name, remove, health, bulk, restart, ...fields }] of actions.entries()) {
    // A loss during a hold joins the hold, which the table of faults covers.
    if (remove && hasBulk) wanted.delete(remove);
    if (name && (hasBulk || !fields.fault)) {
      wanted.set(name, { address: A, fault: "none", ...wanted.get(name), ...fields });
    }
    if (bulk) hasBulk = !hasBulk;
    // More changes would count as flapping, which delays a recovery by minutes.
    if (health && healthChanges++ < 3) machines.down = machines.down ? undefined : TWO;
    await edge.write({
      services: [...Array.from(wanted, serviceOf), ...hasBulk ? s.services(BULK) : []],
    });
    if (restart) await route[restart]();

    const blocked = hasBulk ? [] : Object.keys(BULK).map((one) => `held ServiceEntry ${one}`);
    const staying = Object.keys(served).filter((one) => one in BULK || wanted.has(one));
    for (const one of NAMES) {
      const { address, fault } = wanted.get(one) ?? {};
      if (fault === undefined) delete served[one];
      else if (fault === "none" || one in served) {
        served[one] = one !== "checked" ? address : machines.down ? ONE : BOTH;
      }
      if (fault === undefined || fault === "none") continue;
      const code = fault === "typo" ? "rejected" : "conflict";
      blocked.push(`${code} ServiceEntry ${fault === "typo" ? "typo/" : "taken-"}${one}`);
      if (one in served) blocked.push(`${code} ServiceEntry ${one}`);
    }
    const missing = new Set();
    const observe = (content) =>
      staying.forEach((one) => at > 0 && !(one in content) && missing.add(one));
    const history = `seed ${seed}: ${JSON.stringify(actions.slice(0, at + 1))}`;
    await route.settles(served, blocked, observe).catch((cause) => {
      throw new Error(`${cause.message}\n${history}`, { cause });
    });
    assert(missing.size === 0, `${[...missing]} disappeared for a while; ${history}`);
  }
}
