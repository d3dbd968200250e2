/**
 * Logs findings without repeating them on every load.
 *
 * @module
 */
import type { Log, Logger } from "./log.ts";
import { type Finding, formatFinding } from "../model/finding.ts";

interface Waiting {
  readonly findings: readonly Finding[];
  readonly timer: ReturnType<typeof setTimeout>;
  readonly over: () => void;
}

export interface FindingLogOptions {
  /** Milliseconds to wait for line and column numbers. Default: 10 s. */
  readonly patience?: number;
  /** The log category. Default: `config`. */
  readonly category?: string;
}

/** Logs each finding once for as long as it persists. */
export class FindingLog implements Disposable {
  readonly #logger: Logger;
  readonly #patience: number;
  #said = new Set<string>();
  #waiting: Waiting | undefined;
  #settled = Promise.resolve();

  constructor(log: Log, { patience = 10_000, category = "config" }: FindingLogOptions = {}) {
    this.#logger = log.logger(category);
    this.#patience = patience;
  }

  /**
   * Logs the findings of a load. If any lacks its line and column, all are deferred until
   * {@link FindingLog.logNow} supplies the positions or the timeout expires.
   */
  take(findings: readonly Finding[]): void {
    if (findings.every(isPlaced)) return this.say(findings);
    this.#forget();
    const { promise, resolve: over } = Promise.withResolvers<void>();
    this.#settled = promise;
    this.#waiting = { findings, over, timer: setTimeout(() => this.say(findings), this.#patience) };
  }

  /** Logs the new findings immediately, with or without positions. */
  say(findings: readonly Finding[]): void {
    this.#forget();
    const now = new Set<string>();
    for (const finding of findings) {
      const text = formatFinding(finding);
      now.add(text);
      if (this.#said.has(text)) continue;
      if (finding.severity === "error") this.#logger.error(text, { rule: finding.rule });
      else this.#logger.warn(text, { rule: finding.rule });
    }
    if (this.#said.size > 0 && now.size === 0) this.#logger.info("all findings are cleared");
    this.#said = now;
  }

  /** Resolves once no findings are deferred. */
  settled(): Promise<void> {
    return this.#settled;
  }

  /** Discards any deferred findings. */
  [Symbol.dispose](): void {
    this.#forget();
  }

  #forget(): void {
    clearTimeout(this.#waiting?.timer);
    this.#waiting?.over();
    this.#waiting = undefined;
  }
}

/** Returns whether the finding has a line number or can never have one. */
function isPlaced({ path, position }: Finding): boolean {
  return path === undefined || position?.line !== undefined;
}
