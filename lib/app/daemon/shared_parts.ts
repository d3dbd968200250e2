/** The objects that both the intake and the delivery of a daemon use. */
import type { Log } from "../../base/log/log.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { dialWith } from "../../core/net/dial/dial_target.ts";
import type { Sender } from "../../core/net/grpc/sender.ts";
import type { ServingState } from "../../core/net/grpc/serving_state.ts";
import type { ClientScheduler } from "../../core/net/listen/client_scheduler.ts";
import type { ConnectionLimiter } from "../../core/net/listen/connection_limiter.ts";
import type { SnapshotCache } from "../../core/snapshot/cache.ts";
import type { Commands } from "./command_flags.ts";
import { logPorts } from "./telemetry/port_log.ts";
import type { Telemetry } from "./telemetry/telemetry.ts";

export interface SharedParts {
  readonly log: Log;
  /** Absolute base folder for relative paths. */
  readonly folder: string;
  readonly cache: SnapshotCache;
  readonly commands: Commands;
  readonly telemetry: Telemetry;
  /** Connection limit shared by the discovery and receiver ports. */
  readonly limiter: ConnectionLimiter;
  /** Shares the thread among the clients of those ports. */
  readonly scheduler: ClientScheduler;
  readonly sender: Sender;
  readonly serving: ServingState;
  readonly dial: ReturnType<typeof dialWith>;
  /** Returns the settings in effect. Do not call it before the first ones are applied. */
  readonly settings: () => Settings;
}

/** Returns the options that every kind of listener takes. */
export function portOptions(
  { folder, telemetry, log, limiter, scheduler }: SharedParts,
  use: "listen" | "receive" | "admin",
) {
  return { folder, hooks: telemetry.listeners, ports: logPorts(log, use), limiter, scheduler };
}
