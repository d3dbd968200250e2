/** fast-check with a fixed seed, so that a commit passes or fails the same way on every run. */
import * as fc from "fast-check";
import { SEED } from "./seed.ts";

fc.configureGlobal({ seed: SEED });

export { fc as default };
