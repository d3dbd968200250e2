/** The tables of shared hosts, for `pinnace fleet` and `pinnace status`. */
import {
  describeHosts,
  describeOwner,
  describeRole,
  describeWithdrawn,
} from "../../admin/shared_host_text.ts";
import type { HostEntry, HostList, HostPart, HostSummary } from "../../../base/model/fleet.ts";
import { type Cell, cell, type Column } from "../output/text_table.ts";

const ENTRY_COLUMNS: readonly Column[] = [
  { title: "ENTRY", minWidth: 12 },
  { title: "HOSTS", minWidth: 15 },
  { title: "OWNER", minWidth: 10 },
];

export const SUMMARY_COLUMNS: readonly Column[] = [
  ...ENTRY_COLUMNS,
  { title: "SERVING" },
  { title: "WITHDRAWN", minWidth: 15 },
];

export const PART_COLUMNS: readonly Column[] = [...ENTRY_COLUMNS, { title: "THIS SITE" }];

export function summaryRows(list: HostList<HostSummary> | undefined): Cell[][] {
  return rowsOf(
    list,
    SUMMARY_COLUMNS,
    (one) => [String(one.serving), cell(describeWithdrawn(one), "warn")],
  );
}

export function partRows(list: HostList<HostPart> | undefined): Cell[][] {
  return rowsOf(
    list,
    PART_COLUMNS,
    (one) => [cell(describeRole(one), one.state === "serving" ? "good" : "warn")],
  );
}

function rowsOf<T extends HostEntry>(
  list: HostList<T> | undefined,
  columns: readonly Column[],
  lastCells: (one: T) => Cell[],
): Cell[][] {
  if (list === undefined) return [];
  const rows = list.entries
    .map((one) => [one.entry, describeHosts(one), describeOwner(one), ...lastCells(one)]);
  const more = list.count - rows.length;
  if (more > 0) rows.push(columns.map((_, at) => at === 0 ? `and ${more} more` : ""));
  return rows;
}
