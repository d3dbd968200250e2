/**
 * Nobody updates the Lease of a disconnected site, while the cluster goes on changing. So what the
 * site has left behind counts as blocked if the cluster does not serve it now. No I/O.
 */
import { type BlockCause, type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import { clusterShareOf } from "../../base/model/cluster_move.ts";
import { ownerOfSite, type SiteContact, type SiteProblem } from "../../base/model/fleet.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { MEAN_WEIGHT } from "../../base/model/shared_hosts.ts";
import { waitsForMessage } from "../../base/model/wire_phrases.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import { refusedProblems } from "../../sites/fleet/blocked.ts";
import { isRefusedObject } from "../../sites/fleet/remedies.ts";
import { type Scope, SERVICE } from "../api/resources.ts";
import { blockCauseOf, serviceHost } from "../sink/findings.ts";
import type { ObjectIndex } from "../sink/live/object_index.ts";
import { isGone, type LiveObject, ownerLabel, parentOf } from "../sink/live/objects.ts";
import { mappings, SELECTOR_KEY } from "../sink/live/spec_summary.ts";
import { serviceOf } from "../sink/plan/plan.ts";
import { entriesSelecting, workloadsFor } from "../sink/workloads/selection.ts";
import { type LeaseRecord, type LeaseRecords, stateOf } from "./lease_records.ts";
import { presentObject, unservedAmong } from "./sharing/policy_takeover.ts";

/** The part of a cluster that has been read. */
export interface ClusterView {
  readonly objects: ObjectIndex;
  readonly clusterDomain: string;
  /** Whether `objects` has this scope. If not, the reader may take the call as a request for it. */
  readonly has: (scope: Scope) => boolean;
}

const UNSELECTED: BlockCause = {
  code: "conflict",
  reason: "no ServiceEntry selects the site's endpoints, as after the other sites of a shared " +
    "host have changed its hosts or ports",
  remedy: "give the service the hosts and ports that it has at the other sites, and start the edge",
};

const NOT_IN_FORCE: BlockCause = {
  code: "conflict",
  reason: "the cluster does not have this policy as the site has sent it",
  remedy: "give it another name and start the edge, or have its owner remove its object",
};

/** Returns the contacts, with the blocks of each disconnected site brought up to date. */
export function withAbsentBlocks(
  contacts: readonly SiteContact[],
  records: LeaseRecords,
  now: number,
  view: ClusterView,
): SiteContact[] {
  const absent = new Map(
    records.values()
      .filter((one) => one.role === "owner" && stateOf(one, records, now).holder === undefined)
      .map((one) => [one.owner, one]),
  );
  return contacts.map((contact) => {
    const record = contact.isConnected ? undefined : absent.get(ownerOfSite(contact));
    return record ? new AbsentSite(record, view).judge(contact) : contact;
  });
}

class AbsentSite {
  readonly #record: LeaseRecord;
  readonly #view: ClusterView;
  readonly #unread = new Set<string>();

  constructor(record: LeaseRecord, view: ClusterView) {
    this.#record = record;
    this.#view = view;
  }

  judge({ observed: recorded = [], ...contact }: SiteContact): SiteContact {
    const { served, blocked } = this.#policies();
    if (contact.report?.services !== 0) blocked.push(...this.#services());
    const lasting = recorded.filter((one) => !hasEnded(one, served));
    const known = new Set(lasting.filter(isRefusedObject).map(({ subject }) => subject));
    const observed = [
      ...lasting,
      ...refusedProblems(blocked.filter((one) => !known.has(keyOf(one)))),
    ];
    return {
      ...contact,
      ...(observed.length > 0 && { observed }),
      ...(this.#unread.size > 0 && { unreadKinds: [...this.#unread].sort() }),
    };
  }

  /** Judges the policies that wait in the Lease. `served` has the keys of those in force. */
  #policies(): { served: ReadonlySet<string>; blocked: BlockedObject[] } {
    const { objects } = this.#view;
    const policies = (this.#record.offers?.policies ?? [])
      .filter(({ kind, name }) => this.#isRead(kind, [namespaceOf(name)]));
    const unserved = new Set(unservedAmong(policies, objects));
    const { served = [], blocked = [] } = Object.groupBy(
      policies,
      (one) => presentObject(one, objects)?.owner && !unserved.has(one) ? "served" : "blocked",
    );
    return {
      served: new Set(served.map(keyOf)),
      blocked: blocked.map(({ kind, name }) => ({ kind, name, ...NOT_IN_FORCE })),
    };
  }

  /** A service is served by the site's own entry, or by one that selects its WorkloadEntries. */
  #services(): BlockedObject[] {
    const { objects } = this.#view;
    const { owner, writtenTo } = this.#record;
    const kinds = [SERVICE_ENTRY, WORKLOAD_ENTRY].filter((kind) => this.#isRead(kind, writtenTo));
    if (!kinds.includes(SERVICE_ENTRY)) return [];
    const serving = new Map<string, Set<LiveObject>>();
    for (const live of objects.ownedBy(ownerLabel(owner))) {
      const isEntry = live.kind === SERVICE_ENTRY;
      const name = isEntry ? live.name : parentOf(live);
      if (name === undefined || isGone(live)) continue;
      const entries = serving.getOrInsert(name, new Set());
      for (const entry of isEntry ? [live] : entriesSelecting(live, objects)) entries.add(entry);
    }
    return [...serving].flatMap(([name, entries]) => {
      const [cause] = entries.size === 0
        ? [UNSELECTED]
        : [...entries].flatMap((entry) => this.#takenHostsOf(entry));
      return cause ? { kind: SERVICE_ENTRY, name, ...cause } : [];
    });
  }

  /** With `toCluster`, an entry is meant to share its host with a Kubernetes Service. */
  #takenHostsOf(entry: LiveObject): BlockCause[] {
    if (clusterShareOf(entry.annotations) !== undefined) return [];
    return entry.hosts.flatMap((host) => {
      const service = serviceOf(host, this.#view.clusterDomain);
      if (service === undefined || !this.#isRead(SERVICE, [namespaceOf(service)])) return [];
      const found = this.#view.objects.get(SERVICE, service);
      if (found === undefined || this.#keepsTraffic(entry, found)) return [];
      return blockCauseOf(serviceHost(entry, host, service));
    });
  }

  /** A replica can have added the machines to the Service, where they outweigh its pods. */
  #keepsTraffic(entry: LiveObject, service: LiveObject): boolean {
    const { ports, endpoints } = JSON.parse(entry.spec);
    const id = entry.selector?.[SELECTOR_KEY] ?? "";
    const workloads = workloadsFor(this.#view.objects, namespaceOf(entry.name), id);
    const machines = [...mappings(endpoints), ...workloads.map(({ spec }) => JSON.parse(spec))];
    const isJoined = mappings(ports).every(({ name, number }) =>
      service.ports?.some((one) => one.name === name && one.number === number)
    );
    return isJoined && machines.some(({ weight }) => weight >= MEAN_WEIGHT);
  }

  #isRead(kind: string, namespaces: readonly string[]): boolean {
    const missing = namespaces.filter((namespace) => !this.#view.has({ kind, namespace }));
    if (missing.length > 0) this.#unread.add(kind);
    return missing.length === 0;
  }
}

/** A conflict ends when the policy is in force. A refused edit of that policy stays refused. */
function hasEnded({ subject = "", message }: SiteProblem, served: ReadonlySet<string>): boolean {
  if (!served.has(subject)) return false;
  return message.startsWith("blocked (conflict)") ||
    served.values().some((cause) => message === waitsForMessage(cause));
}
