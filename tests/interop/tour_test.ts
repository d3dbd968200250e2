// timing: none
/** Runs the first part of docs/getting-started.md, as written, against a real istiod. */
import { interopTest } from "./lib/binaries.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";

const STEPS = new URL("lib/tour_steps.ts", import.meta.url);

interopTest(
  "tour: every command prints what the page shows",
  ["istiod"],
  () => runInOwnNetwork(STEPS, {}),
);
