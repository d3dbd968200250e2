/** Watches what a receiver serves during the switch of a primary. */
import { describeServed } from "../primary_objects.ts";
import type { World } from "./world.ts";

export const [A, B] = ["10.0.0.1", "10.0.0.2"];
export const ROUTE = "VirtualService shop/ledger";

/** The states of a switch from A to B, in their order. */
export const SWITCH = [`${B} at 1`, `${B} at 2`];

/** Milliseconds. A retry, a stage or a wait for another site would take longer. */
export const AT_ONCE = 300;
export const REACTION_TIME = 30_000;

/** Returns the states that are served from now on, each once. */
export async function watch({ receiver, time }: World): Promise<string[]> {
  await time.sleep(AT_ONCE);
  const states: string[] = [];
  let last = describeServed(await receiver.objects());
  receiver.onWrite = (objects) => {
    const state = describeServed(objects);
    if (state !== last) states.push(state);
    last = state;
  };
  return states;
}
