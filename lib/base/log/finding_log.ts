/** Logs findings without repeating them on every load. */
import type { Log, Logger } from "./log.ts";
import { type Finding, formatFinding } from "../model/finding.ts";

const LEVELS = { error: "error", warning: "warn", note: "info" } as const;

interface DeferredFindings {
  readonly findings: readonly Finding[];
  readonly timer: ReturnType<typeof setTimeout>;
  readonly onSettled: () => void;
}

export interface FindingLogOptions {
  /** Milliseconds to wait for line and column numbers. Default: 10 s. */
  readonly timeout?: number;
  /** The log category. Default: `config`. */
  readonly category?: string;
}

/** Logs each finding once for as long as it persists. */
export class FindingLog implements Disposable {
  readonly #logger: Logger;
  readonly #timeout: number;
  #logged = new Set<string>();
  #deferred: DeferredFindings | undefined;
  #settled = Promise.resolve();

  constructor(
    log: Pick<Log, "logger">,
    { timeout = 10_000, category = "config" }: FindingLogOptions = {},
  ) {
    this.#logger = log.logger(category);
    this.#timeout = timeout;
  }

  /**
   * Logs the findings of a load. If any lacks its line and column, all are deferred until
   * {@link FindingLog.logNow} supplies the positions or the timeout expires.
   */
  report(findings: readonly Finding[]): void {
    if (findings.every(hasFinalPosition)) return this.logNow(findings);
    this.#clearDeferred();
    const { promise, resolve: onSettled } = Promise.withResolvers<void>();
    this.#settled = promise;
    this.#deferred = {
      findings,
      onSettled,
      timer: setTimeout(() => this.logNow(findings), this.#timeout),
    };
  }

  /** Logs the new findings immediately, with or without positions. */
  logNow(findings: readonly Finding[]): void {
    this.#clearDeferred();
    const current = new Set<string>();
    for (const finding of findings) {
      const text = formatFinding(finding);
      current.add(text);
      if (this.#logged.has(text)) continue;
      this.#logger[LEVELS[finding.severity]](text, { rule: finding.rule });
    }
    if (this.#logged.size > 0 && current.size === 0) this.#logger.info("all findings are cleared");
    this.#logged = current;
  }

  /** Resolves once no findings are deferred. */
  settled(): Promise<void> {
    return this.#settled;
  }

  /** Discards any deferred findings. */
  [Symbol.dispose](): void {
    this.#clearDeferred();
  }

  #clearDeferred(): void {
    clearTimeout(this.#deferred?.timer);
    this.#deferred?.onSettled();
    this.#deferred = undefined;
  }
}

/** Returns whether the finding has a line number or can never have one. */
function hasFinalPosition({ path, position }: Finding): boolean {
  return path === undefined || position?.line !== undefined;
}
