/**
 * In ambient mode, a tunnelled endpoint answers with the replica's identity, but ztunnel expects an
 * identity from the ServiceEntry's own namespace. This adds the replica's identity to the entry's
 * `subjectAltNames`.
 *
 * The owner of a shared entry may be offline or have no tunnel, so every replica does this. All
 * replicas read the identities from the tunnels' Leases, and so agree even while only some replicas
 * are in the mesh.
 */
import { forEachConcurrently } from "../../../../base/util/semaphore.ts";
import { sameStrings } from "../../../../base/util/text.ts";
import { coveringHosts } from "../../../../core/convert/analysis/visibility_index.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import { namespaceOf } from "../../../../base/model/resource.ts";
import { type LiveObject, plannedOf } from "../../../sink/live/objects.ts";
import { entranceOf, type PlannedObject } from "../../../sink/live/placement.ts";
import { list } from "../../../sink/live/spec_summary.ts";
import { MAX_SLOW } from "../../../sink/write/step_queue.ts";
import { liveRulesFor } from "../../../sink/workloads/label_users.ts";
import { Writer } from "../../../sink/write/writer.ts";
import { SERVICE_ENTRY } from "../../../../core/snapshot/instances.ts";
import type { TunnelContext } from "../context.ts";
import type { MeshEntry } from "./findings.ts";
import { entriesSelecting, isOwnedEntry, selectedBy } from "./selection.ts";

export class EntryNames {
  readonly #context: TunnelContext;
  readonly #clusterDomain: () => string;
  /** The mesh identity in each tunnel's Lease that has one, by source. */
  readonly #identities = new Map<string, string>();
  /** The names of the entries that may lack a name. */
  readonly #outdated = new Set<string>();
  /** The entries that the last sweep would have changed. Watches may lag, so two must agree. */
  #due: ReadonlySet<LiveObject> = new Set();
  readonly #failures = new Map<LiveObject, Finding>();

