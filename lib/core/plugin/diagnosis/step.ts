/** The steps that a kind of sink or source reports to `pinnace check`. */
import type { Clock } from "../../../base/util/clock.ts";
import type { PeerFacts } from "../../../base/model/peer_rules.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { Resolve } from "../../net/dial/dial_target.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";

/** One stage of a connection, and its result. */
export interface CheckStep {
  /** For example `dns`, `proxy`, `tcp`, `tls`, `authorization` or `protocol`. */
  readonly step: string;
  /**
   * A `warning` does not keep the entry from working. A step is `unverified` if testing it would
   * change something, or needs a permission that the entry lacks.
   */
  readonly status: "ok" | "failed" | "warning" | "unverified";
  /** The observation. It may quote the server; the command escapes and shortens it. */
  readonly detail: string;
  readonly remedy?: string;
  /** Set if the entry has several addresses. */
  readonly address?: string;
  /** Set if it concerns the mesh behind the server. It then changes no result or exit code. */
  readonly isAdvice?: true;
}

/** The state of one sink, as a running instance reports it. */
export interface SinkAnswer {
  /** Absent if the sink has acknowledged the files, and blocks nothing. */
  readonly problem: string | undefined;
}

export interface DiagnosisContext {
  readonly settings: Settings;
  /** The objects of the local files, if the command has read them. */
  readonly local?: Snapshot;
  /** The absolute folder that relative paths start from. */
  readonly folder: string;
  readonly clock: Clock;
  readonly resolve: Resolve;
  /** `--timeout` for each connection or answer, in milliseconds. Default: the limit of `run`. */
  readonly timeout: number | undefined;
  /** Returns the part of the local files that `peers` selects for a sink. */
  view(peer: PeerFacts): Snapshot;
  /** Asks the instance that runs with these files. Resolves with undefined if none can tell. */
  askRunning?(sink: string): Promise<SinkAnswer | undefined>;
  /** Keeps a secret out of the report, in case a server quotes it. */
  hide(secret: string): void;
}

export function ok(step: string, detail: string): CheckStep {
  return { step, status: "ok", detail };
}

export function failed(step: string, detail: string, remedy: string): CheckStep {
  return { step, status: "failed", detail, remedy };
}

export function warning(step: string, detail: string, remedy: string): CheckStep {
  return { step, status: "warning", detail, remedy };
}

export function unverified(step: string, detail: string, remedy?: string): CheckStep {
  return { step, status: "unverified", detail, ...(remedy !== undefined && { remedy }) };
}

export function hasFailure(steps: readonly CheckStep[]): boolean {
  return steps.some(({ status }) => status === "failed");
}

/** Returns the steps up to and including the first that failed. */
export function untilFailure(steps: readonly CheckStep[]): readonly CheckStep[] {
  const at = steps.findIndex(({ status }) => status === "failed");
  return at < 0 ? steps : steps.slice(0, at + 1);
}
