/** Collects the state of all parts for the admin service, the alerts and the reports to a receiver. */
import type { Alert } from "../../base/model/alerts.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import { isIneffectiveEdit } from "../../base/model/ineffective_edit.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import { primaryRouteFindings } from "../../core/plugin/primary_route_findings.ts";
import { unencryptedFindings } from "../../core/plugin/unencrypted.ts";
import type { Holds } from "../../core/publish/holds.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import type { SnapshotCache } from "../../core/snapshot/cache.ts";
import { servicesOf } from "../../core/snapshot/services.ts";
import { withReceiverPin } from "../../sites/fleet/reported_files.ts";
import { alteredAt, blocksOf } from "../admin/blocked.ts";
import { drainIgnoredForHealth } from "../admin/ignored_drain.ts";
import type { AdminServiceSources } from "./admin_sources.ts";
import type { Alerting } from "./alerting.ts";
import type { ClientCertificates } from "./client_certificates.ts";
import type { ConfigFollower } from "./config/config_follower.ts";
import type { ConfigState } from "./config/config_state.ts";
import type { Delivery, DeliveryOptions } from "./delivery.ts";
import type { ConfigProblems } from "./fleet/config_problems.ts";
import type { EdgeState } from "./fleet/edge_report.ts";
import type { FileProgress } from "./fleet/file_report.ts";
import type { SettingsFollower } from "./config/settings_follower.ts";
import type { LoadedFiles } from "./fleet/loaded_files.ts";
import { hasIdleMachines } from "./idle_machines.ts";
import type { Intake, IntakeOptions } from "./intake.ts";
import { type DaemonState, portOptions, type SharedParts } from "./shared_parts.ts";
import { sinkAlerts } from "./sink_manager.ts";

export interface ReportedParts {
  readonly options: IntakeOptions & DeliveryOptions & { readonly config: string };
  readonly state: Readonly<DaemonState>;
  readonly cache: SnapshotCache;
  readonly clientCertificates: ClientCertificates;
  readonly configProblems: ConfigProblems;
  readonly shared: SharedParts;
  readonly delivery: Delivery;
  readonly intake: Intake;
  readonly holds: Holds;
  readonly alerting: Alerting;
  readonly configState: ConfigState;
  readonly files: ConfigFollower;
  readonly loadedFiles: LoadedFiles;
  readonly settingsFollower: Pick<SettingsFollower, "needsRestart">;
}

export function alertsOf(parts: ReportedParts): Alert[] {
  const { shared, delivery, intake, holds, configState } = parts;
  return [
    ...intake.publisher.status().alerts,
    ...holds.alerts(),
    ...delivery.rollouts.alerts(),
    ...delivery.istiods.alerts(),
    ...delivery.live.alerts().filter((alert) => !isAboutIdleMachines(alert, parts)),
    ...configState.alerts(),
    ...intake.sources.enrolmentAlerts(),
    ...sinkAlerts(delivery.sinks.status(), monotonicClock.now(), shared.commands.offline),
    ...intake.sources.alerts(() => intake.merge.overlaps()),
  ];
}

function isAboutIdleMachines({ kind, subject }: Alert, parts: ReportedParts): boolean {
  const served = parts.delivery.rollouts.rollout.of(1)?.snapshot;
  if (kind !== "failingOpen" || subject === undefined || served === undefined) return false;
  return hasIdleMachines(
    subject,
    servicesOf(entriesOf(served)).shareOf(subject),
    blocksOf(parts.delivery.consumers()).map(({ blocks }) => blocks),
    () => parts.delivery.sinks.findings(),
  );
}

export function edgeStateOf(parts: ReportedParts): EdgeState {
  const { configProblems, files, intake, delivery, clientCertificates } = parts;
  return {
    configProblems,
    findings: files.state?.findings,
    ineffective: [...files.state?.findings ?? [], ...backendFindingsOf(parts)]
      .filter(isIneffectiveEdit),
    summaries: parts.loadedFiles.summaries,
    loopbackAt: (sink) => intake.rules.loopbackAt(sink),
    checks: delivery.live.results,
    primaryKnowledge: (has) => delivery.live.primaryKnowledge(has),
    deadBackendsAt: (sink) => {
      const { tunnels = [] } = delivery.sinks.status().find(({ name }) => name === sink) ?? {};
      return tunnels.flatMap(({ deadBackends = [] }) => deadBackends);
    },
    records: intake.publisher.newest?.services,
    outages: intake.sources.outages(),
    alerts: alertsOf(parts),
    holds: holdsBeforeSinks(parts),
    certificates: clientCertificates.list(),
    now: Date.now(),
  };
}

/** Returns IDs. The hold of one sink does not concern the receiver of another. */
function holdsBeforeSinks({ intake }: ReportedParts): string[] {
  return [...intake.publisher.holds(), ...intake.sources.holds()].map(({ id }) => id);
}

export function fileProgressOf(parts: ReportedParts): FileProgress {
  const { loadedFiles, settingsFollower, delivery, cache } = parts;
  const newEndpoints = () => delivery.live.results?.waiting() ?? [];
  return {
    loaded: loadedFiles.state,
    needsRestart: settingsFollower.needsRestart,
    isHeld: holdsBeforeSinks(parts).length > 0,
    isPinned: delivery.rollouts.rollout.isPinned,
    isWithheld: delivery.sessions.withholding.active,
    newest: cache.current?.snapshot,
    ofWave: (wave) => delivery.rollouts.rollout.of(wave)?.snapshot,
    awaitsFirstCheck: () =>
      newEndpoints().some(({ state, failures }) => state === "unknown" && failures === 0),
    now: monotonicClock.now(),
  };
}

