/**
 * HAProxy in front of Patroni's members, for comparison.
 *
 * @module
 */
import { Process } from "../lib/process.ts";
import type { Machine } from "../recipes/machine.ts";
import { API_PORT, MEMBERS } from "./patroni.ts";

/** The port and the timing of each listener. */
const LISTENERS = {
  /** The timing of the `haproxy.cfg` that comes with Patroni. */
  usual: { port: 5000, timeout: "5s", thresholds: "inter 3s fall 3 rise 2" },
  /** The timing of a check with `primary: true`. */
  quick: { port: 5001, timeout: "1s", thresholds: "inter 1s fall 1 rise 1" },
} as const;

export type HaproxyTiming = keyof typeof LISTENERS;

const DEFAULTS = `
global
  maxconn 100
defaults
  mode tcp
  retries 2
  timeout connect 4s
  timeout client 30m
  timeout server 30m
`;

/** Returns the start of a connection string. */
export function throughHaproxy(timing: HaproxyTiming): string {
  return `host=127.0.0.1 port=${LISTENERS[timing].port}`;
}

/** Starts HAProxy, and waits until every listener has taken out the standbys. */
export async function startHaproxy(machine: Machine): Promise<Process> {
  const listeners = Object.entries(LISTENERS).map(([name, { port, timeout, thresholds }]) => `
listen ${name}
  bind 127.0.0.1:${port}
  timeout check ${timeout}
  option httpchk GET /primary
  http-check expect status 200
  default-server ${thresholds} on-marked-down shutdown-sessions
${MEMBERS.map((ip) => `  server ${ip} ${ip}:5432 check port ${API_PORT}\n`).join("")}`);
  const file = await machine.folder.write("haproxy.cfg", DEFAULTS + listeners.join(""));
  const haproxy = Process.start({ name: "haproxy", command: "haproxy", args: ["-db", "-f", file] });
  const standbys = listeners.length * (MEMBERS.length - 1);
  const down = () => haproxy.text.filter((line) => line.includes(" is DOWN")).length;
  await haproxy.expect("the standbys are down", () => down() >= standbys);
  return haproxy;
}
