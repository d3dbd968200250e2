/** Works out the settings to apply at run time, from the published snapshot and the files. */
import type { Logger } from "../../../base/log/log.ts";
import type { RestartKey } from "../../../base/model/fleet.ts";
import type { Settings } from "../../../base/model/settings.ts";
import {
  type Ports,
  portsOf,
  withAccess,
  withPorts,
} from "../../../core/net/listen/live_access.ts";
import { RestartTracker } from "./restart_tracker.ts";

export interface SettingsFollowerOptions {
  readonly logger: Logger;
  readonly inEffect: () => Settings;
  /** Applies the settings that can change at run time. */
  readonly apply: (settings: Settings) => void;
}

/** Applies changed settings after startup, and logs the changes that need a restart. */
export class SettingsFollower {
  readonly #options: SettingsFollowerOptions;
  readonly #restartTracker: RestartTracker;
  /** Undefined until startup. Those that need a restart may differ from the ones in effect. */
  #configured: Settings | undefined;
  /**
   * Port settings from the last load. Access rules and limits follow the files directly, so that no
   * guard, wave or pin can delay or undo a revocation.
   */
  #ports: Ports | undefined;

  constructor(options: SettingsFollowerOptions) {
    this.#options = options;
    this.#restartTracker = new RestartTracker(options.logger);
  }

  get needsRestart(): readonly RestartKey[] {
    return this.#restartTracker.pending;
  }

  /** Returns the settings to start with: the published ones, with the ports of the last load. */
  initial(published: Settings): Settings {
    return withPorts(published, this.#ports ?? published);
  }

  /** Records the settings that were applied at startup. */
  started(settings: Settings): void {
    this.#configured = settings;
    this.#restartTracker.applied(settings);
  }

  /** Call it with the settings of each snapshot that is published after startup. */
  published(settings: Settings): void {
    if (this.#configured === settings) return;
    this.#configured = settings;
    this.#apply(settings);
  }

  /** Call it with the settings of each load, even if it is not published. */
  read(settings: Settings): void {
    const same = JSON.stringify(portsOf(settings)) === JSON.stringify(this.#ports);
    this.#ports = portsOf(settings);
    if (this.#configured !== undefined && !same) this.#apply(this.#configured);
  }

  #apply(published: Settings): void {
    const before = this.#options.inEffect();
    const wanted = this.#ports ?? before;
    // Peers identify this process by `instance`, so changing it needs a restart.
    const { instance } = before;
    this.#options.apply({ ...withPorts(published, withAccess(before, wanted)), instance });
    this.#restartTracker.configured(withPorts(published, wanted));
  }
}
