/** Builds client views, resolves the DNS names that they need, and reports their findings. */
import { plural } from "../../base/util/text.ts";
import type { Suggest } from "../../base/util/shell.ts";
import type { Log } from "../../base/log/log.ts";
import type { Finding } from "../../base/model/finding.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import { DnsCache, type NameStatus } from "../net/dns/dns_cache.ts";
import { isOptionalLookUp, nameOfLookUp } from "../view/shared/resolve_endpoints.ts";
import { systemLookups } from "../net/dns/shared_lookups.ts";
import { ClientViews, type ViewKind } from "../view/client_views.ts";
import type { ViewCache } from "../view/view_cache.ts";
import { findingSummarizer, type FindingSummary } from "../view/finding_summary.ts";
import { systemSlices } from "../../base/util/slices.ts";
import { FindingLog } from "../../base/log/finding_log.ts";
import { CLIENT_NAMES, VIEW_BUILDERS } from "../view/view_builders.ts";

/** Maximum findings listed per client kind. Any others are only counted. */
const MAX_FINDINGS = 100;

export interface ViewManagerOptions {
  readonly log: Log;
  /** Builds a command that reads the configuration. */
  readonly suggest: Suggest;
  /** Called when views must be fetched again, because one is ready or DNS results changed. */
  readonly onChange: () => void;
  readonly cache: ViewCache;
}

/** Owns the client views and their DNS cache. Disposing it cancels all lookups. */
export class ViewManager implements AsyncDisposable {
  readonly views: ClientViews;
  readonly #suggest: Suggest;
  readonly #dnsCache: DnsCache;
  readonly #findings: FindingLog;
  readonly #summarize = {
    envoy: findingSummarizer(MAX_FINDINGS),
    grpc: findingSummarizer(MAX_FINDINGS),
    dubbo: findingSummarizer(MAX_FINDINGS),
  };
  /** The names that the DNS cache was last given. */
  #lookUps: ReadonlySet<string> | undefined;
  /** The number of names that are not resolved because they exceed the DNS cache's limit. */
  #skippedNames = 0;

  constructor({ log, suggest, onChange, cache }: ViewManagerOptions) {
    this.#suggest = suggest;
    this.#findings = new FindingLog(log, { category: "view" });
    this.#dnsCache = new DnsCache({
      resolve: (host) => systemLookups.find(nameOfLookUp(host)),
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
      cache,
    });
  }

  /** Returns the findings for the views in use. */
  findings(): readonly Finding[] {
    const viewFindings = [...this.views.findings()].flatMap(([kind, found]) =>
      findingsForKind(kind, this.#summarize[kind](found), this.#suggest)
    );
    const failing = this.#dnsCache.failing().filter(([lookUp]) => !isOptionalLookUp(lookUp));
    return [...viewFindings, ...dnsFindings(failing, this.#skippedNames)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#findings[Symbol.dispose]();
    await this.#dnsCache[Symbol.asyncDispose]();
  }

  #updateLookups(): void {
    const names = this.views.lookUps();
    if (names === this.#lookUps) return;
    this.#lookUps = names;
    const { optional = [], needed = [] } = Object.groupBy(
      names,
      (one) => isOptionalLookUp(one) ? "optional" : "needed",
    );
    this.#skippedNames = this.#dnsCache.setNames([...needed, ...optional]);
  }

  #onViewBuilt(): void {
    this.#updateLookups();
    this.#findings.logNow(this.findings());
  }
}

function findingsForKind(
  kind: ViewKind,
  { listed, omitted }: FindingSummary,
  suggest: Suggest,
): Finding[] {
  const all = listed.map(({ key, rule, message }): Finding => ({
    severity: "warning",
    rule,
    subject: key,
    message: `for ${CLIENT_NAMES[kind]}: ${message}`,
  }));
  if (omitted === 0) return all;
  const rest = {
    severity: "warning",
    rule: "view/more",
    message: `for ${CLIENT_NAMES[kind]}: ${plural(omitted, "more finding")}`,
    hint: `run \`${suggest("render", "--as", kind)}\` to see them all`,
  } as const;
  return [...all, rest];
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
