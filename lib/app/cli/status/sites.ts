/** Formats the lines of a receiver's status that summarize its fleet. */
import type { Status } from "../../admin/status.ts";
import { commandsWith } from "../../../base/util/shell.ts";
import type { Style } from "../output/terminal.ts";
import { type Cell, cell } from "../output/text_table.ts";

/** The states whose sites are named. */
const PROBLEM_STYLES: ReadonlyMap<string, Style> = new Map([
  ["error", "bad"],
  ["disconnected", "warn"],
]);

export function siteLines({ sites, replica, commandFlags }: Status): Cell[][] {
  const lines: Cell[][] = [];
  if (replica) lines.push(["replica: the snapshot and SOURCES cover only this replica's sources"]);
  if (sites === undefined) return lines;
  const counts = sites.states.flatMap(({ state, count, names }, at) => {
    const style = PROBLEM_STYLES.get(state);
    const named = ` (${names.join(", ")}${count > names.length ? ", …" : ""})`;
    return [at === 0 ? "" : ", ", cell(`${count} ${state}`, style ?? "plain"), style ? named : ""];
  });
  const fleet = commandsWith(commandFlags)("fleet");
  if (counts.length > 0) lines.push(["sites: ", ...counts, `; to list them, run: ${fleet}`]);
  return lines;
}
