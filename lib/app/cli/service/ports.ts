/** Finds out whether another program has a port that the service needs. */
import type { HostPort } from "../../../core/config/settings/address.ts";
import { SetupError } from "../certs/setup_error.ts";
import { runTool } from "./system.ts";
import { unitProperty } from "./unit.ts";

/**
 * Captures the port, in hexadecimal, and the user of a listening socket.
 * https://docs.kernel.org/networking/proc_net_tcp.html
 */
const LISTENING = /^ *\d+: \w+:(\w{4}) \S+ 0A \S+ \S+ \S+ +(\d+) /gm;

/** A running service is not disturbed, and may have any of the ports itself. */
export async function requireFreePorts(listeners: readonly HostPort[]): Promise<void> {
  const own = await portsOfService();
  for (const listener of listeners) {
    if (own.has(listener.port) || !await isListening(listener)) continue;
    const hint = "stop it, or change that port in the configuration";
    throw new SetupError(`another program listens on port ${listener.port}`, hint);
  }
}

export async function isListening({ host, port }: HostPort): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(1000);
    (await Deno.connect({ hostname: host || "127.0.0.1", port, signal })).close();
    return true;
  } catch {
    return false;
  }
}

/** Returns the ports of the service's user, because a launcher's child may have the sockets. */
async function portsOfService(): Promise<Set<number>> {
  const pid = await unitProperty("MainPID");
  if (pid === "0") return new Set();
  const uid = await runTool("id", "-u", await unitProperty("User") || "root");
  // Deno does not read /proc, and a machine without IPv6 lacks the second file.
  const sockets = await runTool("sh", "-c", "cat /proc/net/tcp*");
  const own = sockets.matchAll(LISTENING).filter(([, , owner]) => owner === uid);
  return new Set(own.map(([, port]) => parseInt(port!, 16)));
}
