/**
 * The clock for everything that measures how long something takes.
 *
 * @module
 */
import { steadyNow } from "../model/steady_time.ts";
import { type Clock, systemClock } from "../rollout/clock.ts";

/** Goes on evenly when the machine's clock is set. Its times are shown through `wallTimeOf`. */
export const steadyClock: Clock = { ...systemClock, now: steadyNow };
