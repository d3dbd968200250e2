/**
 * Loads mutated configurations in a worker, so that hangs and crashes are detected. Receives the
 * bytes of a file and replies with the outcome or the violated invariant.
 *
 * @module
 */
import { type Changed, ConfigTrial } from "./config_trial.ts";

const scope = self as unknown as {
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: unknown): void;
};
const trial = new ConfigTrial();

scope.addEventListener("message", ({ data }: MessageEvent<Changed | "end">) => {
  if (data === "end") {
    trial[Symbol.dispose]();
    return scope.postMessage({ sort: "ended" });
  }
  try {
    scope.postMessage(trial.run(data));
  } catch (error) {
    scope.postMessage({ error: error instanceof Error ? error.stack : String(error) });
  }
});
