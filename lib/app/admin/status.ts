/** Builds the response of `/api/v1/status`. */
import { type Finding, flattenFinding, isProblem } from "../../base/model/finding.ts";
import type { ClientKind } from "../../base/model/settings.ts";
import { timestampOf } from "../../base/util/monotonic_time.ts";
import type { SubscriptionStatus } from "../../core/protocol/stream.ts";
import type { HeldCandidate, PublisherStatus } from "../../core/publish/types.ts";
import type { RolloutStatus } from "../../core/rollout/rollout_status.ts";
import type { RefusedPeer } from "../../core/server/session/refused_peers.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { ChangeEvent } from "./event_schema.ts";
import type { Status } from "./status_schema.ts";
import { truncate } from "../../base/util/text.ts";
import type { Alert } from "../../base/model/alerts.ts";
import { type BlockedAt, listBlocked } from "./blocked.ts";
import type { SinkTunnelStatus } from "../../base/model/tunnel.ts";
import type { Lag } from "../../core/plugin/sink_member.ts";
import {
  describeFailoverFault,
  describeVerdict,
  type FailoverFault,
  type StandbyVerdict,
} from "../../base/model/standby.ts";

export type { Status } from "./status_schema.ts";

/** Longer strings from peers are truncated. In UTF-16 code units. */
const MAX_PEER_STRING = 256;

/** Longer error messages of sources and sinks are truncated. In UTF-16 code units. */
const MAX_ERROR_LENGTH = 2000;

/** Number of recent events included in the status. */
const RECENT_EVENTS = 5;
const MAX_BLOCKED = 100;

/** The stream fields that the status reads. */
interface StatusPeer {
  readonly key: number;
  readonly protocol: Status["peers"][number]["protocol"];
  readonly address: string;
  readonly peer: { readonly id: string; readonly userAgent?: string } | undefined;
  readonly sink: string | undefined;
  /** The identity in the peer's certificate. */
  readonly identity?: string | undefined;
  /** The `listen` address that the peer connected to, as configured. */
  readonly listener?: string | undefined;
  readonly kind: ClientKind;
  /** The 1-based index of the matching rule in `peers`. */
  readonly rule?: number | undefined;
  readonly wave: number;
  readonly openedAt: number;
  readonly bytesSent: number;
  readonly oldestUnacked: number | undefined;
  subscriptions(): readonly SubscriptionStatus[];
}

/** The sink fields that the status reads. */
interface StatusSink {
  readonly name: string;
  readonly address: string;
  readonly unresolved?: string;
  readonly behind?: Lag;
  readonly tunnels?: readonly SinkTunnelStatus[];
  readonly links: readonly {
    readonly address: string;
    readonly state:
      | { readonly kind: "dialling" | "up"; readonly since: number }
      | { readonly kind: "waiting"; readonly retryAt: number };
    readonly attempts: number;
    readonly lastError?: string;
    readonly standbyFor?: string;
    readonly isStandby?: true;
    readonly verdict?: StandbyVerdict | undefined;
    readonly failoverFault?: FailoverFault | undefined;
  }[];
}

/** An element of a list in the response, without the fields `Except`. */
type ItemOf<List extends "sources" | "listen" | "certificates", Except extends string = never> =
  Readonly<Omit<Status[List][number], Except>>;

/** A source as in the response, but with times in milliseconds since the epoch. */
export interface StatusSource
  extends ItemOf<"sources", "since" | "lastPushAt" | "refused" | "streams"> {
  /** When the source entered its state, if known. */
  readonly since?: number | undefined;
  readonly lastPushAt?: number | undefined;
  readonly refused?: { readonly at: number; readonly message: string } | undefined;
  readonly streams: readonly {
    readonly address: string;
    readonly openedAt: number;
    readonly pushes: number;
    readonly nacks: number;
  }[];
}

/** A listener. Its address is the bound one, or the configured one if it is not open yet. */
export type StatusListener = ItemOf<"listen">;

/** A certificate that Pinnace presents. */
export interface StatusCertificate extends ItemOf<"certificates", "notAfter" | "warnAt"> {
  /** In milliseconds since the epoch. */
  readonly notAfter?: number | undefined;
  readonly warnAt?: number | undefined;
}

/** The last load of the configuration. */
interface StatusReload {
  readonly at: number;
  readonly ok: boolean;
  readonly durationMs: number;
  /** The findings that the load produced, a subset of {@link StatusSources.findings}. Default: all. */
  readonly findings?: readonly Finding[];
}

