// timing: light
/** Follows docs/git.md on three machines with a real systemd. See `git/main.ts`. */
import { interopTest } from "./lib/binaries.ts";
import { runIsolated } from "./requests/isolated.ts";

interopTest(
  "git: three sites run the files of a branch, and no failure leaves a mixture",
  ["containerd"],
  () => runIsolated(new URL("./git/main.ts", import.meta.url)),
);
