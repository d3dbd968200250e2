/**
 * Settings of rollouts, of reading back and of alerts, normalised as `settings.ts` says.
 *
 * @module
 */
import type { ClientTlsSettings } from "./settings.ts";

/** How a change goes from one wave to the next. */
export interface WaveSettings {
  /** `manual`: only `pinnace snapshots promote` lets it. */
  readonly advance: "auto" | "manual";
  /** How long a wave has a change, from its last ACK on, before the next gets it. Milliseconds. */
  readonly hold: number;
}

/** Where `push.waves` is not written. */
export const DEFAULT_WAVES: WaveSettings = { advance: "auto", hold: 30_000 };

/** Somebody who is called over HTTP. */
export interface HttpSettings {
  /** `${NAME}` unexpanded. */
  readonly url: string;
  /** File whose content goes along as `authorization: Bearer`; read at each call. */
  readonly tokenFile?: string;
  /** For an https URL. Absent: the default CAs, and no client certificate. */
  readonly tls?: ClientTlsSettings;
}

/** An istiod that is asked what it holds. Durations in milliseconds. */
export interface VerifySettings extends HttpSettings {
  /** Pattern of the node id under which it dials us. */
  readonly node: string;
  /** How often it is asked while nothing changes. */
  readonly every: number;
  /** How long a difference may last before it is a refusal. */
  readonly within: number;
}
