/**
 * Everyone whom we dial out to: sinks, as the settings name them.
 *
 * @module
 */
import type { Dial } from "../net/dial/dial_target.ts";
import type { Log } from "../log/log.ts";
import type { Settings } from "../model/settings.ts";
import { limitedResolver } from "../protocol/limited_resolver.ts";
import type { Resolver } from "../protocol/resolve.ts";
import { monotonicClock } from "../base/clock.ts";
import type { Alert } from "../publish/publishing.ts";
import type { Sessions } from "../server/session/sessions.ts";
import { SinkDialer, type SinkStatus } from "../sinks/mcp/dialer.ts";
import type { LinkObserver } from "../sinks/mcp/link.ts";
import { sinkTargets } from "../net/dial/targets.ts";
import { resolveHost } from "../net/dial/system_dial.ts";
import { logUnresolved } from "./telemetry/peer_log.ts";
import { logUndialable } from "./telemetry/source_log.ts";

/** How long a sink may lack the current data before it raises an alert. Milliseconds. */
const ALERT_AFTER = 60_000;

/** Returns an alert for each sink that has been behind for a minute at `now`. */
export function sinkAlerts(sinks: readonly SinkStatus[], now: number): Alert[] {
  return sinks.flatMap(({ name, behind }) => {
    if (behind === undefined || now - behind.since < ALERT_AFTER) return [];
    const message = `sink ${name} has not confirmed the current data: ${behind.reason}`;
    return [{ kind: "sinkBehind", subject: name, since: behind.since, message }];
  });
}

/** What the outlet works with. */
export interface SinkManagerOptions {
  readonly log: Log;
  /** Folder that relative paths start from. Absolute. */
  readonly folder: string;
  readonly sessions: Sessions;
  readonly dial: Dial;
  readonly observer: LinkObserver;
  /** Our name to sinks. */
  readonly instance: () => string;
  /** What MCP collections stand for now. */
  readonly collections: () => Resolver;
}

/** Dials sinks. Disposing it ends all streams. */
export class SinkManager implements AsyncDisposable {
  readonly #folder: string;
  readonly #dialer: SinkDialer;
  readonly #undialable: ReturnType<typeof logUndialable>;
  #instance: string | undefined;

  constructor(options: SinkManagerOptions) {
    const { log, folder, sessions, dial, observer, instance } = options;
    this.#folder = folder;
    this.#undialable = logUndialable(log, "sink");
    this.#dialer = new SinkDialer({
      sessions,
      clock: monotonicClock,
      random: Math.random,
      resolver: ({ collections }) => limitedResolver(options.collections(), collections),
      instance,
      resolve: resolveHost,
      dial,
      observer,
      unresolved: logUnresolved(log),
    });
  }

  /** Where each dial-out stands. */
  status(): readonly SinkStatus[] {
    return this.#dialer.status();
  }

  /** Returns the `sinkBehind` alerts that are firing. */
  alerts(): readonly Alert[] {
    return sinkAlerts(this.status(), monotonicClock.now());
  }

  /** Dials these sinks from now on, and no others. */
  configure({ sinks, instance }: Settings): void {
    // Whoever met us under another name, as stored settings had it, is to know.
    if (this.#instance !== instance) this.#dialer.configure([]);
    this.#instance = instance;
    const { targets, unusable } = sinkTargets(sinks, this.#folder);
    this.#undialable(unusable);
    this.#dialer.configure(targets);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dialer[Symbol.asyncDispose]();
  }
}
