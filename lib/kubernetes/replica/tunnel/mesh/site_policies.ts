/**
 * In ambient mode, only granted namespaces may call a site's tunnel ports. This keeps one
 * AuthorizationPolicy for each site up to date, and tells when a port is safe to open.
 *
 * Only the replica that holds a site's tunnel updates the policy's callers, because other replicas
 * may have other settings, or no site records yet. A source without a tunnel has no open port, so
 * its policy can wait.
 */
import { forEachConcurrently } from "../../../../base/util/semaphore.ts";
import { policyOf, type SourceRules } from "../../../../sources/ingest/source_rules.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { PortLease } from "../../../../sites/tunnel/port_table.ts";
import { ApiError } from "../../../api/errors.ts";
import { MAX_SLOW } from "../../../sink/write/step_queue.ts";
import type { TunnelContext } from "../context.ts";
import type { ClusterPorts } from "../ports.ts";
import { portLeaseName, readPort, tunnelLeaseName } from "../records.ts";
import { omittedCallers, unwritablePolicy, withdrawnCallers } from "./findings.ts";
import { callersOf, excessCallers, type Policy } from "./policy.ts";
import type { Protection } from "./protection.ts";

/** The time before a refused write is tried again, in milliseconds. */
const RETRY_AFTER = 5000;

/** An edit that races with a write is noticed after this time, in milliseconds. */
const RECHECK_AFTER = 60_000;

/** The head start of a policy over the endpoints with its new ports, in milliseconds. */
const PROPAGATION = 500;

/** The last attempt for one source. */
interface Attempt {
  /** Another is due when the policy, or one of the other inputs, changes. */
  readonly policy: Policy | undefined;
  readonly inputs: readonly unknown[];
  readonly retryAt: number;
  /** The time at which the first attempt has reached ztunnel. */
  readonly readyAt: number;
  readonly finding: Finding | undefined;
  /** Whether a refused write has left a caller in the policy that has no grant. */
  readonly admitsOthers: boolean;
}

export interface SitePoliciesOptions {
  readonly context: TunnelContext;
  readonly protection: Pick<Protection, "state" | "policies">;
  readonly ports: ClusterPorts;
  readonly rules: () => SourceRules;
  /** The identity of this replica in the Leases of tunnels. */
  readonly holder: string;
}

/** A source whose tunnel reaches this replica. Its policy has the name of its Lease. */
export interface Site {
  readonly source: string;
  readonly leaseName: string;
}

export class SitePolicies {
  readonly #options: SitePoliciesOptions;
  readonly #attempts = new Map<Site, Attempt>();
  /** When this replica's last addition or restriction of each port has reached ztunnel. */
  readonly #portsReadyAt = new Map<number, number>();
  #pruneFailures: readonly Finding[] = [];

  constructor(options: SitePoliciesOptions) {
    this.#options = options;
  }