/** The inputs of {@link buildStatus}. Times are in milliseconds since the epoch. */
export interface StatusSources {
  readonly instance: string;
  readonly version: string;
  readonly startedAt: number;
  readonly config?: string;
  readonly commandFlags?: string;
  readonly now: number;
  readonly listen: readonly StatusListener[];
  readonly snapshot: Snapshot | undefined;
  readonly publisher: PublisherStatus;
  readonly held?: HeldCandidate | undefined;
  readonly blocked?: readonly BlockedAt[];
  readonly rollout: RolloutStatus;
  /** The reasons that discovery responses and pushes are withheld. */
  readonly withheld?: Readonly<Status["withheld"]>;
  readonly health?: Status["health"];
  /** The firing alerts. */
  readonly alerts: readonly Alert[];
  readonly reload: StatusReload | undefined;
  readonly needsRestart?: readonly string[];
  readonly findings: readonly Finding[];
  readonly peers: readonly StatusPeer[];
  readonly refusedPeers?: readonly RefusedPeer[];
  readonly sinks: readonly StatusSink[];
  readonly sources: readonly StatusSource[];
  readonly certificates: readonly StatusCertificate[];
  /** Newest first. Only the first few are included. */
  readonly events: readonly ChangeEvent[];
}

export function buildStatus(sources: StatusSources): Status {
  const { instance, version, startedAt, now, listen, publisher, events } = sources;
  const { store } = publisher;
  return {
    instance,
    version,
    startedAt: timestampOf(startedAt),
    ...omitUndefined({ config: sources.config, commandFlags: sources.commandFlags }),
    listen: listen.map(({ problem, ...port }) => ({ ...port, ...omitUndefined({ problem }) })),
    ...describePublished(sources),
    ...describeHeld(sources),
    ...(sources.blocked?.length ? { blocked: listBlocked(sources.blocked, MAX_BLOCKED) } : {}),
    ...(sources.withheld?.length ? { withheld: [...sources.withheld] } : {}),
    rollout: describeRollout(sources.rollout),
    ...omitUndefined({ health: sources.health }),
    alerts: sources.alerts.map(withIsoSince),
    ...describeReload(sources),
    ...(sources.needsRestart?.length ? { needsRestart: sources.needsRestart } : {}),
    findings: describeFindings(sources),
    peers: sources.peers.map((one) => describePeer(one, now)),
    ...(sources.refusedPeers?.length
      ? { refusedPeers: sources.refusedPeers.map(describeRefused) }
      : {}),
    sinks: sources.sinks.map(describeSink),
    sources: sources.sources.map(describeSource),
    certificates: sources.certificates.map(describeCertificate),
    events: events.slice(0, RECENT_EVENTS),
    store: { place: store.place, durable: store.durable },
  };
}

function describePublished(
  { snapshot, publisher: { published } }: StatusSources,
): Pick<Status, "snapshot"> {
  if (snapshot === undefined || published === undefined) return {};
  const counts = [...snapshot.collections].map(([kind, { size }]) => [kind, size] as const);
  return {
    snapshot: {
      id: snapshot.id,
      publishedAt: timestampOf(published.publishedAt),
      saved: published.saved,
      services: snapshot.services.size,
      resources: Object.fromEntries(counts),
    },
  };
}

function describeHeld({ held }: StatusSources): Pick<Status, "held"> {
  if (held === undefined) return {};
  const { id, since, verdict: { removed: removes, of }, message } = held;
  return { held: { id, since: timestampOf(since), removes, of, message } };
}

function describeRollout({ pin, waves }: RolloutStatus): Status["rollout"] {
  return {
    ...(pin && { pin: withIsoSince(pin) }),
    waves: waves.map(({ parked, ...wave }) => ({
      ...wave,
      ...(parked && { parked: withIsoSince(parked) }),
    })),
  };
}

function withIsoSince<T extends { readonly since: number }>(
  one: T,
): Omit<T, "since"> & { since: string } {
  return { ...one, since: timestampOf(one.since) };
}

function describeReload({ reload, findings }: StatusSources): Pick<Status, "reload"> {
  if (reload === undefined) return {};
  const { at, ok, durationMs } = reload;
  const errors = findings.filter(({ severity }) => severity === "error").length;
  const warnings = findings.filter(isProblem).length - errors;
  return { reload: { at: timestampOf(at), ok, durationMs, errors, warnings } };
}

function describeFindings({ reload, findings }: StatusSources): Status["findings"] {
  const loaded = new Set(reload && (reload.findings ?? findings));
  return findings.filter(isProblem).map((finding) => ({
    ...flattenFinding(finding),
    ...(!loaded.has(finding) && { runtime: true }),
  }));
}

