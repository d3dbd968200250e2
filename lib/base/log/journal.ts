/**
 * Priorities for systemd's journal, which takes them from a prefix of each line.
 * https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html#%24JOURNAL_STREAM
 */
import { fstatSync } from "node:fs";
import type { LogLevel } from "../model/settings.ts";

export const PRIORITIES: Readonly<Record<LogLevel, string>> = {
  debug: "<7>",
  info: "<6>",
  warn: "<4>",
  error: "<3>",
};

/** Whether standard error is the journal. A process with other output may inherit the variable. */
export function logsToJournal(): boolean {
  const stream = Deno.env.get("JOURNAL_STREAM");
  if (!stream) return false;
  const { dev, ino } = fstatSync(2);
  return stream === `${dev}:${ino}`;
}
