/** Builds client views, resolves the DNS names that they need, and reports their findings. */
import type { Suggest } from "../base/shell.ts";
import type { Log } from "../log/log.ts";
import type { Finding } from "../model/finding.ts";
import { monotonicClock } from "../base/clock.ts";
import { DnsCache, type NameStatus } from "../net/dns/dns_cache.ts";
import { systemLookups } from "../net/dns/shared_lookups.ts";
import { ClientViews, type ViewKind } from "../view/client_views.ts";
import type { ViewFinding } from "../view/translator.ts";
import { systemSlices } from "../base/slices.ts";
import { FindingLog } from "../log/finding_log.ts";
import { CLIENT_NAMES, VIEW_BUILDERS } from "../view/view_builders.ts";

/** Maximum findings listed per client kind. Any others are only counted. */
const MAX_FINDINGS = 100;

export interface ViewManagerOptions {
  readonly log: Log;
  /** Builds a command that reads the configuration. */
  readonly suggest: Suggest;
  /** Called when views must be fetched again, because one is ready or DNS results changed. */
  readonly onChange: () => void;
}

/** Owns the client views and their DNS cache. Disposing it cancels all lookups. */
export class ViewManager implements AsyncDisposable {
  readonly views: ClientViews;
  readonly #suggest: Suggest;
  readonly #dnsCache: DnsCache;
  readonly #findings: FindingLog;
  /** The number of names that are not resolved because they exceed the DNS cache's limit. */
  #skippedNames = 0;

  constructor({ log, suggest, onChange }: ViewManagerOptions) {
    this.#suggest = suggest;
    this.#findings = new FindingLog(log, { category: "view" });
    this.#dnsCache = new DnsCache({
      resolve: (host) => systemLookups.find(host),
      clock: monotonicClock,
      random: Math.random,
      onChange,
      onTried: onChange,
      onFailure: () => this.#findings.logNow(this.findings()),
    });
    this.views = new ClientViews({
      builders: VIEW_BUILDERS,
      addresses: this.#dnsCache,
      onWanted: () => this.#updateLookups(),
      onMade: () => this.#onViewBuilt(),
      onReady: onChange,
      slices: systemSlices(),
    });
  }

  /** Returns the findings for the views in use. */
  findings(): readonly Finding[] {
    const viewFindings = [...this.views.findings()].flatMap(([kind, found]) =>
      findingsForKind(kind, found, this.#suggest)
    );
    return [...viewFindings, ...dnsFindings(this.#dnsCache.failing(), this.#skippedNames)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#findings[Symbol.dispose]();
    await this.#dnsCache[Symbol.asyncDispose]();
  }

  #updateLookups(): void {
    this.#skippedNames = this.#dnsCache.setNames(this.views.lookUps());
  }

  #onViewBuilt(): void {
    this.#updateLookups();
    this.#findings.logNow(this.findings());
  }
}

function findingsForKind(
  kind: ViewKind,
  found: readonly ViewFinding[],
  suggest: Suggest,
): Finding[] {
  // Views of different waves or rules usually produce the same findings.
  const distinct = new Map(
    found.map((finding) => [`${finding.key} ${finding.rule} ${finding.message}`, finding]),
  );
  const all = [...distinct.values()].map(({ key, rule, message }): Finding => ({
    severity: "warning",
    rule,
    subject: key,
    message: `for ${CLIENT_NAMES[kind]}: ${message}`,
  }));
  if (all.length <= MAX_FINDINGS) return all;
  const rest = {
    severity: "warning",
    rule: "view/more",
    message: `for ${CLIENT_NAMES[kind]}: ${all.length - MAX_FINDINGS} more findings`,
    hint: `run \`${suggest("render", "--as", kind)}\` to see them all`,
  } as const;
  return [...all.slice(0, MAX_FINDINGS), rest];
}

/** Returns the findings for names resolved on behalf of clients that cannot use DNS. */
function dnsFindings(
  failing: readonly (readonly [host: string, status: NameStatus])[],
  skippedNames: number,
): Finding[] {
  const unresolved = failing.slice(0, MAX_FINDINGS).map((
    [host, { addresses, failure }],
  ): Finding => ({
    severity: "warning",
    rule: "view/name-not-found",
    message: `cannot resolve endpoint host ${host}: ${failure}`,
    hint: addresses === undefined
      ? "clients that cannot resolve names do not get this endpoint until it resolves"
      : "clients that cannot resolve names keep its last known addresses",
  }));
  if (skippedNames === 0) return unresolved;
  return [...unresolved, {
    severity: "warning",
    rule: "view/too-many-names",
    message: `too many endpoint hosts: ${skippedNames} are not resolved`,
    hint: "use IP addresses, or split the services across several Pinnace instances",
  }];
}
