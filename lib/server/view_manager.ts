/**
 * Builds client views, resolves the DNS names that they need, and reports their findings.
 *
 * @module
 */
import type { Log } from "../log/log.ts";
import type { Finding } from "../model/finding.ts";
import { monotonicClock } from "../base/clock.ts";
import { DnsCache, type NameStatus } from "../net/dns/dns_cache.ts";
import { systemLookUps } from "../net/dns/shared_lookups.ts";
import { ClientViews, type ViewKind } from "../view/client_views.ts";
import type { ViewFinding } from "../view/translator.ts";
import { systemSlices } from "../base/slices.ts";
import { FindingLog } from "../log/finding_log.ts";
import { CLIENT_NAMES, VIEW_MAKERS } from "../view/view_makers.ts";

/** Maximum findings listed per client kind. Any others are only counted. */
const SHOWN = 100;

export interface ViewManagerOptions {
  readonly log: Log;
  /** Called when views must be fetched again, because one is ready or DNS results changed. */
  readonly onChange: () => void;
}

/** Owns the client views and their DNS cache. Disposing it cancels all lookups. */
export class ViewManager implements AsyncDisposable {
  readonly views: ClientViews;
  readonly #book: DnsCache;
  readonly #findings: FindingLog;
  /** The number of names that are not resolved because they exceed the DNS cache's limit. */
  #leftOut = 0;

  constructor({ log, onChange }: ViewManagerOptions) {
    this.#findings = new FindingLog(log, { category: "view" });
    this.#book = new DnsCache({
      resolve: (host) => systemLookUps.find(host),
      clock: monotonicClock,
      random: Math.random,
      onChange,
      onTried: onChange,
      onFailure: () => this.#findings.say(this.findings()),
    });
    this.views = new ClientViews({
      makers: VIEW_MAKERS,
      addresses: this.#book,
      onWanted: () => this.#want(),
      onMade: () => this.#made(),
      onReady: onChange,
      slices: systemSlices(),
    });
  }

  /** Returns the findings for the views in use. */
  findings(): readonly Finding[] {
    const ofViews = [...this.views.findings()].flatMap(([kind, found]) => ofKind(kind, found));
    return [...ofViews, ...ofNames(this.#book.failing(), this.#leftOut)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#findings[Symbol.dispose]();
    await this.#book[Symbol.asyncDispose]();
  }

  #want(): void {
    this.#leftOut = this.#book.want(this.views.lookUps());
  }

  #made(): void {
    this.#want();
    this.#findings.say(this.findings());
  }
}

function ofKind(kind: ViewKind, found: readonly ViewFinding[]): Finding[] {
  // Views of different waves or rules usually produce the same findings.
  const distinct = new Map(found.map((one) => [`${one.key} ${one.rule} ${one.message}`, one]));
  const all = [...distinct.values()].map(({ key, rule, message }): Finding => ({
    severity: "warning",
    rule,
    subject: key,
    message: `for ${CLIENT_NAMES[kind]}: ${message}`,
  }));
  if (all.length <= SHOWN) return all;
  const rest = {
    severity: "warning",
    rule: "view/more",
    message: `for ${CLIENT_NAMES[kind]}: ${all.length - SHOWN} more findings`,
    hint: `run \`pinnace render --as ${kind}\` to see them all`,
  } as const;
  return [...all.slice(0, SHOWN), rest];
}

/** Returns the findings for names resolved on behalf of clients that cannot use DNS. */
function ofNames(
  failing: readonly (readonly [host: string, status: NameStatus])[],
  leftOut: number,
): Finding[] {
  const unfound = failing.slice(0, SHOWN).map(([host, { addresses, failure }]): Finding => ({
    severity: "warning",
    rule: "view/name-not-found",
    message: `cannot resolve endpoint host ${host}: ${failure}`,
    hint: addresses === undefined
      ? "clients that cannot resolve names do not get this endpoint until it resolves"
      : "clients that cannot resolve names keep its last known addresses",
  }));
  if (leftOut === 0) return unfound;
  return [...unfound, {
    severity: "warning",
    rule: "view/too-many-names",
    message: `too many endpoint hosts: ${leftOut} are not resolved`,
    hint: "use IP addresses, or split the services across several Pinnace instances",
  }];
}
