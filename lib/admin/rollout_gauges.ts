/**
 * Metrics of the rollout and of alerts.
 *
 * @module
 */
import { ALERT_KINDS } from "../publish/publishing.ts";
import { PHASES } from "../rollout/wave.ts";
import { countBy, type MetricSources } from "./gauges.ts";
import type { Meters } from "./meters.ts";

/** Adds them. */
export function addRolloutGauges(
  meters: Meters,
  { rollout, alerts, notices }: MetricSources,
): void {
  meters.gauge(
    "pinnace_alerts",
    "Alerts that are firing, by kind.",
    () => countBy(alerts().map(({ kind }) => kind), "kind", ALERT_KINDS),
  );
  meters.gauge(
    "pinnace_wave_phase",
    "1 for what a wave is at.",
    () =>
      rollout().waves.flatMap(({ wave, phase: at }) =>
        PHASES.map((phase) => ({ value: Number(phase === at), labels: { wave: `${wave}`, phase } }))
      ),
  );
  meters.gauge(
    "pinnace_wave_parked_resources",
    "Resources that a wave keeps from later ones, since they were refused.",
    () =>
      rollout().waves.map(({ wave, parked }) => ({
        value: parked?.count ?? 0,
        labels: { wave: `${wave}` },
      })),
  );
  meters.counter(
    "pinnace_webhook_notices_total",
    "Notices that the webhook took, attempts that failed, notices given up.",
    () => Object.entries(notices()).map(([result, value]) => ({ value, labels: { result } })),
  );
}
