/** Starts the service, and finds out whether it runs. systemd only knows that it was executed. */
import { setTimeout as sleep } from "node:timers/promises";
import type { HostPort } from "../../../core/config/settings/address.ts";
import { SetupError } from "../certs/setup_error.ts";
import { isListening } from "./ports.ts";
import { RETRY_HINT, runTool } from "./system.ts";
import { UNIT, unitProperty } from "./unit.ts";

/** In milliseconds. */
const POLL_INTERVAL = 250;
const START_TIMEOUT = 120_000;

/** For how many polls the service must stay up, once it listens or if it has no port. */
const POLLS_WITH_PORT = 4;
const POLLS_WITHOUT_PORT = 20;

/** Returns the present moment as `journalctl --since` takes it. */
export function journalTime(): string {
  return `@${(Date.now() / 1000).toFixed(3)}`;
}

/** Throws a {@link SetupError} with the service's last messages if it does not stay up. */
export async function startService([listener]: readonly HostPort[]): Promise<void> {
  const since = journalTime();
  await runTool("systemctl", "start", UNIT);
  const pid = await unitProperty("MainPID");
  const deadline = performance.now() + START_TIMEOUT;
  let remaining = listener === undefined ? POLLS_WITHOUT_PORT : POLLS_WITH_PORT;
  let isUp = listener === undefined;
  while (pid !== "0" && pid === await unitProperty("MainPID") && performance.now() < deadline) {
    isUp ||= await isListening(listener!);
    if (isUp && remaining-- === 0) return;
    await sleep(POLL_INTERVAL);
  }
  const log = await runTool("journalctl", "-u", UNIT, "--since", since, "-o", "cat");
  const lines = log.split("\n").slice(-8).map((line) => `journal: ${line}`);
  throw new SetupError("the service does not start", [...lines, RETRY_HINT]);
}
