/**
 * A security policy can pass to a site that is disconnected, and so has no replica to write it.
 * Every replica therefore writes such policies from the site's Lease. Each write names the version
 * that it replaces, so only one replica's write takes effect.
 */
import { keyOf } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { closedCause, type Policy } from "../../core/safety/closed_policies.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { problem, RULES } from "../sink/findings.ts";
import type { Write } from "../sink/plan/plan.ts";
import { Writer } from "../sink/write/writer.ts";
import type { ReplicaContext } from "./delivery.ts";
import type { LeaseRecord } from "./lease_records.ts";
import { holderOf, offersIn } from "./lease_rules.ts";
import {
  isTakingOver,
  planTakeovers,
  type PolicyTakeover,
  unservedAmong,
} from "./sharing/policy_takeover.ts";

/** The time between checks without an event, in milliseconds. A Lease expires without one. */
const RECHECK_INTERVAL = 10_000;

const MAX_FINDINGS = 50;

export class AbsentPolicies {
  findings: readonly Finding[] = [];
  readonly #context: ReplicaContext;
  /** Aborted when there may be work. */
  #idle = new AbortController();

  /** Runs as long as the cluster. */
  constructor(context: ReplicaContext) {
    const { cluster, directory } = this.#context = context;
    cluster.subscribe((live) => {
      if (isPolicy(live)) this.#idle.abort(null);
    });
    directory.observe((name) => {
      if (this.#isAbsentWithPolicies(directory.records.get(name))) this.#idle.abort(null);
    });
    cluster.signal.addEventListener("abort", () => this.#idle.abort(null), { once: true });
    cluster.repeat(() => this.#checkAndWait(), 0);
  }

  async #checkAndWait(): Promise<void> {
    const { cluster: { clock }, directory, onProblems } = this.#context;
    const idle = this.#idle = new AbortController();
    const failures: Finding[] = [];
    for (const record of [...directory.records.values()]) {
      if (!this.#isAbsentWithPolicies(record)) continue;
      failures.push(...await this.#check(record!), ...this.#closedFindings(record!));
    }
    const findings = failures.slice(0, MAX_FINDINGS);
    if (JSON.stringify(findings) !== JSON.stringify(this.findings)) {
      this.findings = findings;
      onProblems();
    }
    await clock.sleep(RECHECK_INTERVAL, idle.signal);
  }

  #isAbsentWithPolicies(record: LeaseRecord | undefined): boolean {
    return record?.role === "owner" && record.offers?.policies !== undefined &&
      this.#context.directory.holderOf(record) === undefined;
  }

  /** Resolves with the findings of the writes that failed. */
  async #check({ name: lease, owner, offers }: LeaseRecord): Promise<Finding[]> {
    const { cluster, directory, leases, log } = this.#context;
    const policies = offers!.policies!;
    for (const { kind, name } of policies) {
      await cluster.watch({ kind, namespace: namespaceOf(name) });
    }
    if (this.#writesFor(owner, policies).length === 0) return [];
    // The watch of the Leases may lag behind a site that has returned with other policies.
    const latest = await leases.getEffective(lease, cluster.signal);
    if (holderOf(latest, directory.now) !== undefined) return [];
    const writer = new Writer(cluster, owner, cluster.signal, undefined);
    const failures: Finding[] = [];
    for (const write of this.#writesFor(owner, offersIn(latest)?.policies ?? [])) {
      const result = await writer.write(write);
      if (typeof result !== "object") continue;
      if ("problem" in result) failures.push(result.problem);
      else log.info("wrote an absent site's policy", { source: owner, object: keyOf(write) });
    }
    return failures;
  }

  /** A connected site is told why its policy admits nobody. For an absent one, `status` says so. */
  #closedFindings({ owner, offers }: LeaseRecord): Finding[] {
    return [...this.#takeoversOf(owner, offers!.policies!)].flatMap(
      ([policy, { denial, write }]) => {
        if (denial === undefined || write !== undefined) return [];
        const { reason, remedy } = closedCause(denial);
        return problem(RULES.nameConflict, policy, reason, `at ${owner}, ${remedy}`);
      },
    );
  }

  #writesFor(site: string, policies: readonly Policy[]): Write[] {
    return [...this.#takeoversOf(site, policies).values()].flatMap(({ write }) => write ?? []);
  }

  #takeoversOf(site: string, policies: readonly Policy[]): Map<Policy, PolicyTakeover> {
    const { cluster: { objects }, mayHave } = this.#context;
    const own = policies.filter((one) => isTakingOver(one, site, objects) && mayHave(site, one));
    if (own.length === 0) return new Map();
    return planTakeovers(own, unservedAmong(policies, objects), objects);
  }
}
