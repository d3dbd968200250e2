import { smoke } from "./smoke.ts";
import { sourceLaunch } from "../daemon/running.ts";
import { fullTest } from "../scale.ts";

fullTest("smoke: the source, with the permissions of its task", async () => {
  await smoke(await sourceLaunch());
});
