/** Two machines whose health checks pass or fail on demand. */
import { freePort } from "../lib/ports.ts";

export const ONE = "127.0.0.2";
export const TWO = "127.0.0.3";
export const BOTH = `${ONE},${TWO}`;

export function startMachines(s) {
  const port = freePort();
  const machines = {
    down: undefined,
    /** The keys of a service that runs on both. */
    checked: {
      endpoints: [ONE, TWO],
      healthCheck: { http: "/", port, interval: "500ms", unhealthyAfter: 3, healthyAfter: 1 },
    },
  };
  for (const hostname of [ONE, TWO]) {
    const respond = () => new Response(null, { status: machines.down === hostname ? 500 : 200 });
    s.stack.use(Deno.serve({ hostname, port, onListen: () => {} }, respond));
  }
  return machines;
}
