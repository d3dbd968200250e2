/** Metrics for rollouts and alerts. */
import { ALERT_KINDS } from "../publish/types.ts";
import { PHASES } from "../rollout/wave.ts";
import { countBy, type MetricSources } from "./gauges.ts";
import type { Meters } from "./meters.ts";

/** Registers the alert, wave and webhook metrics. */
export function addRolloutGauges(
  meters: Meters,
  { rollout, alerts, notices }: MetricSources,
): void {
  meters.gauge(
    "pinnace_alerts",
    "Firing alerts, by kind.",
    () => countBy(alerts().map(({ kind }) => kind), "kind", ALERT_KINDS),
  );
  meters.gauge(
    "pinnace_wave_phase",
    "1 for the current phase of a wave, 0 for the other phases.",
    () =>
      rollout().waves.flatMap(({ wave, phase: at }) =>
        PHASES.map((phase) => ({ value: Number(phase === at), labels: { wave: `${wave}`, phase } }))
      ),
  );
  meters.gauge(
    "pinnace_wave_parked_resources",
    "Resources that a wave has parked because a peer rejected them.",
    () =>
      rollout().waves.map(({ wave, parked }) => ({
        value: parked?.count ?? 0,
        labels: { wave: `${wave}` },
      })),
  );
  meters.counter(
    "pinnace_webhook_notices_total",
    "Webhook notifications delivered or dropped, and failed attempts, by result.",
    () => Object.entries(notices()).map(([result, value]) => ({ value, labels: { result } })),
  );
}