  get findings(): Finding[] {
    const own = [...this.#attempts.values()].flatMap(({ finding }) => finding ?? []);
    return [...own, ...this.#pruneFailures];
  }

  findingOf(site: Site): Finding | undefined {
    return this.#attempts.get(site)?.finding;
  }

  /** Whether a site's policy has been updated since its tunnel arrived, or that was refused. */
  isReady(site: Site): boolean {
    return this.#now >= (this.#attempts.get(site)?.readyAt ?? Infinity);
  }

  /**
   * Whether the site's policy has no revoked caller, and ztunnel has had time to learn the port.
   */
  mayOpen(site: Site, port: number): boolean {
    return this.#attempts.get(site)?.admitsOthers === false &&
      this.#now >= (this.#portsReadyAt.get(port) ?? -Infinity);
  }

  /** Sends no request unless something has changed. */
  async update(sites: ReadonlySet<Site>): Promise<void> {
    const { state } = this.#options.protection;
    for (const site of this.#attempts.keys()) {
      if (!sites.has(site)) this.#attempts.delete(site);
    }
    if (state.is !== "protected") return;
    const due = [...sites].filter((site) => this.#isDue(site, state.baseline));
    await forEachConcurrently(due, MAX_SLOW, (site) => this.#update(site, state.baseline));
  }

  /** Removes from every site's policy the ports that the site no longer has. */
  async prune(): Promise<void> {
    const { context, protection: { state, policies } } = this.#options;
    if (state.is !== "protected") return;
    const failures: Finding[] = [];
    for (const known of policies.all().filter(({ isOfSite }) => isOfSite)) {
      const { name, from } = known;
      const ports = await this.#keptPorts(known);
      if (ports.length === known.ports.length) continue;
      try {
        await policies.write(context, { name, known, baseline: state.baseline }, { from, ports });
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        failures.push(unwritablePolicy(name, error.message));
      }
    }
    this.#pruneFailures = failures;
  }

  /** The watch may not have brought a new port yet, so a loss is confirmed by a read. */
  async #keptPorts({ name, ports }: Policy): Promise<number[]> {
    const { cluster, directory, leases } = this.#options.context;
    const isKept = (lease: PortLease | undefined): boolean =>
      lease !== undefined && lease.releasedAt === undefined && tunnelLeaseName(lease.site) === name;
    const lost = new Set<number>();
    for (const port of ports) {
      if (isKept(directory.records.get(portLeaseName(port))?.port)) continue;
      const lease = await leases.get(portLeaseName(port), cluster.signal);
      if (!isKept(lease && readPort(lease))) lost.add(port);
    }
    return ports.filter((port) => !lost.has(port));
  }

  get #now(): number {
    return this.#options.context.cluster.clock.now();
  }

  #inputsOf(site: Site, baseline: Policy): unknown[] {
    const { ports, rules } = this.#options;
    return [baseline, rules().receive?.from, this.#isHeldElsewhere(site), ...ports.of(site.source)];
  }

  #isHeldElsewhere({ leaseName }: Site): boolean {
    const { context: { directory }, holder } = this.#options;
    return (directory.records.get(leaseName)?.tunnel?.holder ?? holder) !== holder;
  }

  #isDue(site: Site, baseline: Policy): boolean {
    const { policies } = this.#options.protection;
    const last = this.#attempts.get(site);
    if (last === undefined || this.#now >= last.retryAt) return true;
    const inputs = this.#inputsOf(site, baseline);
    return last.policy !== policies.get(site.leaseName) || inputs.length !== last.inputs.length ||
      inputs.some((input, index) => input !== last.inputs[index]);
  }

  async #update(site: Site, baseline: Policy): Promise<void> {
    const { context, protection: { policies }, rules } = this.#options;
    const { source, leaseName: name } = site;
    const inputs = this.#inputsOf(site, baseline);
    const known = policies.get(name);
    const ports = this.#options.ports.of(source).map(({ port }) => port);
    // Tunnels need a certificate, and its URIs and DNS names are matched alike.
    const { from, omitted } = callersOf(policyOf({ name: source, namedBy: "uri" }, rules()));
    let finding = omitted.length > 0 ? omittedCallers(source, omitted) : undefined;
    let retryAt = this.#now + RECHECK_AFTER;
    const last = this.#attempts.get(site);
    const added = ports.filter((port) => !known?.ports.includes(port));
    const excess = known ? excessCallers(known, { from }) : [];
    const changed = excess.length > 0 ? ports : added;
    let admitsOthers = false;
    for (const port of changed) this.#portsReadyAt.set(port, Infinity);
    try {
      // A replica that is about to take over from one outside the mesh finds no policy.
      const isWriter = !this.#isHeldElsewhere(site) ||
        (last === undefined && added.length > 0);
      const target = { name, known, baseline };
      if (isWriter && !await policies.write(context, target, { from, ports })) return;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      admitsOthers = excess.length > 0;
      finding = admitsOthers
        ? withdrawnCallers(name, excess, error.message)
        : unwritablePolicy(name, error.message);
      retryAt = this.#now + RETRY_AFTER;
    } finally {
      for (const port of changed) this.#portsReadyAt.set(port, this.#now + PROPAGATION);
    }
    const readyAt = last?.readyAt ??
      ports.reduce((at, port) => Math.max(at, this.#portsReadyAt.get(port) ?? at), this.#now);
    const policy = policies.get(name);
    this.#attempts.set(site, { policy, inputs, retryAt, readyAt, finding, admitsOthers });
  }
}
