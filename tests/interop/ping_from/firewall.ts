/**
 * A firewall that shuts out the sidecar's connections, but not those of `ping` or of the waypoint.
 *
 * @module
 */
import { run } from "../lib/run_command.ts";
import type { Backend } from "./backend.ts";

/** The source address of the sidecar's own connections. */
export const SIDECAR_ADDRESS = "127.0.1.9";

export async function shutOutSidecar({ address }: Backend): Promise<void> {
  const packets = `ip saddr ${SIDECAR_ADDRESS} ip daddr ${address} meta l4proto tcp`;
  const commands = [
    "add table ip firewall",
    "add chain ip firewall out { type filter hook output priority 0; }",
    `add rule ip firewall out ${packets} reject with tcp reset`,
  ];
  await run("nft", commands.join("; "));
}
