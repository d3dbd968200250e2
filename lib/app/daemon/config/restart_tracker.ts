/** Detects and logs changes to settings that need a restart. */
import type { Logger } from "../../../base/log/log.ts";
import { BOUND_NAMES, boundsOf } from "../../../base/model/bounds.ts";
import { RESTART_KEYS, type RestartKey } from "../../../base/model/fleet.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { fixedPart } from "../../../core/net/listen/live_access.ts";

/** The settings that cannot change at run time. Each starts with one of {@link RESTART_KEYS}. */
const RESTART_ONLY = {
  instance: ({ instance }: Settings) => instance,
  listen: ({ listen }: Settings) => listen.map((port) => fixedPart(port)),
  receive: ({ receive }: Settings) => fixedPart(receive),
  admin: ({ admin, adminAccess }: Settings) => [admin, fixedPart(adminAccess)],
  "limits.message": ({ limits }: Settings) => limits.message,
  ...Object.fromEntries(
    BOUND_NAMES.map((name) => [`limits.${name}`, ({ limits }: Settings) => boundsOf(limits)[name]]),
  ),
} as const;

type Values = ReadonlyMap<string, string>;

/** Tracks the values in effect and logs each change that needs a restart once. */
export class RestartTracker {
  readonly #logger: Logger;
  #inEffect: Values | undefined;
  #configured: Values | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** The keys whose configured value is not in effect. */
  get pending(): RestartKey[] {
    const changed = [...this.#configured ?? []]
      .filter(([setting, value]) => value !== this.#inEffect?.get(setting))
      .map(([setting]) => setting.split(".")[0]);
    return RESTART_KEYS.filter((key) => changed.includes(key));
  }

  /** Records the settings that are in effect. */
  applied(settings: Settings): void {
    this.#inEffect = this.#configured = valuesOf(settings);
  }

  /** Records newly configured settings and logs the differences. */
  configured(settings: Settings): void {
    const before = this.#configured;
    const current = this.#configured = valuesOf(settings);
    for (const [key, value] of current) {
      if (value === before?.get(key)) continue;
      if (value === this.#inEffect?.get(key)) {
        this.#logger.info(`\`${key}\` is back to its startup value; no restart is needed for it`);
      } else this.#logger.warn(`changing \`${key}\` requires a restart`);
    }
  }
}

function valuesOf(settings: Settings): Values {
  return new Map(
    Object.entries(RESTART_ONLY).map((
      [key, select],
    ) => [key, JSON.stringify(select(settings) ?? null)]),
  );
}