function describeRefused(
  { address, node, reason, at }: RefusedPeer,
): NonNullable<Status["refusedPeers"]>[number] {
  return { address, ...omitUndefined({ node }), reason, at: timestampOf(at) };
}

function describePeer(one: StatusPeer, now: number): Status["peers"][number] {
  const { key, protocol, address, peer, sink, openedAt, bytesSent, oldestUnacked } = one;
  const { identity, listener, kind, rule, wave } = one;
  return {
    key,
    protocol,
    address,
    ...omitUndefined({ identity: mapDefined(identity, truncatePeerString), listener }),
    ...(peer && { node: truncatePeerString(peer.id) }),
    ...omitUndefined({ userAgent: mapDefined(peer?.userAgent, truncatePeerString), sink, rule }),
    kind,
    wave,
    openedAt: timestampOf(openedAt),
    bytesSent,
    ...omitUndefined({ oldestUnackedMs: mapDefined(oldestUnacked, (at) => now - at) }),
    subscriptions: one.subscriptions().map((each) => ({
      ...each,
      type: truncatePeerString(each.type),
    })),
  };
}

function describeSink(
  { name, address, unresolved, behind, links, tunnels }: StatusSink,
): Status["sinks"][number] {
  return {
    name,
    address,
    ...omitUndefined({ unresolved }),
    ...(behind &&
      {
        behind: {
          ...behind,
          since: timestampOf(behind.since),
          reason: truncateError(behind.reason),
        },
      }),
    links: links.map(describeLink),
    ...(tunnels && { tunnels: [...tunnels] }),
  };
}

function describeLink(link: StatusSink["links"][number]): Status["sinks"][number]["links"][number] {
  const { address, state, attempts, lastError, standbyFor, isStandby, failoverFault } = link;
  return {
    address,
    state: state.kind,
    ...(state.kind === "waiting"
      ? { retryAt: timestampOf(state.retryAt) }
      : { since: timestampOf(state.since) }),
    attempts,
    ...omitUndefined({ lastError, standbyFor, isStandby }),
    ...(isStandby && { verdict: describeVerdict(link.verdict) }),
    ...(failoverFault && { failoverFault: describeFailoverFault(failoverFault) }),
  };
}

function describeSource(one: StatusSource): Status["sources"][number] {
  const { name, via, state, since, resources, refused, held, streams, lastPushAt } = one;
  const { address, instance, lastError } = one;
  return {
    name: truncatePeerString(name),
    via,
    ...omitUndefined({ address, instance: mapDefined(instance, truncatePeerString) }),
    ...omitUndefined({
      site: one.site,
      activeMember: mapDefined(one.activeMember, truncatePeerString),
    }),
    state,
    resources: { ...resources },
    ...omitUndefined({
      since: mapDefined(since, timestampOf),
      lastPushAt: mapDefined(lastPushAt, timestampOf),
      refused: mapDefined(
        refused,
        ({ at, message }) => ({ at: timestampOf(at), message: truncateError(message) }),
      ),
      held: mapDefined(held, ({ id, message }) => ({ id, message })),
      findings: mapDefined(
        one.findings,
        ({ count, first }) => ({ count, first: truncateError(first) }),
      ),
      lastError: mapDefined(lastError, truncateError),
    }),
    streams: streams.map(({ address, openedAt, pushes, nacks }) => ({
      address,
      openedAt: timestampOf(openedAt),
      pushes,
      nacks,
    })),
  };
}

export function describeCertificate(
  { use, subject, notAfter, warnAt, unsaved, problem }: StatusCertificate,
): Status["certificates"][number] {
  return {
    use,
    ...omitUndefined({
      subject: mapDefined(subject, truncatePeerString),
      warnAt: mapDefined(warnAt, (at) => new Date(at).toISOString()),
      notAfter: mapDefined(notAfter, (at) => new Date(at).toISOString()),
      unsaved,
      problem,
    }),
  };
}

/** Returns a copy of `fields` without the undefined values. */
function omitUndefined<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const defined = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(defined) as { [K in keyof T]?: Exclude<T[K], undefined> };
}

function mapDefined<T, R>(value: T | undefined, use: (value: T) => R): R | undefined {
  return value === undefined ? undefined : use(value);
}

/** Truncates a peer-supplied string, which can otherwise be as large as a gRPC message. */
function truncatePeerString(text: string): string {
  return truncate(text, MAX_PEER_STRING);
}

function truncateError(text: string): string {
  return truncate(text, MAX_ERROR_LENGTH);
}
