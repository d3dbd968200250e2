/** Signal handling for commands that run until interrupted. */

/** Returns a signal that aborts on SIGINT or SIGTERM. Disposal restores the default handlers. */
export function interruptSignal(): Disposable & { readonly signal: AbortSignal } {
  const stop = new AbortController();
  const end = () => stop.abort();
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, end);
  return {
    signal: stop.signal,
    [Symbol.dispose]() {
      for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.removeSignalListener(signal, end);
    },
  };
}
