/** Arranges the verdicts on shared hosts: by site, and as a summary. Every list is bounded. */
import { listFirst } from "../../base/util/text.ts";
import {
  type HostEntry,
  type HostList,
  type HostPart,
  type HostSummary,
  ownerOfSite,
  type SharedHost,
  type SiteContact,
  type SiteProblem,
  WITHDRAWAL_REASONS,
} from "../../base/model/fleet.ts";

const MAX_ENTRIES = 20;

/** Limits the hosts of an entry, and its withdrawn sites. */
const MAX_NAMES = 5;

const WITHDRAWALS = {
  absent: {
    kind: "alert",
    cause: "it has been disconnected for longer than `receive.withdrawAfter`",
    remedy: "run `pinnace check` at the site; its endpoints return when it reconnects",
  },
  failing: {
    kind: "health",
    cause: "all of its endpoints fail their health check",
    remedy: "repair a backend or correct the check; the site returns when an endpoint recovers",
  },
} as const;

export class SharedHostIndex {
  /** Undefined if no host is shared. */
  readonly summary: HostList<HostSummary> | undefined;
  /** By source, in the order of the entries' names. */
  readonly #parts = new Map<string, HostPart[]>();
  readonly #ownNames = new Map<string, Record<string, string>>();

  /** `nameOf` returns the name under which the fleet shows a source. */
  constructor(shared: readonly SharedHost[], nameOf: (source: string) => string) {
    const summaries: HostSummary[] = [];
    for (const { entry, hosts, owner, sites, ownNames = [] } of shared.toSorted(byEntry)) {
      const described: HostEntry = {
        entry,
        hosts: hosts.slice(0, MAX_NAMES),
        hostCount: hosts.length,
        ...(owner !== "" && { owner: nameOf(owner) }),
      };
      for (const [source, name] of ownNames) this.#ownNames.getOrInsert(source, {})[entry] = name;
      summaries.push({ ...described, ...countRoles(sites, nameOf) });
      for (const [source, role] of sites) {
        const parts = this.#parts.get(source) ?? [];
        parts.push({ ...described, ...role });
        this.#parts.set(source, parts);
      }
    }
    this.summary = listOf(summaries, ({ withdrawn }) => withdrawn > 0);
  }

  /** Returns undefined if the site shares no host. */
  partsOf(contact: SiteContact): HostList<HostPart> | undefined {
    return listOf(this.#allPartsOf(contact), ({ state }) => state === "withdrawn");
  }

  ownNamesOf(contact: SiteContact): Record<string, string> | undefined {
    return this.#ownNames.get(ownerOfSite(contact));
  }

  /** Returns one warning for each reason for which the site is withdrawn. */
  problemsOf(contact: SiteContact): SiteProblem[] {
    const parts = this.#allPartsOf(contact);
    return WITHDRAWAL_REASONS.flatMap((reason) => {
      const entries = parts.filter((part) => part.reason === reason).map(({ entry }) => entry);
      if (entries.length === 0) return [];
      const { kind, cause, remedy } = WITHDRAWALS[reason];
      const message = `the site is withdrawn from ${listFirst(entries, MAX_NAMES)}: ${cause}`;
      return [{ kind, severity: "warning", message, remedy }];
    });
  }

  #allPartsOf({ source, memberOf }: SiteContact): readonly HostPart[] {
    return this.#parts.get(ownerOfSite({ source, memberOf })) ?? [];
  }
}

function countRoles(
  sites: SharedHost["sites"],
  nameOf: (source: string) => string,
): Omit<HostSummary, keyof HostEntry> {
  const withdrawn = [...sites.keys()].filter((source) => sites.get(source)!.reason).sort();
  return {
    serving: [...sites.values()].filter(({ state }) => state === "serving").length,
    withdrawn: withdrawn.length,
    withdrawnSites: withdrawn.slice(0, MAX_NAMES).map((source) => ({
      ...(source !== "" && { name: nameOf(source) }),
      reason: sites.get(source)!.reason!,
    })),
  };
}

function listOf<T>(all: readonly T[], hasWithdrawal: (one: T) => boolean): HostList<T> | undefined {
  if (all.length === 0) return undefined;
  const first = all.filter(hasWithdrawal);
  const entries = [...first, ...all.filter((one) => !hasWithdrawal(one))].slice(0, MAX_ENTRIES);
  return { count: all.length, withWithdrawal: first.length, entries };
}

function byEntry(a: SharedHost, b: SharedHost): number {
  return a.entry < b.entry ? -1 : 1;
}
