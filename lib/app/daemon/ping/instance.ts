/** Reads for `ping` what an edge or a single receiver serves. */
import { describeHealth, nonePasses } from "../../admin/checks.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { systemSlices } from "../../../base/util/slices.ts";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { SOURCE_LABEL, sourceLabel } from "../../../core/convert/source_label.ts";
import { blockProblem } from "../../../sites/fleet/blocked.ts";
import { isFault } from "../../../base/model/blocks.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { Endpoint, Service } from "../../../base/model/service.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { TUNNEL_ANNOTATION } from "../../../base/model/tunnel.ts";
import { isMarkedUnhealthy } from "../../../base/model/workload_health.ts";
import { type CheckStep, failed, ok, warning } from "../../../core/plugin/diagnosis/step.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { MAX_NAMED } from "../../../core/safety/guard.ts";
import { namesAndHostsOf, referencesOfResource } from "../../../core/safety/references.ts";
import { trafficObjectOf } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import type { TrafficObject } from "../../../core/safety/resolve/needs.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { serviceOfEntry, toEndpoint } from "../../../core/view/service_of_entry.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import type { AdminServiceSources } from "../admin_sources.ts";
import type { Commands } from "../command_flags.ts";
import type { DiskState } from "../config/config_follower.ts";
import { type KnownService, knownService } from "../find_service.ts";
import { deliverySteps, isGiven, rolloutRemedy } from "./delivery.ts";
import {
  type Delivered,
  listedEndpoints,
  onEachPort,
  type Origin,
  type PingDestination,
  type PingProblem,
  type ServedEndpoint,
} from "./destination.ts";
import { drainSteps } from "./drained.ts";
import { problemsOf, siteOrigin } from "./origins.ts";
import { routeSteps } from "./routes.ts";

/** An endpoint, and its source. That of the local files is undefined. */
type Listed = readonly [endpoint: Endpoint, source: string | undefined];

const MAX_UNHEALTHY = 5;

export class InstanceDestination implements PingDestination {
  readonly name: string;
  readonly services: readonly KnownService[];
  readonly sites: readonly FleetSite[];
  readonly problems: readonly PingProblem[];
  readonly hasUnloadedEdit: boolean;
  readonly #sources: AdminServiceSources;
  readonly #commands: Commands;
  readonly #newest: Snapshot;

  private constructor(
    sources: AdminServiceSources,
    commands: Commands,
    newest: Snapshot,
    services: readonly KnownService[],
    disk: DiskState,
  ) {
    this.#sources = sources;
    this.#commands = commands;
    this.#newest = newest;
    this.name = newest.settings.instance;
    this.services = services;
    this.sites = sources.fleet?.()?.sites ?? [];
    this.hasUnloadedEdit = disk.kind === "changed" || disk.kind === "unfinished";
    this.problems = [
      ...this.hasUnloadedEdit ? [pendingEdit(this.name, commands)] : [],
      ...withOwnProblems(this.name, this.sites, sources),
    ];
  }

  static async read(
    newest: Snapshot,
    sources: AdminServiceSources,
    commands: Commands,
  ): Promise<InstanceDestination> {
    const services = await systemSlices().finish(servicesOf(newest, sources));
    return new InstanceDestination(sources, commands, newest, services, await sources.disk());
  }

  portsOf(key: string): Service["ports"] {
    return this.services.find((one) => one.key === key)!.service.ports;
  }

