/**
 * A preload that kills its own process before or after a change of a file's name. Each such moment
 * under a path that contains `KILL_PATH` is a step, and `KILL_STEP` selects one.
 *
 * @module
 */
import process from "node:process";

let stepsLeft = Number(Deno.env.get("KILL_STEP"));

function step(path: string | URL): void {
  if (!String(path).includes(Deno.env.get("KILL_PATH")!)) return;
  if (stepsLeft-- === 0) process.kill(process.pid, "SIGKILL");
}

for (const name of ["rename", "link"] as const) {
  const original = Deno[name];
  Deno[name] = async (from: string | URL, to: string | URL) => {
    step(to);
    await original(String(from), String(to));
    step(to);
  };
}
