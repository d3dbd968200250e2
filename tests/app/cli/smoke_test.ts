import { smoke } from "./smoke.ts";
import { fullTest } from "../../scale.ts";
import { sourceLaunch } from "../../program.ts";

fullTest("smoke: passes from source with the permissions of the pinnace task", async () => {
  await smoke(sourceLaunch());
});
