/** Gauges, which are read from the current state on each scrape. */
import { type Finding, isProblem } from "../../base/model/finding.ts";
import { wallTimeOf } from "../../base/util/monotonic_time.ts";
import type { HeldCandidate, PublisherStatus } from "../../core/publish/types.ts";
import type { RolloutStatus } from "../../core/rollout/rollout_status.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { addCheckMetrics, type CheckResults } from "./checks.ts";
import type { Meters, MetricReading } from "./meters.ts";
import type { StatusCertificate, StatusSource } from "./status.ts";
import { PROTOCOL_NAMES, truncateLabel } from "./counters.ts";
import { PHASES } from "../../core/rollout/wave.ts";
import { type Alert, ALERT_KINDS } from "../../base/model/alerts.ts";
import { addBlockMetrics, type BlockedAt } from "./blocked.ts";
import { addFleetMetrics, siteReadings } from "./fleet_metrics.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import type { TunnelStatus } from "../../base/model/tunnel.ts";
import {
  addBackendMetrics,
  addTunnelMetrics,
  type MeteredBackends,
  type MeteredTunnels,
} from "./tunnel_metrics.ts";

/** The stream fields that metrics read. */
interface MeteredStream {
  readonly protocol: string;
  /** When the oldest unacknowledged push was written, in milliseconds since the epoch. */
  readonly oldestUnacked: number | undefined;
}

/** The sink fields that metrics read. */
interface MeteredSink extends MeteredBackends {
  /** The DNS error, while the sink's name does not resolve. */
  readonly unresolved?: string;
  readonly behind?: { readonly since: number };
  readonly tunnels?: readonly TunnelStatus[];
  readonly links: readonly { readonly state: { readonly kind: string } }[];
}

/** The source fields that metrics read. */
export type MeteredSource = Pick<
  StatusSource,
  "name" | "state" | "resources" | "held" | "findings"
>;

/** The result of the last configuration load. Times are in milliseconds. */
interface MeteredReload {
  readonly at: number;
  readonly ok: boolean;
  readonly durationMs: number;
  readonly findings: readonly Finding[];
}

/** Accessors for the state that is read on each scrape. */
export interface MetricSources {
  readonly version: string;
  /** In milliseconds since the epoch. */
  readonly startedAt: number;
  readonly now: () => number;
  readonly snapshot: () => Snapshot | undefined;
  readonly publisher: () => PublisherStatus;
  readonly held?: () => HeldCandidate | undefined;
  readonly blocked?: () => readonly BlockedAt[];
  readonly rollout: () => RolloutStatus;
  readonly checks?: () => CheckResults | undefined;
  /** Returns the findings for names and hosts that more than one source claims. */
  readonly conflicts: () => readonly Finding[];
  /** Returns whether responses and pushes are withheld. */
  readonly withholding: () => boolean;
  /** Returns the firing alerts. */
  readonly alerts: () => readonly Alert[];
  /** Returns the number of webhook notifications by result. */
  readonly notices: () => Readonly<Record<string, number>>;
  readonly reload: () => MeteredReload | undefined;
  readonly streams: () => readonly MeteredStream[];
  readonly sinks: () => readonly MeteredSink[];
  readonly connections: () => number;
  readonly sources: () => readonly MeteredSource[];
  /** Returns the tunnels that this receiver holds or has held, by source. */
  readonly tunnels?: (() => ReadonlyMap<string, TunnelStatus>) | undefined;
  readonly fleet?: () => Fleet | undefined;
  readonly isReplica?: () => boolean;
  readonly certificates: () => readonly Pick<StatusCertificate, "use" | "subject" | "notAfter">[];
  /** Returns the event loop delay in seconds. */
  readonly loopDelay: () => number;
}

/** States of a sink connection. A state with no connections reports 0. */
const LINK_STATES = ["dialling", "up", "waiting"];

/** States of a source. A state with no sources reports 0. */
const SOURCE_STATES = ["connected", "stale", "waiting"];

/** Registers the process, peer, source, snapshot, configuration, rollout and health metrics. */
export function addGauges(meters: Meters, sources: MetricSources): void {
  addProcess(meters, sources);
  addPeers(meters, sources);
  addSources(meters, sources);
  addFleetMetrics(meters, () => sources.fleet?.(), () => sources.isReplica?.() ?? false);
  addSnapshot(meters, sources);
  addConfig(meters, sources);
  addRollout(meters, sources);
  addBlockMetrics(meters, () => sources.blocked?.() ?? []);
  addCheckMetrics(meters, () => sources.checks?.());
  addTunnelMetrics(meters, () => tunnelsOf(sources));
  addBackendMetrics(meters, sources.sinks);
}

