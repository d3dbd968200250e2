/**
 * Ends the process after an uncaught error. Deno would first close its resources, and closing a
 * file watch can block forever, so that no supervisor would restart Pinnace.
 */
import { logsToJournal, PRIORITIES } from "../../base/log/journal.ts";
import { EXIT } from "./exit.ts";

/** Reports an error that nothing handles, and exits at once. */
export function crash(error: unknown): never {
  try {
    const priority = logsToJournal() ? PRIORITIES.error : "";
    Deno.stderr.writeSync(
      new TextEncoder().encode(`${priority}error: Uncaught ${Deno.inspect(error)}\n`),
    );
  } finally {
    Deno.exit(EXIT.failure);
  }
}

/** Calls {@link crash} for uncaught exceptions and unhandled rejections. */
export function crashOnUncaught(): void {
  addEventListener("error", ({ error, message }) => crash(error ?? message));
  addEventListener("unhandledrejection", ({ reason }) => crash(reason));
}
