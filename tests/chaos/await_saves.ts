/**
 * Preloaded into Pinnace by the `crash` part. Pinnace publishes without waiting once a save has
 * taken `SAVE_TIMEOUT`, and a kill may then lose that snapshot. This extends the timer, so that a
 * busy machine cannot cause a loss.
 *
 * @module
 */
import { DEADLINE } from "../interop/lib/wait.ts";

const SAVE_TIMEOUT = Number(Deno.env.get("SAVE_TIMEOUT"));

const real = setTimeout;

Object.assign(globalThis, {
  setTimeout: (callback: () => void, ms?: number, ...args: []) =>
    real(callback, ms === SAVE_TIMEOUT ? DEADLINE : ms, ...args),
});