  constructor(context: TunnelContext, clusterDomain: () => string) {
    const { cluster, directory } = this.#context = context;
    this.#clusterDomain = clusterDomain;
    const sources = new Map<string, string>();
    directory.observe((name) => {
      this.#identities.delete(sources.get(name) ?? "");
      sources.delete(name);
      const tunnel = directory.records.get(name)?.tunnel;
      if (tunnel?.identity === undefined) return;
      sources.set(name, tunnel.source);
      this.#identities.set(tunnel.source, tunnel.identity);
    });
    cluster.subscribe((live) => {
      if (this.#identities.size === 0) return;
      for (const { name } of this.#affectedBy(live)) this.#outdated.add(name);
    });
  }

  get findings(): Finding[] {
    return [...this.#failures.values()];
  }

  /** Returns the names to add to an entry. `inline` is the identity behind its inline endpoints. */
  namesFor(entry: PlannedObject, inline: string | undefined): string[] {
    const { cluster: { objects }, leases } = this.#context;
    const tunnels = selectedBy(objects, entry).flatMap(({ tunnel }) => tunnel ?? []);
    const current = tunnels.map(({ identity }) => identity);
    const next = tunnels.filter(({ receiver }) => receiver === leases.namespace)
      .map(({ source }) => this.#identities.get(source));
    const names = [inline, ...current, ...next].filter((one) => one !== undefined);
    const own = list(entry.spec.subjectAltNames);
    if (names.length > 0 && own.length === 0) names.push(...this.#backendNames(entry));
    return [...new Set(names)].filter((name) => !own.includes(name)).sort();
  }

  /** Returns the entries whose clients would reject this identity at a WorkloadEntry. */
  rejecting(workload: PlannedObject, identity: string | undefined): LiveObject[] {
    if (identity === undefined) return [];
    return entriesSelecting(this.#context.cluster.objects, workload).filter((entry) =>
      !entry.addedNames?.includes(identity) &&
      !list(JSON.parse(entry.spec).subjectAltNames).includes(identity)
    );
  }

  /** Await it before these objects move to a replica with this identity. */
  async prepare(objects: readonly LiveObject[], identity: string | undefined): Promise<void> {
    if (identity === undefined) return;
    await this.#write(new Set(objects.flatMap((one) => this.rejecting(plannedOf(one), identity))));
  }

  /** Adds the names that recent changes call for. */
  async follow(): Promise<void> {
    const { objects } = this.#context.cluster;
    const entries = [...this.#outdated].flatMap((name) => objects.get(SERVICE_ENTRY, name) ?? []);
    this.#outdated.clear();
    const lacksName = (entry: LiveObject): boolean =>
      this.#wantedBy(entry).some((name) => !entry.addedNames?.includes(name));
    await this.#write(entries.filter(isOwnedEntry).filter(lacksName));
  }

  /** Removes the names that are no longer needed, and repeats refused writes. */
  async sweep(): Promise<void> {
    const { cluster, onProblems } = this.#context;
    const entries = this.#candidates();
    // Every replica must see the same rules.
    for (const namespace of new Set(entries.map(({ name }) => namespaceOf(name)))) {
      await cluster.watch({ kind: "DestinationRule", namespace });
    }
    const due = entries.filter((one) => !sameStrings(one.addedNames ?? [], this.#wantedBy(one)));
    const confirmed = due.filter((one) => this.#due.has(one));
    this.#due = new Set(due);
    const solved = [...this.#failures.keys()].filter((one) => !this.#due.has(one));
    for (const entry of solved) this.#failures.delete(entry);
    if (solved.length > 0) onProblems();
    await this.#write(confirmed);
  }

  meshEntries(): MeshEntry[] {
    const { objects } = this.#context.cluster;
    return this.#candidates().flatMap((entry) => {
      const members = entry.tunnel ? [entry] : selectedBy(objects, plannedOf(entry));
      return members.some(({ tunnel }) => tunnel?.identity) ? { entry, members } : [];
    });
  }

  /** Returns the entries that have or may need names. Without a mesh, there are none. */
  #candidates(): LiveObject[] {
    const hasMesh = this.#identities.size > 0;
    return this.#context.cluster.objects.ofKind(SERVICE_ENTRY)
      .filter((one) => one.addedNames ?? (hasMesh && (one.hasSelector ?? one.tunnel)))
      .filter(isOwnedEntry)
      .toArray();
  }

  #affectedBy(live: LiveObject): LiveObject[] {
    if (live.kind === SERVICE_ENTRY) return [live];
    if (live.rule?.serverNames !== undefined) return this.#candidates();
    return live.tunnel ? entriesSelecting(this.#context.cluster.objects, plannedOf(live)) : [];
  }

  #wantedBy(entry: LiveObject): string[] {
    return this.namesFor(plannedOf(entry), entry.tunnel?.identity);
  }

  /**
   * A rule that originates TLS and names no certificate takes the entry's names. With the identity
   * alone, its clients would reject the backend.
   * https://istio.io/latest/docs/reference/config/networking/destination-rule/#ClientTLSSettings
   */
  #backendNames({ spec }: PlannedObject): string[] {
    const hosts = list(spec.hosts).map((host) => String(host).toLowerCase());
    return hosts.flatMap((host) => [host, ...coveringHosts(host), "*"])
      .flatMap((host) => liveRulesFor(this.#context.cluster.objects, host, this.#clusterDomain()))
      .flatMap(({ rule }) => rule!.serverNames ?? [])
      .flatMap((name) => name || hosts);
  }

  async #write(entries: Iterable<LiveObject>): Promise<void> {
    const { cluster, onProblems } = this.#context;
    await forEachConcurrently(entries, MAX_SLOW, async (entry) => {
      const writer = new Writer(cluster, entry.owner!, cluster.signal, undefined);
      const result = await writer.move(entry, entranceOf(entry.tunnel));
      if (typeof result !== "object") return;
      const message = `its subjectAltNames cannot follow its tunnels: ${result.problem.message}`;
      this.#failures.set(entry, { ...result.problem, message });
      onProblems();
    });
  }
}
