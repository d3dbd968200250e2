/** Keeps and logs the findings and held deletions of one source or sink. */
import { FindingLog } from "../log/finding_log.ts";
import type { Logger } from "../log/log.ts";
import type { Finding } from "../model/finding.ts";
import type { HeldCandidate } from "../publish/types.ts";

/** A deletion that a plugin's own guard holds. `part` names the source, if it concerns only one. */
export interface Hold extends HeldCandidate {
  confirm(): void;
}

export interface Problems {
  readonly findings: readonly Finding[];
  readonly holds: readonly Hold[];
}

/** The findings that are listed per rule. The rest are counted. */
const MAX_PER_RULE = 50;

export class ProblemReport implements Problems {
  findings: readonly Finding[] = [];
  holds: readonly Hold[] = [];
  readonly #log: Logger;
  readonly #findingLog: FindingLog;

  constructor(log: Logger) {
    this.#log = log;
    this.#findingLog = new FindingLog({ logger: () => log });
  }

  set({ findings, holds }: Problems): void {
    this.findings = [...Map.groupBy(findings, ({ rule }) => rule).values()].flatMap(limited);
    this.#findingLog.logNow(this.findings);
    const known = new Set(this.holds.map(({ id }) => id));
    for (const { id, message } of holds) if (!known.has(id)) this.#log.error(message, { id });
    this.holds = holds;
  }
}

function limited(all: readonly Finding[]): Finding[] {
  const listed = all.slice(0, MAX_PER_RULE).map(({ severity, rule, message, hint, subject }) => (
    { severity, rule, message, ...(hint && { hint }), ...(subject && { subject }) }
  ));
  if (listed.length === all.length) return listed;
  const { severity, rule, subject } = all[MAX_PER_RULE]!;
  const isShared = subject !== undefined && all.every((one) => one.subject === subject);
  const message = `${all.length - MAX_PER_RULE} more like these`;
  return [...listed, { severity, rule, message, ...(isShared && { subject }) }];
}