function fleetOf(parts: ReportedParts): Fleet | undefined {
  const { state, intake: { sources, rules }, delivery } = parts;
  const receive = state.settings?.receive;
  const fleet = receive && sources.fleet(receive, rules.loopbackBySource(), {
    origins: parts.intake.publisher.newest?.origins,
    withoutIstiod: delivery.istiods.alertedSources(),
    sinks: delivery.sinks,
  });
  if (fleet === undefined) return undefined;
  const pinsSites = sources.backend.publishesSources && delivery.rollouts.rollout.isPinned;
  return pinsSites ? withReceiverPin(fleet) : fleet;
}

/** The admin service is created first, so most parts must be looked up at each call. */
export function adminSourcesOf(parts: ReportedParts): AdminServiceSources {
  const { options, state, cache } = parts;
  const sources = () => parts.intake.sources;
  return {
    config: options.config,
    listenerOptions: () => ({
      ...portOptions(parts.shared, "admin"),
      connections: () => state.bounds.adminConnections,
    }),
    cache,
    store: options.store,
    snapshot: () => {
      const published = parts.intake.publisher.newest;
      return published && sources().backend.listed(published);
    },
    publisher: () => parts.intake.publisher,
    holds: () => parts.holds,
    blocked: () => [
      ...blocksOf(parts.delivery.consumers()),
      ...parts.delivery.stages.blocks().map((blocks) => ({ destination: "istiod", blocks })),
      ...sources().blocks(),
    ],
    isStageInterrupted: () => parts.delivery.stages.isInterrupted,
    istiods: () => parts.delivery.istiods,
    backend: () => sources().backend,
    rollout: () => parts.delivery.rollouts.rollout,
    checks: () => parts.delivery.live.results,
    served: (id) =>
      sources().backend.publishesSources ? parts.delivery.overlay.find(id) : undefined,
    withheld: () => parts.delivery.sessions.withholding.reasons,
    refusedPeers: () => parts.delivery.sessions.refused(),
    alerts: () => alertsOf(parts),
    notices: () => parts.alerting.webhook.counts,
    reload: () => parts.files.state,
    needsRestart: () => parts.settingsFollower.needsRestart,
    disk: async () => state.isStarted ? await parts.files.compare() : { kind: "starting" },
    sessions: () => parts.delivery.sessions.list(),
    sinks: () => parts.delivery.sinks.status(),
    consumers: () => parts.delivery.consumers(),
    ports: () => ({ listen: parts.delivery.discovery.ports, receive: sources().listener.ports }),
    clientCertificates: () => parts.clientCertificates.list(),
    sources: () => sources().statuses(parts.holds.list()),
    fleet: () => fleetOf(parts),
    tunnels: () => sources().tunnels(),
    entrance: () => sources().tunnelling?.entrance,
    forget: (name) => sources().sources.forget(name),
    preview: async (asked) => {
      const { previewAtSingleReceiver } = await import("./single_preview.ts");
      // The listed snapshot has tunnel ports, in which the merge would not find who owns a name.
      const published = parts.intake.publisher.newest!;
      const { receiverState } = sources();
      return await previewAtSingleReceiver(receiverState, parts.shared.log, asked, published);
    },
    events: () => parts.shared.telemetry.events,
    findings: () => findingsOf(parts),
    connections: () => parts.delivery.discovery.connections,
    pushLoop: () => parts.shared.sender.state,
    warn: (message) => parts.shared.log.logger("admin").warn(message),
  };
}

/** Returns the findings that come from registries, pulled servers and health checks. */
function backendFindingsOf({ cache, intake, delivery }: ReportedParts): Finding[] {
  const newest = cache.current?.snapshot;
  const served = newest && delivery.overlay.find(newest.id);
  const drains = (delivery.live.results?.ailing() ?? []).flatMap(({ name }) =>
    drainIgnoredForHealth(newest?.services.get(name), served?.services.get(name)) ?? []
  );
  return [...intake.sources.findings(), ...drains];
}

function findingsOf(parts: ReportedParts): Finding[] {
  const { options, intake, delivery, shared } = parts;
  const consumers = delivery.consumers();
  return [
    ...intake.merge.findings(),
    ...backendFindingsOf(parts),
    ...intake.ranges.findings(),
    ...intake.rules.findings(),
    ...delivery.sinks.findings(),
    ...alteredAt(consumers),
    ...unencryptedFindings(consumers),
    ...primaryRouteFindings(consumers, shared.settings().sinks),
    ...options.sources.findings(),
    ...options.rollouts.findings(),
    ...options.health.findings(),
    ...options.fleet.findings(),
    ...options.views.findings(),
    ...options.stages.findings(),
    ...options.istiods.findings(),
    ...options.retained.findings(),
    ...options.editions.findings(),
    ...options.tunnelPorts.findings(),
    ...intake.sources.tunnelling?.findings() ?? [],
    ...delivery.discovery.findings(),
  ];
}
