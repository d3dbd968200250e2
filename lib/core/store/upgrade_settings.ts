/** Upgrades settings stored by earlier releases to the current shape. */
import type { ListenSettings, McpSinkSettings, Settings } from "../../base/model/settings.ts";

/** Format 2 has no Envoy settings. */
type Settings2 = Omit<Settings, "envoy">;

/** Format 1 has no receiver, TLS or peer rules. */
type Settings1 = Omit<Settings2, "listen" | "sinks" | "peers" | "pull" | "receive"> & {
  readonly listen: readonly Pick<ListenSettings, "address">[];
  readonly sinks: readonly Pick<McpSinkSettings, "name" | "address" | "headers" | "heartbeat">[];
};

/**
 * Upgrades the settings of a file in the given format. Missing fields get values that preserve that
 * release's behaviour. Settings that need no upgrade are returned unchanged.
 */
export function upgradeSettings(settings: Settings, format: number): Settings {
  if (format >= 3) return settings;
  return fromFormat2(format === 1 ? fromFormat1(settings as unknown as Settings1) : settings);
}

function fromFormat2(settings: Settings2): Settings {
  const trustedCa = "/etc/ssl/certs/ca-certificates.crt";
  return { ...settings, envoy: { bind: "127.0.0.1", portOffset: 0, trustedCa } };
}

function fromFormat1(settings: Settings1): Settings2 {
  return {
    ...settings,
    // Format 1 served plaintext on every address, so existing clients need `insecure`.
    listen: settings.listen.map((listen) => ({ ...listen, allow: [], insecure: true })),
    sinks: settings.sinks.map((sink) => ({ ...sink, collections: [], wave: 1 })),
    peers: [],
    pull: [],
  };
}
