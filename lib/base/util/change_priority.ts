/** Lets bulk work on this thread give way while a change of the configuration is on its way. */

/** How long each step of a change keeps the priority, in milliseconds. */
const STEP = 100;

let until = 0;

/** Call it when a step of a change starts. */
export function prioritizeChange(): void {
  until = performance.now() + STEP;
}

export function hasChangePriority(): boolean {
  return performance.now() < until;
}
