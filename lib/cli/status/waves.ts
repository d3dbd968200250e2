/**
 * The waves of a rollout as rows of a table.
 *
 * @module
 */
import type { Status } from "../../admin/status.ts";
import { some } from "../../rollout/rollout_status.ts";
import { duration } from "../output/terminal.ts";
import { type Cell, cell, type Column } from "../output/text_table.ts";

/** The columns of {@link waveRows}. */
export const WAVE_COLUMNS: readonly Column[] = [
  { title: "WAVE" },
  { title: "SNAPSHOT" },
  { title: "STREAMS" },
  { title: "PHASE" },
  { title: "DETAIL", least: 12 },
];

/** A row a wave; none where there is one wave with nothing to say. */
export function waveRows({ waves }: Status["rollout"]): Cell[][] {
  if (waves.length === 1 && waves[0]!.phase === "settled") return [];
  return waves.map(({ wave, snapshot, streams, phase, waitingFor, holdLeftMs, parked }) => [
    String(wave),
    snapshot,
    String(streams),
    phase === "stopped" ? cell(phase, "bad") : phase === "manual" ? cell(phase, "warn") : phase,
    [
      ...(holdLeftMs === undefined ? [] : [`${duration(holdLeftMs)} left`]),
      ...(waitingFor.length === 0 ? [] : [`waits for ${some(waitingFor)}`]),
      ...(parked === undefined ? [] : [`parked: ${some(parked.resources, parked.count)}`]),
    ].join("; "),
  ]);
}
