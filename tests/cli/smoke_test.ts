import { smoke } from "./smoke.ts";
import { sourceLaunch } from "../daemon/running.ts";
import { fullTest } from "../scale.ts";

fullTest("smoke: passes from source with the permissions of the pinnace task", async () => {
  await smoke(await sourceLaunch());
});
