/** The kinds of alert, which docs/reference/monitoring.md describes. */

interface AlertKindInfo {
  /** The rules in packaging/monitoring/alerts.yaml use the same values. */
  readonly severity: "critical" | "warning" | "info";
  readonly title: string;
  /** Other alerts are logged when they fire and resolve. */
  readonly isLoggedAtOrigin?: true;
  /** Set if the status and the metrics show the condition in fields of its own, not as an alert. */
  readonly isWebhookOnly?: true;
}

const TABLE = {
  held: {
    severity: "critical",
    title: "A change is held for confirmation",
    isLoggedAtOrigin: true,
  },
  configIncomplete: { severity: "critical", title: "The configuration is incomplete" },
  configInvalid: {
    severity: "warning",
    title: "The configuration has errors",
    isLoggedAtOrigin: true,
    isWebhookOnly: true,
  },
  certificateExpiring: {
    severity: "warning",
    title: "A certificate expires soon, or has expired",
    isWebhookOnly: true,
  },
  certificateUntrusted: {
    severity: "critical",
    title: "Sites cannot verify the receiver's certificate",
  },
  sinkBehind: { severity: "critical", title: "A sink lacks the current data" },
  istiodGone: { severity: "critical", title: "No istiod is connected, and changes wait for it" },
  tunnelDown: { severity: "critical", title: "A tunnel is down" },
  sourceDown: { severity: "warning", title: "A source is unreachable" },
  failingOpen: { severity: "critical", title: "A service has too few healthy endpoints" },
  noPrimary: { severity: "critical", title: "No endpoint of a service is its primary" },
  severalPrimaries: {
    severity: "critical",
    title: "Several endpoints of a service pass as its primary",
  },
  checksBlocked: { severity: "warning", title: "Health checks cannot run" },
  warmupExpired: { severity: "warning", title: "A source missed the warm-up" },
  staleSource: { severity: "warning", title: "A disconnected source hides newer resources" },
  exceedsGrants: { severity: "warning", title: "A source has objects beyond its grants" },
  hostContested: { severity: "warning", title: "A source's host is served for another owner" },
  refused: { severity: "warning", title: "A peer rejected a push" },
  waveStopped: { severity: "critical", title: "The rollout has stopped" },
  waveWaiting: { severity: "info", title: "The rollout is waiting for promotion" },
  waveStalled: { severity: "warning", title: "The rollout is waiting for responses" },
  verifyFailed: { severity: "warning", title: "An istiod cannot be verified" },
  enrolmentFailed: { severity: "warning", title: "The site records cannot be used" },
  pinned: { severity: "info", title: "A snapshot is pinned" },
  rolloutUnsaved: { severity: "warning", title: "The rollout state cannot be saved" },
  rolloutLost: { severity: "warning", title: "The rollout state was lost" },
  notDurable: {
    severity: "warning",
    title: "Snapshots are kept in memory only",
    isLoggedAtOrigin: true,
  },
  storeUnwritable: {
    severity: "warning",
    title: "The store cannot be written",
    isLoggedAtOrigin: true,
  },
  restoreFailed: {
    severity: "warning",
    title: "The store could not be read",
    isLoggedAtOrigin: true,
  },
  saveFailed: { severity: "warning", title: "A snapshot cannot be saved", isLoggedAtOrigin: true },
  saveSlow: { severity: "warning", title: "Saving is slow", isLoggedAtOrigin: true },
} as const;

export type AlertKind = keyof typeof TABLE;

export const ALERTS: Readonly<Record<AlertKind, AlertKindInfo>> = TABLE;

/** The kinds that the status and `pinnace_alerts` have. */
export const ALERT_KINDS: readonly AlertKind[] = (Object.keys(TABLE) as AlertKind[]).filter((
  kind,
) => !ALERTS[kind].isWebhookOnly);

/** The name with which `pinnace sources forget` ends the alert `istiodGone`. */
export const ISTIOD = "istiod";

/** A condition that needs an operator's attention. */
export interface Alert {
  readonly kind: AlertKind;
  /** The wave, source or snapshot that distinguishes this alert from others of its kind. */
  readonly subject?: string;
  /** In milliseconds since the epoch. */
  readonly since: number;
  readonly message: string;
  /** For `held`, the first resources that the change would remove. */
  readonly resources?: readonly string[];
}
