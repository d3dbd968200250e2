/**
 * The part of `git_test.ts` that runs inside `isolate.sh`. Each step leaves the sites with the
 * files of the branch.
 *
 * @module
 */
import { print, runScript } from "../../../scripts/script.ts";
import { HOME } from "../requests/programs.ts";
import { openClusterNetwork } from "../tunnel/network.ts";
import { Chain } from "./chain.ts";
import { FAILURE_STEPS } from "./failure_steps.ts";
import { PAGE_STEPS } from "./page_steps.ts";

await runScript(async () => {
  await Deno.mkdir(HOME);
  await openClusterNetwork();
  const chain = await Chain.open();
  for (const step of [...PAGE_STEPS, ...FAILURE_STEPS]) {
    const began = performance.now();
    await step(chain);
    print(`${step.name}: passed in ${Math.round((performance.now() - began) / 1000)} s`);
  }
});
Deno.exit(0);
