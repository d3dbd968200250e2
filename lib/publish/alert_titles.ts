/** A title for each kind of alert, for the status page and notifications. */
import type { Alert } from "./types.ts";

export const ALERT_TITLES: Readonly<Record<Alert["kind"], string>> = {
  held: "A change is held for confirmation",
  configIncomplete: "The configuration is incomplete",
  sinkBehind: "A sink lacks the current data",
  sourceDown: "A source is unreachable",
  failingOpen: "A service has too few healthy endpoints",
  checksBlocked: "Health checks cannot run",
  warmupExpired: "A source missed the warm-up",
  staleSource: "A disconnected source hides newer resources",
  refused: "A peer rejected a push",
  waveStopped: "The rollout has stopped",
  waveWaiting: "The rollout is waiting for promotion",
  waveStalled: "The rollout is waiting for responses",
  verifyFailed: "An istiod cannot be verified",
  pinned: "A snapshot is pinned",
  rolloutUnsaved: "The rollout state cannot be saved",
  rolloutLost: "The rollout state was lost",
  notDurable: "Snapshots are kept in memory only",
  storeUnwritable: "The store cannot be written",
  restoreFailed: "The store could not be read",
  saveFailed: "A snapshot cannot be saved",
  saveSlow: "Saving is slow",
};
