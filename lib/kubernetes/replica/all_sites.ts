/**
 * A replica has the objects of only its own sources, but its pages and its status list the services
 * of every site. This adds the others from the cluster, and only when they are asked for.
 */
import type { Resource } from "../../base/model/resource.ts";
import { UNHEALTHY_LABEL } from "../../base/model/shared_hosts.ts";
import { waitAtMost } from "../../base/util/clock.ts";
import { systemSlices } from "../../base/util/slices.ts";
import { listFirst } from "../../base/util/text.ts";
import { SOURCE_LABEL, sourceLabel } from "../../core/convert/source_label.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import { ORIGINS_ANY_TYPE, type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import type { AllSites } from "../../sources/receiver/backend.ts";
import { encodeLive, resourceOfLive } from "../sink/live/live_resources.ts";
import { isGone, type LiveObject, ownerLabel, ownerNameOf } from "../sink/live/objects.ts";
import { SELECTOR_KEY } from "../sink/live/spec_summary.ts";
import type { ReplicaContext } from "./delivery.ts";
import { isShareable } from "./sharing/definition.ts";
import { hasMembers, workloadsOf } from "./sharing/members.ts";

const KINDS = [SERVICE_ENTRY, WORKLOAD_ENTRY];

/** The longest wait for the first list of the cluster's objects, in milliseconds. */
const WATCH_TIMEOUT = 2000;

const MAX_NAMED = 3;

const NO_BYTES = new Uint8Array(0);

/** By the name of each site, whether this replica writes its objects. */
type Sites = ReadonlyMap<string, boolean>;

/** A shared entry with its endpoints. `key` has the versions of their WorkloadEntries. */
interface Folded {
  readonly key: string;
  readonly resource: Resource | undefined;
}

export class SiteListing {
  readonly #context: Pick<ReplicaContext, "cluster" | "directory">;
  readonly #identity: string;
  readonly #folded = new WeakMap<LiveObject, Folded>();
  /** The number of changes to the cluster's objects. */
  #changes = 0;
  #last: { readonly own: Snapshot; readonly key: string; readonly all: Snapshot } | undefined;

  /** `identity` begins the holder of each Lease that this replica has. */
  constructor(context: Pick<ReplicaContext, "cluster" | "directory">, identity: string) {
    this.#context = context;
    this.#identity = identity;
    context.cluster.subscribe(() => void this.#changes++);
  }

  /** `own` has the objects of this replica's sources. Never rejects. */
  async of(own: Snapshot): Promise<AllSites> {
    const { directory } = this.#context;
    // A cluster may have several receivers, each with its own Leases.
    const leases = [...directory.records.values()].filter(({ role }) => role === "owner");
    const sites: Sites = new Map(leases.map((lease) => {
      const isOwn = directory.holderOf(lease)?.startsWith(`${this.#identity}/`) ?? false;
      return [lease.owner, isOwn];
    }));
    const others = leases.filter(({ owner }) => !sites.get(owner));
    const unread = await this.#watch(new Set(others.flatMap(({ writtenTo }) => writtenTo)));
    const key = JSON.stringify([this.#changes, ...sites]);
    if (this.#last?.own !== own || this.#last.key !== key) {
      this.#last = { own, key, all: await systemSlices().finish(this.#combine(own, sites)) };
    }
    const incomplete = unread.length === 0
      ? directory.contacts().incomplete
      : `this replica cannot watch the ServiceEntries in ${listFirst(unread, MAX_NAMED)}`;
    return { snapshot: this.#last.all, incomplete };
  }

  /** Returns the namespaces whose entries are still unknown. */
  async #watch(namespaces: ReadonlySet<string>): Promise<string[]> {
    const { cluster } = this.#context;
    const scopes = [...namespaces]
      .flatMap((namespace) => KINDS.map((kind) => ({ kind, namespace })))
      .filter((scope) => !cluster.isWatched(scope));
    if (scopes.length === 0) return [];
    const started = Promise.allSettled(scopes.map((scope) => cluster.watch(scope)));
    await waitAtMost(cluster.clock, WATCH_TIMEOUT, started);
    return scopes.filter((scope) => scope.kind === SERVICE_ENTRY && !cluster.isWatched(scope))
      .map(({ namespace }) => namespace);
  }

  *#combine(own: Snapshot, sites: Sites): Generator<void, Snapshot> {
    const collections = new Map(own.collections);
    const origins = new Map(own.origins);
    for (const kind of KINDS) {
      const known = own.origins?.get(kind) ?? Collection.empty(ORIGINS_ANY_TYPE);
      // A replica keeps the objects of a source that has left, although they may be outdated.
      const left = [...known].filter(({ version: site }) => sites.get(site) === false);
      const gone = new Set(left.map(({ name }) => name));
      const resources: Resource[] = [];
      const assigned: Resource[] = [];
      for (const [site, isOwn] of sites) {
        for (const live of [...this.#context.cluster.objects.ownedBy(ownerLabel(site))]) {
          if (live.kind !== kind) continue;
          const isKnown = isOwn && sourceOf(own.origins, kind, live.name) === site;
          const resource = this.#resourceOf(live, isKnown);
          yield;
          if (resource === undefined) continue;
          gone.delete(live.name);
          resources.push(resource);
          assigned.push({ name: live.name, version: site, bytes: NO_BYTES });
        }
      }
      collections.set(kind, collections.get(kind)!.patch(resources, gone));
      origins.set(kind, known.patch(assigned, gone));
    }
    return { ...own, collections, origins };
  }

  /** What a source has sent says more than its copy in the cluster, unless others have joined. */
  #resourceOf(live: LiveObject, isKnown: boolean): Resource | undefined {
    const { objects } = this.#context.cluster;
    const isGenerated = live.selectedAs !== undefined;
    if (isGone(live) || isGenerated) return undefined;
    if (isKnown && !hasMembers(objects, live)) return undefined;
    if (!isShareable(live)) return resourceOfLive(live);
    const workloads = [...workloadsOf(objects, live)].sort((a, b) => a.name < b.name ? -1 : 1);
    const key = workloads.map(({ resourceVersion }) => resourceVersion).join();
    if (this.#folded.get(live)?.key !== key) {
      this.#folded.set(live, { key, resource: withEndpoints(live, workloads) });
    }
    return this.#folded.get(live)!.resource;
  }
}

/** Returns a shared entry as a single receiver has it, with each endpoint labelled by its site. */
function withEndpoints(entry: LiveObject, workloads: readonly LiveObject[]): Resource | undefined {
  const { workloadSelector: _, ...spec } = JSON.parse(entry.spec);
  const endpoints = workloads.map((workload) => {
    const endpoint = JSON.parse(workload.spec);
    const { [SELECTOR_KEY]: _selector, ...labels } = endpoint.labels ?? {};
    labels[SOURCE_LABEL] = sourceLabel(ownerNameOf(workload)!);
    if (workload.isUnhealthy) labels[UNHEALTHY_LABEL] = "true";
    return { ...endpoint, labels };
  });
  return encodeLive(entry, { ...spec, endpoints });
}
