import { assert } from "@std/assert";

/** Creates a FIFO, for which Deno has no function, and returns its path. */
export function makeFifo(path: string): string {
  assert(new Deno.Command("mkfifo", { args: [path] }).outputSync().success);
  return path;
}
