/** The daemon's state and actions, as the admin service sees them. */
import type { CheckResults } from "../admin/checks.ts";
import type { EventLog } from "../admin/events.ts";
import type { PushLoop } from "../admin/health.ts";
import type { AdminSources } from "../admin/sources.ts";
import type { StatusCertificate, StatusSource } from "../admin/status.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { ListenerStatus } from "../../core/net/listen/listeners.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import type { SinkStatus } from "../../core/plugin/sink.ts";
import type { Rollout } from "../../core/rollout/rollout.ts";
import type { SessionInfo } from "../../core/server/session/session.ts";
import type { RefusedPeer } from "../../core/server/session/refused_peers.ts";
import type { WithholdingReason } from "../../core/server/session/withholding.ts";
import type { SnapshotCache } from "../../core/snapshot/cache.ts";
import type { SnapshotStore } from "../../core/store/store.ts";
import type { AdminListenerOptions } from "./admin_listener.ts";
import type { DiskState } from "./config/config_follower.ts";
import type { ReloadState } from "./config/reloader.ts";
import type { IstiodWatch } from "./istiod_watch.ts";
import type { ReceiverTunnels } from "./receiver_tunnels.ts";
import type { Alert } from "../../base/model/alerts.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { Publisher } from "../../core/publish/publisher.ts";
import { Holds } from "../../core/publish/holds.ts";
import type { BlockedAt } from "../admin/blocked.ts";
import type { TunnelStatus } from "../../base/model/tunnel.ts";

/** Accessors for the state that the admin endpoints report. */
export interface AdminServiceSources {
  /** Absolute path of the config file or folder. */
  readonly config: string;
  readonly listenerOptions: () => AdminListenerOptions;
  readonly cache: SnapshotCache;
  readonly store: SnapshotStore;
  /** The published snapshot. On a replica, it has the objects that were delivered to the cluster. */
  readonly snapshot: () => Snapshot | undefined;
  readonly publisher: () => Pick<Publisher, "status" | "flushed">;
  readonly holds: () => Holds;
  readonly blocked: () => readonly BlockedAt[];
  /** Whether a stage waits for an istiod that has disconnected. */
  readonly isStageInterrupted: () => boolean;
  readonly istiods: () => Pick<IstiodWatch, "isMissing" | "outages" | "forget">;
  readonly rollout: () => Rollout;
  readonly checks: () => CheckResults | undefined;
  readonly served: NonNullable<AdminSources["served"]>;
  /** The reasons that discovery responses and pushes are withheld. */
  readonly withheld: () => readonly WithholdingReason[];
  readonly refusedPeers?: () => readonly RefusedPeer[];
  readonly backend: () => Pick<
    ReceiverBackend,
    "name" | "publishesSources" | "whyNotReady" | "withAllSites" | "writersOf"
  >;
  /** All firing alerts. */
  readonly alerts: () => readonly Alert[];
  /** Counts of webhook notifications by outcome. */
  readonly notices: () => Readonly<Record<string, number>>;
  readonly reload: () => ReloadState | undefined;
  /** The keys whose edit only a restart applies. */
  readonly needsRestart?: () => readonly string[];
  /** Compares the files with the last load. */
  readonly disk: () => Promise<DiskState>;
  readonly sessions: () => readonly SessionInfo[];
  readonly sinks: () => readonly SinkStatus[];
  readonly consumers: AdminSources["consumers"];
  /** The discovery ports (`listen`) and the receiver ports (`receive`). */
  readonly ports: () => {
    readonly listen: readonly ListenerStatus[];
    readonly receive: readonly ListenerStatus[];
  };
  /** The certificates presented on outbound connections. */
  readonly clientCertificates: () => readonly StatusCertificate[];
  /** All sources other than the local configuration. */
  readonly sources: () => readonly StatusSource[];
  /** The tunnels that this receiver holds or has held, by source. */
  readonly tunnels?: () => ReadonlyMap<string, TunnelStatus>;
  /** Undefined while this receiver accepts no tunnels. */
  readonly entrance?: () => ReceiverTunnels["entrance"];
  readonly fleet?: AdminSources["fleet"];
  readonly preview?: AdminSources["preview"];
  readonly forget: AdminSources["forget"];
  readonly events: () => EventLog;
  /** Findings other than those of the config loader and the store. */
  readonly findings: () => readonly Finding[];
  readonly connections: () => number;
  readonly pushLoop: () => PushLoop;
  readonly warn: (message: string) => void;
}
