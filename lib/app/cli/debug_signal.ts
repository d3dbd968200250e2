/**
 * Makes SIGUSR1 harmless, which log rotation often sends. It would end a compiled binary. `deno run`
 * opens a debugger for it, through which any local user could read the process's keys:
 * https://docs.deno.com/runtime/fundamentals/debugging/
 */
import process from "node:process";

/** Milliseconds. The runtime's own listener may run before or after ours. */
const CLOSE_DELAYS = [0, 10, 100, 1000];

const listeners = new Set<() => void>();

/** A program cannot block a signal for itself, so this closes the debugger each time. */
export function ignoreDebugSignal(): void {
  if (Deno.build.os === "windows") return;
  Deno.addSignalListener("SIGUSR1", () => {
    closeDebugger();
    for (const delay of CLOSE_DELAYS) Deno.unrefTimer(setTimeout(closeDebugger, delay));
    for (const listener of listeners) listener();
  });
}

/** Calls `listener` for each signal that {@link ignoreDebugSignal} has handled. */
export function onDebugSignal(listener: () => void): Disposable {
  listeners.add(listener);
  return { [Symbol.dispose]: () => listeners.delete(listener) };
}

function closeDebugger(): void {
  process.getBuiltinModule("node:inspector").close();
}
