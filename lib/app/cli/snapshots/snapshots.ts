/**
 * `pinnace snapshots`: inspects the snapshots of a running instance and controls their rollout.
 * Each exported function implements one subcommand and returns its exit code.
 */
import { formatCauses } from "../../../base/model/cause.ts";
import { summarizeNames } from "../../../core/rollout/rollout_status.ts";
import { changedGroups } from "../../admin/change_text.ts";
import type { ListedSnapshot, SnapshotChange } from "../../admin/sources.ts";
import type { Status } from "../../admin/status.ts";
import { type AdminOptions, requestAdmin } from "../admin/client.ts";
import { postAction, runAdminCommand } from "../admin/command.ts";
import { compare } from "../diff/diff.ts";
import { runningSide } from "../diff/side.ts";
import type { ProbeFormat } from "../probe/flags.ts";
import { formatObject } from "../render/render.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { print, safeJson, standardScreens } from "../output/terminal.ts";
import { plural } from "../../../base/util/text.ts";

export interface SnapshotFlags extends AdminOptions {
  readonly format?: string;
  readonly wave?: string;
  readonly verbose?: boolean;
  readonly force?: boolean;
}

/** A change that the guard holds until it is confirmed. */
interface Held {
  readonly id: string;
  readonly message: string;
}

/** The response of `/api/v1/snapshots`. */
interface Listing extends Pick<Status, "rollout"> {
  readonly snapshots: readonly ListedSnapshot[];
  readonly held?: Held;
  readonly heldSources: readonly (Held & { readonly source: string })[];
}

/** Prints the stored snapshots, newest first, then any other served or held snapshots. */
export function list(flags: SnapshotFlags): Promise<number> {
  return runAdminCommand(flags, async (located) => {
    const listing = await requestAdmin(located, "/api/v1/snapshots?changes=true") as Listing;
    const lines = flags.format === "json"
      ? [safeJson(listing, 2)]
      : linesOf(listing).map(escapeControls);
    for (const line of lines) await print(`${line}\n`, Deno.stdout);
  });
}

/** Prints the resources of a snapshot. */
export function show(flags: SnapshotFlags, [id]: string[]): Promise<number> {
  return runAdminCommand(flags, async (located) => {
    const format = (flags.format ?? "text") as ProbeFormat;
    for (const one of (await runningSide(located, id)).objects) {
      await print(formatObject({ ...one, file: one.source ?? "own" }, format), Deno.stdout);
    }
  });
}

/** Compares two snapshots. Returns the same exit codes as `pinnace diff`. */
export function diff(flags: SnapshotFlags, [old, newer]: string[]): Promise<number> {
  return compare(
    (side) => runningSide(flags, side === "old" ? old : newer),
    { format: flags.format === "json" ? "json" : "text", verbose: flags.verbose },
    standardScreens(),
  );
}

/** Pins all peers to a snapshot. */
export function pin(flags: SnapshotFlags, [id]: string[]): Promise<number> {
  return postAction(flags, `snapshots/${encodeURIComponent(id!)}/pin`);
}

/** Removes the pin, so that the published snapshot is rolled out again. */
export function unpin(flags: SnapshotFlags): Promise<number> {
  return postAction(flags, "rollout/unpin");
}

/** Publishes a snapshot that the guard holds. */
export function confirm(flags: SnapshotFlags, [id]: string[]): Promise<number> {
  const done = `confirmed ${id}; it will be published`;
  return postAction(flags, `snapshots/${encodeURIComponent(id!)}/confirm`, done);
}

/** Promotes a wave's change to the next wave. */
export function promote(flags: SnapshotFlags, [id]: string[]): Promise<number> {
  const { wave, force = false } = flags;
  const query = new URLSearchParams({
    force: `${force}`,
    ...(wave && { wave }),
    ...(id && { id }),
  });
  return postAction(flags, `rollout/promote?${query}`);
}

function linesOf({ snapshots, rollout: { pin, waves }, held, heldSources }: Listing): string[] {
  const published = snapshots.find((one) => one.published)?.id;
  const marksOf = (id: string) => {
    if (pin !== undefined) return pin.snapshot === id ? "  pinned" : "";
    if (waves.length === 1 && id === published) return "";
    const at = waves.filter(({ snapshot }) => snapshot === id);
    return at.map(({ wave, phase }) => `  wave ${wave} (${phase})`).join("");
  };
  const others = new Set(waves.map(({ snapshot }) => snapshot))
    .difference(new Set(snapshots.map(({ id }) => id)));
  return [
    ...snapshots.map(({ id, savedAt, resources, published, change }) =>
      `${id}  ${savedAt}  ${plural(resources, "resource")}${published ? "  published" : ""}` +
      marksOf(id) + (change === undefined ? "" : `  ${describeChange(change)}`)
    ),
    ...others.values().map((id) => `${id}  not in the history${marksOf(id)}`),
    ...(held === undefined ? [] : [`${held.id}  needs confirmation: ${held.message}`]),
    ...heldSources.map(({ id, source, message }) =>
      `${id}  needs confirmation (${source}): ${message}`
    ),
  ];
}

function describeChange(change: SnapshotChange): string {
  const { causes } = change;
  const groups = changedGroups(change)
    .map(({ verb, names, count }) => `${verb} ${summarizeNames(names, count)}`);
  const what = groups.join("; ") || "changed no resources";
  return causes.length === 0 ? what : `${what} (by ${formatCauses(causes)})`;
}
