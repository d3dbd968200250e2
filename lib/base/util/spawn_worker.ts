/** Starts workers safely. Deno panics if a new worker finds no free file descriptor. */
import { freeDescriptors } from "./free_descriptors.ts";
import { WorkerError } from "./worker_client.ts";

/** A worker keeps six descriptors. The rest are for its modules, and for other threads meanwhile. */
const NEEDED = 24;

/**
 * Call it on the main thread, so that no connection is accepted between the check and the start.
 * @throws {WorkerError} if too few descriptors are free.
 */
export function spawnWorker(url: string, name: string): Worker {
  if (freeDescriptors(NEEDED) < NEEDED) {
    throw new WorkerError("out of file descriptors; raise the open file limit");
  }
  return new Worker(url, { type: "module", name });
}
