/** `pinnace cluster list`: shows the owners that have objects or a Lease in a cluster. */
import { KINDS } from "../../../base/model/kind.ts";
import { instanceOf } from "../../../kubernetes/replica/lease_rules.ts";
import { duration } from "../../../base/util/display.ts";
import { safeJson } from "../output/terminal.ts";
import { type Cell, cell, tableLines } from "../output/text_table.ts";
import { runClusterCommand, warn } from "./connection.ts";
import type { ClusterCommandFlags } from "./flags.ts";
import { type Owner, takeInventory } from "./inventory.ts";

const COLUMNS = ["OWNER", "OBJECTS", "REPLICA", "RENEWED"].map((title) => ({ title }));

/** Prints the owners and returns the exit code. Names are not shortened to fit the terminal. */
export function list(flags: ClusterCommandFlags): Promise<number> {
  return runClusterCommand(flags, async (connection, screens) => {
    const { owners, warnings } = await takeInventory(connection);
    const { access: { server }, serverTime } = connection.resources.client;
    const { out } = screens;
    const lines = flags.format === "json"
      ? [safeJson({ server, owners: owners.map(describeOwner), warnings }, 2)]
      : ownerLines(owners, serverTime, out.colours);
    await out.write(`${lines.join("\n")}\n`);
    await warn(screens, warnings);
  });
}

function describeOwner(owner: Owner) {
  const leases = owner.leases.map(({ namespace, name, holder, renewedAt }) => (
    { name: `${namespace}/${name}`, holder, renewedAt }
  ));
  return { name: owner.name, objects: Object.fromEntries(countsOf(owner)), leases };
}

function ownerLines(owners: readonly Owner[], now: number, colours: boolean): string[] {
  if (owners.length === 0) return ["no owners"];
  const rows = owners.map((owner) => [
    owner.name,
    countsOf(owner).map((count) => count.join(" ")).join(", ") || "none",
    ...leaseCells(owner, now),
  ]);
  return tableLines(COLUMNS, rows, { colours });
}

function leaseCells({ leases }: Owner, now: number): Cell[] {
  const lease = leases.find(({ holder }) => holder !== undefined) ?? leases[0];
  if (lease === undefined) return ["", ""];
  const { holder, renewedAt } = lease;
  return [
    holder === undefined ? cell("disconnected", "warn") : cell(instanceOf(holder), "good"),
    renewedAt === undefined ? "" : `${duration(now - Date.parse(renewedAt))} ago`,
  ];
}

function countsOf({ objects }: Owner): (readonly [string, number])[] {
  const byKind = Map.groupBy(objects, ({ kind }) => kind);
  return KINDS.filter(({ kind }) => byKind.has(kind))
    .map(({ kind }) => [kind, byKind.get(kind)!.length]);
}
