/** Combines observers, so that each of them receives the same events. */

/** An observer's method. The number of parameters is fixed, so that forwarding does not allocate. */
type Handler = (a: never, b: never, c: never, d: never) => void;

/**
 * Returns an observer that forwards each of `events` to `all`, in order. It skips the observers that
 * have no method for the event.
 */
export function fanOut<Observer extends { [Event in keyof Observer]: Handler | undefined }>(
  events: Readonly<Record<keyof Observer, true>>,
  all: readonly Partial<Observer>[],
): Observer {
  const forward = (event: keyof Observer): Handler => (a, b, c, d) => {
    for (const observer of all) observer[event]?.(a, b, c, d);
  };
  const names = Object.keys(events) as (keyof Observer)[];
  return Object.fromEntries(names.map((event) => [event, forward(event)])) as Observer;
}