  async follow(key: string): Promise<Delivered> {
    const snapshots = servedSnapshots(this.#sources).filter((one) => entryIn(one, key));
    const [first = this.#newest] = snapshots;
    const service = serviceIn(first, key);
    const origins = new Map<string | undefined, Origin>();
    const originOf = (source: string | undefined): Origin => {
      if (!origins.has(source)) origins.set(source, this.#origin(source, key));
      return origins.get(source)!;
    };
    const owner = sourceOf(first.origins, SERVICE_ENTRY, key);
    originOf(owner);
    const hasRemoteClients = this.#hasRemoteClients(key, service);
    const endpoints = new Map<string, ServedEndpoint>();
    const rules = rulesIn(first, service);
    const routes: CheckStep[] = [];
    for (const snapshot of snapshots) {
      const listed = await systemSlices().finish(this.#listed(snapshot, key));
      const own = listed.map(([endpoint]) => endpoint);
      if (snapshot === first) routes.push(...routeSteps(service, own, rules));
      for (const [endpoint, source] of listed) {
        const origin = originOf(source);
        const leavesMachine = hasRemoteClients ||
          origin.members.some(({ address }) => address !== undefined && !isLoopback(address));
        for (const one of onEachPort(endpoint, service)) {
          const id = [origin.name, one.servicePort.number, one.address, one.port].join(" ");
          if (endpoints.has(id)) continue;
          const tunnel = this.#tunnelAt(one);
          endpoints.set(id, {
            ...one,
            origin,
            leavesMachine,
            tunnel,
            isIncidental: snapshot !== first,
          });
        }
      }
    }
    const given = this.#sources.consumers().filter((one) => isGiven(one, key));
    const entry = first.collections.get(SERVICE_ENTRY)!.get(key)!;
    return {
      service,
      origins: [...origins.values()],
      steps: [
        ...deliverySteps(key, service, [...endpoints.values()], this.#sources, this.#commands),
        ...this.#healthSteps(key),
        ...drainSteps(key, this.#sources),
      ],
      keptBack: this.#keptBack(key, service),
      endpoints: [...endpoints.values()],
      routeSteps: routes,
      hasRule: first.collections.get("DestinationRule")!.get(key) !== undefined,
      rules,
      wildcardRules: wildcardRulesIn(first, service),
      declared: owner === undefined ? knownService(entry, first)?.service : undefined,
      readers: {
        sinks: given.flatMap(({ sink }) => sink ?? []),
        hasIstiod: given.some(({ kind, sink }) => kind === "istio" && sink === undefined),
        areRemote: hasRemoteClients,
        hasTunnel: given.some(({ sink }) => this.#isTunnelled(service, sink)),
        hasReceiver: this.#hasReceiver(key),
      },
    };
  }

  /** Only the first wave counts, because the proxies are compared with it. */
  #keptBack(key: string, service: Service): PingProblem | undefined {
    const rollout = this.#sources.rollout();
    const served = rollout.of(rollout.waves[0]!)?.snapshot;
    if (served === undefined || served.id === this.#newest.id) return undefined;
    if (versionsIn(served, key, service) === versionsIn(this.#newest, key, service)) {
      return undefined;
    }
    return {
      kind: "alert",
      severity: "error",
      site: this.name,
      affectsAllSites: true,
      message: "the rollout keeps an older version",
      remedy: rolloutRemedy(this.#sources, this.#commands),
    };
  }

  *#listed(snapshot: Snapshot, key: string): Generator<void, Listed[]> {
    const service = serviceIn(snapshot, key);
    const owner = sourceOf(snapshot.origins, SERVICE_ENTRY, key);
    const names = this.sites.map(ownerOfSite);
    const byLabel = new Map(["", ...names].map((name) => [sourceLabel(name), name]));
    const listed = listedEndpoints(service).map((one): Listed => {
      const merged = byLabel.get(one.labels[SOURCE_LABEL] ?? "");
      return [one, (merged ?? owner) || undefined];
    });
    if (service.workloadSelector === undefined) return listed;
    for (const workload of snapshot.collections.get(WORKLOAD_ENTRY)!) {
      if (namespaceOf(workload.name) !== service.namespace) continue;
      yield;
      const { spec, labels, annotations } = decodeObject(WORKLOAD_ENTRY, workload);
      const own = toEndpoint(spec as WorkloadEntry);
      const endpoint = { ...own, labels: { ...own.labels, ...labels } };
      if (!hasLabels(endpoint, service.workloadSelector) || isMarkedUnhealthy(annotations)) {
        continue;
      }
      listed.push([endpoint, sourceOf(snapshot.origins, WORKLOAD_ENTRY, workload.name)]);
    }
    return listed;
  }

  #origin(source: string | undefined, key: string): Origin {
    if (source === undefined) {
      const step = ok("site", `the files of ${this.name} declare it`);
      const checked = this.#sources.checks()?.endpoints(key) ?? [];
      const backends = this.#sources.checks()?.backends().get(key);
      return { name: this.name, members: [], step, nonePasses: nonePasses(checked), backends };
    }
    const pull = this.#sources.sources().find(({ name, via }) => name === source && via === "pull");
    if (pull === undefined) return siteOrigin(source, this.sites);
    const step = pull.state === "connected"
      ? ok("site", `${source} has it, and is connected`)
      : failed(
        "site",
        `${source} had it, but is disconnected: ${pull.lastError ?? "no answer yet"}`,
        `run ${this.#commands.offline("check", "--source", source)}`,
      );
    return { name: source, members: [], step };
  }

  #tunnelAt({ address, port }: Pick<ServedEndpoint, "address" | "port">): ServedEndpoint["tunnel"] {
    const entrance = this.#sources.entrance?.();
    const route = entrance?.settings.address === address ? entrance.hub.routeAt(port) : undefined;
    return route && { target: route.target, status: entrance!.hub.status(route.source) };
  }

  /** Whether a cluster or another machine gets the service's own addresses. */
  #hasRemoteClients(key: string, service: Service): boolean {
    const given = this.#sources.consumers().filter((one) => isGiven(one, key));
    const sessions = new Map(this.#sources.sessions().map((one) => [one.key, one]));
    return given.some(({ key: stream, sink }) => {
      const config = this.#newest.settings.sinks.find(({ name }) => name === sink);
      if (this.#isTunnelled(service, sink)) return false;
      if (stream === undefined) return config?.kind === "kubernetes";
      const { address = "localhost" } = sessions.get(stream) ?? {};
      return !isLoopback(parseHostPort(address)?.host ?? address);
    });
  }

  /** A sink that is not connected may have got the service earlier. */
  #hasReceiver(key: string): boolean {
    return this.#newest.settings.sinks.some(({ name, kind }) => {
      const own = this.#sources.consumers().filter(({ sink, desired }) => sink === name && desired);
      return kind !== "kubernetes" && (own.length === 0 || own.some((one) => isGiven(one, key)));
    });
  }

  #isTunnelled({ annotations }: Service, sink: string | undefined): boolean {
    const config = this.#newest.settings.sinks.find(({ name }) => name === sink);
    return Boolean(config?.tunnel) && annotations[TUNNEL_ANNOTATION] !== "false";
  }

  #healthSteps(key: string): CheckStep[] {
    const checked = this.#sources.checks()?.endpoints(key) ?? [];
    const ailing = checked.filter(({ state, waiting, drained }) =>
      !drained && (state === "unhealthy" || waiting)
    );
    return ailing.slice(0, MAX_UNHEALTHY).map((one) => {
      const state = [describeHealth(one), one.lastError].filter(Boolean).join(": ");
      const detail = `the health check finds ${formatHostPort(one.address, one.port)} ${state}`;
      return warning("delivery", detail, "repair the endpoint or the check");
    });
  }
}

function pendingEdit(instance: string, { admin }: Commands): PingProblem {
  return {
    kind: "config",
    severity: "error",
    site: instance,
    message: "an edit of its files is not loaded yet",
    remedy: `run ${admin("status", "--wait")}, and ping again`,
  };
}

/** Returns the fleet's problems, after the blocks, holds and errors that this process has in full. */
export function withOwnProblems(
  instance: string,
  sites: readonly FleetSite[],
  { blocked, holds, reload }: AdminServiceSources,
): PingProblem[] {
  const names = new Map([
    ...sites.map((site) => [ownerOfSite(site), site.memberOf ?? site.name] as const),
    ...sites.map(({ source, name }) => [source, name] as const),
  ]);
  const nameOf = (source = instance): string => names.get(source) ?? source;
  const blocks = blocked().flatMap(({ source, blocks }) =>
    blocks.listed.map((block): PingProblem => ({
      ...blockProblem(block),
      site: nameOf(source),
      affectsAllSites: source === undefined,
      isPlanned: !isFault(block),
    }))
  );
  const held = holds().list().map(({ part, message, verdict: { lost } }): PingProblem => ({
    kind: "alert",
    severity: "error",
    site: nameOf(part),
    subject: "held",
    message: "a removal waits for confirmation",
    remedy: message,
    heldObjects: lost?.length && lost.length < MAX_NAMED ? lost : undefined,
  }));
  const errors = (reload()?.findings ?? []).filter(({ severity }) => severity === "error")
    .map(({ message, subject, position, hint }): PingProblem => ({
      kind: "config",
      severity: "error",
      site: instance,
      message,
      subject,
      ...position,
      remedy: hint ?? "correct the file",
    }));
  const known = new Set(blocks.map(({ site, subject }) => `${site} ${subject}`));
  const others = problemsOf(sites).filter(({ site, subject }) => !known.has(`${site} ${subject}`));
  return [...errors, ...held, ...blocks, ...others];
}

/** Returns the snapshot of each wave, with its live endpoints and the addresses of tunnels. */
function servedSnapshots({ rollout, served }: AdminServiceSources): Snapshot[] {
  const ids = rollout().waves.flatMap((wave) => rollout().of(wave)?.snapshot.id ?? []);
  return [...new Set(ids)].flatMap((id) => served(id) ?? []);
}

/** A pin or a later wave may still serve a service that the newest snapshot lacks. */
function* servicesOf(
  newest: Snapshot,
  sources: AdminServiceSources,
): Generator<void, KnownService[]> {
  const services = new Map<string, KnownService>();
  for (const snapshot of [newest, ...servedSnapshots(sources)]) {
    for (const entry of snapshot.collections.get(SERVICE_ENTRY)!) {
      const known = services.get(entry.name) ?? knownService(entry, snapshot);
      if (known !== undefined) services.set(entry.name, known);
      yield;
    }
  }
  return [...services.values()];
}

function entryIn({ collections }: Snapshot, key: string): boolean {
  return collections.get(SERVICE_ENTRY)!.get(key) !== undefined;
}

function serviceIn({ collections }: Snapshot, key: string): Service {
  const entry = collections.get(SERVICE_ENTRY)!.get(key);
  const decoded = entry && decodeEntry(entry);
  const service = decoded && serviceOfEntry(key, decoded);
  if (service === undefined) throw new Error(`${key} has just changed; try again`);
  return service;
}

/** Returns a text that changes with every edit of the service, its rules or its workloads. */
function versionsIn(snapshot: Snapshot, key: string, service: Service): string {
  const { collections, services } = snapshot;
  const { namespace, workloadSelector } = service;
  const workloads = workloadSelector === undefined ? [] : [...collections.get(WORKLOAD_ENTRY)!];
  const resources = [
    collections.get(SERVICE_ENTRY)!.get(key),
    services.get(key),
    ...RULE_KINDS.flatMap((kind) => rulesOfKind(kind, snapshot, service)),
    ...workloads.filter(({ name }) => namespaceOf(name) === namespace),
  ];
  return resources.map((one) => one?.version).sort().join();
}

function rulesIn(snapshot: Snapshot, service: Service): TrafficObject[] {
  return RULE_KINDS.flatMap((kind) =>
    rulesOfKind(kind, snapshot, service).map((rule) => trafficObjectOf(kind, rule))
  );
}

function wildcardRulesIn({ collections }: Snapshot, { hosts }: Service): TrafficObject[] {
  const kind = "DestinationRule";
  const patterns = hosts.flatMap((host) => [...coveringHosts(host.toLowerCase())]);
  return patterns.filter((pattern) => pattern.startsWith("*"))
    .flatMap((pattern) => findByHost(kind, collections.get(kind)!, pattern))
    .map((rule) => trafficObjectOf(kind, rule));
}

function rulesOfKind(kind: string, { collections }: Snapshot, { hosts }: Service): Resource[] {
  const own = hosts.map((host) => host.toLowerCase());
  const rules = collections.get(kind)!;
  const indexed = own.flatMap((host) => findByHost(kind, rules, host));
  // The index has a VirtualService only under the hosts whose subsets it names. The others
  // are found by their own hosts, and no object has an empty name.
  const wanted = namesAndHostsOf({ kind, name: "", hosts: own });
  const direct = [...rules].filter((rule) =>
    referencesOfResource(kind, rule).identities.some((one) => wanted.includes(one))
  );
  return [...new Set([...indexed, ...direct])];
}