function tunnelsOf(sources: MetricSources): MeteredTunnels[] {
  return [
    ...sources.sinks().map(({ name, tunnels = [] }) => ({ labels: { sink: name }, tunnels })),
    ...Array.from(sources.tunnels?.() ?? [], ([source, tunnel]) => ({
      labels: { source: truncateLabel(source) },
      tunnels: [tunnel],
    })),
  ];
}

function addProcess(meters: Meters, { version, startedAt, loopDelay }: MetricSources): void {
  const build = { version, runtime: `deno ${Deno.version.deno}` };
  meters.gauge(
    "pinnace_build_info",
    "Always 1, labelled with the Pinnace and runtime versions.",
    () => [
      { value: 1, labels: build },
    ],
  );
  meters.gauge(
    "process_start_time_seconds",
    "Start time of the process, in seconds since the epoch.",
    () => singleReading(seconds(startedAt)),
  );
  meters.gauge(
    "process_resident_memory_bytes",
    "Resident memory size in bytes.",
    () => singleReading(Deno.memoryUsage().rss),
  );
  meters.gauge(
    "pinnace_event_loop_delay_seconds",
    "Maximum event loop delay in the last minute.",
    () => singleReading(loopDelay()),
  );
}

function addPeers(meters: Meters, { streams, sinks, connections, now }: MetricSources): void {
  meters.gauge("pinnace_connections", "Open inbound connections from peers.", () => [
    { value: connections() },
  ]);
  meters.gauge(
    "pinnace_streams",
    "Open streams, by protocol.",
    () => countBy(streams().map(({ protocol }) => protocol), "protocol", PROTOCOL_NAMES),
  );
  meters.gauge(
    "pinnace_unacked_age_seconds",
    "Age of the oldest push still waiting for an ACK or NACK, or 0 if there is none.",
    () => {
      let oldest = Infinity;
      for (const { oldestUnacked } of streams()) oldest = Math.min(oldest, oldestUnacked ?? oldest);
      return [{ value: oldest === Infinity ? 0 : Math.max(0, now() - oldest) / 1000 }];
    },
  );
  meters.gauge(
    "pinnace_sink_links",
    "Outbound sink connections, by sink and state.",
    () =>
      sinks().flatMap(({ name, links }) => {
        const states = links.map(({ state }) => state.kind);
        return countBy(states, "state", LINK_STATES)
          .map(({ value, labels }) => ({ value, labels: { sink: name, ...labels } }));
      }),
  );
  meters.gauge(
    "pinnace_sink_behind_seconds",
    "How long a sink has been out of date, or 0 if it is up to date.",
    () =>
      sinks().map(({ name, behind }) => ({
        value: behind === undefined ? 0 : Math.max(0, now() - behind.since) / 1000,
        labels: { sink: name },
      })),
  );
  meters.gauge(
    "pinnace_sink_unresolved",
    "Whether DNS resolution of the sink's name is failing.",
    () =>
      sinks().map(({ name, unresolved }) => ({
        value: Number(unresolved !== undefined),
        labels: { sink: name },
      })),
  );
}

function addSources(
  meters: Meters,
  { sources, certificates, fleet, isReplica }: MetricSources,
): void {
  const perSource = (value: (one: MeteredSource) => number) => () =>
    sources().map((one) => ({ value: value(one), labels: { source: truncateLabel(one.name) } }));
  meters.gauge(
    "pinnace_sources",
    "Number of sources, by state.",
    () => countBy(sources().map(({ state }) => state), "state", SOURCE_STATES),
  );
  meters.gauge(
    "pinnace_source_connected",
    "Whether a source is connected.",
    () => {
      const shared = isReplica?.() ? fleet?.() : undefined;
      return shared === undefined || shared.incomplete !== undefined
        ? perSource(({ state }) => Number(state === "connected"))()
        : siteReadings(shared, ({ isConnected }) => Number(isConnected));
    },
  );
  meters.gauge(
    "pinnace_source_resources",
    "Number of resources provided by a source.",
    perSource(({ resources }) => Object.values(resources).reduce((sum, count) => sum + count, 0)),
  );
  meters.gauge(
    "pinnace_source_held",
    "Whether an update from the source is held for confirmation.",
    perSource(({ held }) => Number(held !== undefined)),
  );
  meters.gauge(
    "pinnace_source_findings",
    "Errors and warnings that are listed for a source, such as skipped services of a registry.",
    perSource(({ findings }) => findings?.count ?? 0),
  );
  meters.gauge(
    "pinnace_certificate_not_after_seconds",
    "Expiry time of a certificate that Pinnace presents, in seconds since the epoch.",
    () =>
      certificates().flatMap(({ use, subject = "", notAfter }) =>
        notAfter === undefined ? [] : [{ value: notAfter / 1000, labels: { use, subject } }]
      ),
  );
}

