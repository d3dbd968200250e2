import { assertEquals } from "@std/assert";
import { listServices } from "../../lib/cli/fleet/services.ts";
import { refusedProblems } from "../../lib/fleet/blocked.ts";
import { buildFleet } from "../../lib/fleet/fleet.ts";

function statesWithBlocked(...names: string[]): string[] {
  const observed = refusedProblems(
    names.map((name) => ({
      kind: "ServiceEntry",
      name,
      code: "rejected",
      reason: "r",
      remedy: "r",
    })),
  );
  const [site] = buildFleet([{ source: "fra", isConnected: true, observed }], [], 0).sites;
  const served = new Map([["shop/a", { hosts: ["a"] }], ["shop/z", { hosts: ["z"] }]]);
  return listServices(site!, served).map(({ name, state }) => `${name} ${state}`);
}

Deno.test("fleet SITE: tells served, outdated and blocked services apart", () => {
  assertEquals(statesWithBlocked("shop/a", "shop/b"), [
    "shop/a outdated",
    "shop/b blocked",
    "shop/z served",
  ]);
});

Deno.test("fleet SITE: does not call a service served if its block may be among the unnamed", () => {
  const states = statesWithBlocked(..."abcdez".split("").map((name) => `shop/${name}`));
  assertEquals(states.at(-1), "shop/z unconfirmed");
});
