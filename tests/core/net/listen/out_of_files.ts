/**
 * A child process for the file descriptor tests in port_watch_test.ts. It listens on a port and
 * prints events to standard output.
 *
 * @module
 */
import { freeDescriptors } from "../../../../lib/base/util/free_descriptors.ts";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { listen } from "../../../../lib/core/net/listen/listener.ts";

// Registered early, as the daemon does: the runtime opens descriptors for signals on first use, and
// panics if none are left.
Deno.addSignalListener("SIGTERM", () => Deno.exit(0));

const print = (line: string) => Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
const listener = await listen(
  { host: "127.0.0.1", port: 0 },
  { inject: (filter) => filter.destroy() },
  {
    now: () => performance.now(),
    prefaceDeadline: 600_000,
    ...(Deno.args[0] === "uncapped"
      ? { limiter: new ConnectionLimiter(Infinity, { capacity: () => Infinity }) }
      : {}),
    watchEvery: 600_000,
    hooks: {
      dead: () => print("dead"),
      revived: () => print("revived"),
      refused: (reason) => print(`refused ${reason}`),
    },
  },
);
print(`port ${listener.address.port}`);
setInterval(() => freeDescriptors(1) === 0 && print("exhausted"), 20);