function addSnapshot(
  meters: Meters,
  { snapshot, publisher, held, withholding }: MetricSources,
): void {
  meters.gauge(
    "pinnace_withholding",
    "Whether responses and pushes are withheld, as during warm-up.",
    () => singleReading(Number(withholding())),
  );
  const byKind = (measure: "size" | "byteLength") => () =>
    [...snapshot()?.collections ?? []].map(([kind, collection]) => ({
      value: collection[measure],
      labels: { kind },
    }));
  meters.gauge("pinnace_resources", "Published resources, by kind.", byKind("size"));
  meters.gauge(
    "pinnace_largest_response_bytes",
    "Size of a full response, by kind.",
    byKind("byteLength"),
  );
  meters.gauge(
    "pinnace_services",
    "Published services.",
    () => singleReading(snapshot()?.services.size),
  );
  meters.gauge(
    "pinnace_snapshot_published_time_seconds",
    "When the current snapshot was published, in seconds since the epoch.",
    () => singleReading(epochSeconds(publisher().published?.publishedAt)),
  );
  meters.gauge(
    "pinnace_snapshot_saved",
    "Whether the current snapshot is saved in the store.",
    () => singleReading(flag(publisher().published?.saved)),
  );
  meters.gauge(
    "pinnace_store_writable",
    "Whether snapshots can be saved durably.",
    () => singleReading(flag(publisher().store.writable)),
  );
  meters.gauge(
    "pinnace_snapshot_held",
    "Whether a snapshot is held for confirmation.",
    () => singleReading(flag(held?.() !== undefined)),
  );
}

function addConfig(meters: Meters, { reload, conflicts }: MetricSources): void {
  meters.gauge(
    "pinnace_config_reload_success",
    "Whether the last configuration load had no errors.",
    () => singleReading(flag(reload()?.ok)),
  );
  meters.gauge(
    "pinnace_config_reload_time_seconds",
    "When the configuration was last loaded, in seconds since the epoch.",
    () => singleReading(epochSeconds(reload()?.at)),
  );
  meters.gauge(
    "pinnace_config_reload_duration_seconds",
    "Duration of the last configuration load.",
    () => singleReading(seconds(reload()?.durationMs)),
  );
  meters.gauge(
    "pinnace_findings",
    "Findings from the last configuration load and from source conflicts, by severity.",
    () => {
      const findings = reload()?.findings;
      if (findings === undefined) return [];
      const problems = [...findings, ...conflicts()].filter(isProblem);
      return countBy(problems.map(({ severity }) => severity), "severity", [
        "error",
        "warning",
      ]);
    },
  );
}

function addRollout(meters: Meters, { rollout, alerts, notices }: MetricSources): void {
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

function singleReading(value: number | undefined): MetricReading[] {
  return value === undefined ? [] : [{ value }];
}

/** Converts a monotonic timestamp to wall-clock seconds since the epoch. */
function epochSeconds(monotonicMs: number | undefined): number | undefined {
  return monotonicMs === undefined ? undefined : wallTimeOf(monotonicMs) / 1000;
}

function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}

function flag(value: boolean | undefined): number | undefined {
  return value === undefined ? undefined : Number(value);
}

/** Counts the occurrences of each value. Values in `known` that do not occur report 0. */
function countBy(
  values: readonly string[],
  label: string,
  known: readonly string[],
): MetricReading[] {
  const counts = new Map(known.map((value) => [value, 0]));
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].map(([key, value]) => ({ value, labels: { [label]: key } }));
}
