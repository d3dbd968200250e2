/**
 * Withdraws unhealthy WorkloadEntries. They are edited instead of deleted, so no mass-deletion guard
 * on their way has anything to hold.
 */
import { namespaceOf, type Resource, REVISION_LABEL } from "../../base/model/resource.ts";
import { withWithdrawal } from "../../base/model/workload_health.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";
import { mcpResourceCodec, workloadEntryCodec } from "../../base/wire/messages.ts";
import type { Decision } from "./fail_open.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";

/** The withdrawals of a service, as if no other selected its WorkloadEntries. */
export interface Proposal {
  readonly decision: Decision;
  /** The names of the entries, by the indexes that `decision` uses. */
  readonly workloads: readonly string[];
  /** The unhealthy entries, by index. The other withdrawn ones are new, and wait for their check. */
  readonly failed: ReadonlyMap<number, number>;
}

/**
 * Returns the final decision of each service. An entry can only leave all services that select it,
 * so it stays unless each of them withdraws it. That keeps every service's fail-open guarantee.
 */
export function agreeOnWithdrawals(
  proposals: ReadonlyMap<string, Proposal>,
  selecting: (workload: string) => readonly string[],
): Map<string, Decision> {
  const proposed = new Set<string>();
  for (const [service, { decision, workloads }] of proposals) {
    for (const index of decision.withdrawn) proposed.add(`${service} ${workloads[index]}`);
  }
  const decisions = new Map<string, Decision>();
  for (const [service, { decision, workloads, failed }] of proposals) {
    const withdrawn = new Set(decision.withdrawn);
    let { failOpen } = decision;
    for (const index of decision.withdrawn) {
      const workload = workloads[index]!;
      const user = selecting(workload).find((other) => !proposed.has(`${other} ${workload}`));
      if (user === undefined) continue;
      withdrawn.delete(index);
      if (!failed.has(index)) continue;
      failOpen ??= `WorkloadEntry ${workload} stays in service, because ${user} still uses it ` +
        "(give both services the same check, or WorkloadEntries of their own)";
    }
    const waiting = decision.waiting.intersection(withdrawn);
    decisions.set(service, { ...decision, withdrawn, waiting, failOpen });
  }
  return decisions;
}

/**
 * Returns a WorkloadEntry in a form that gets no traffic. Ambient mode ignores the health of an
 * entry, so it also loses the labels by which services select it.
 */
export const asWithdrawn: (workload: Resource) => Resource = cachedByIdentity(withdrawnForm);

function withdrawnForm({ name, bytes }: Resource): Resource {
  const { metadata, body } = mcpResourceCodec.decode(bytes);
  const { labels, annotations, createTime } = metadata!;
  const namespace = namespaceOf(name);
  const revision = labels[REVISION_LABEL];
  const edited = {
    namespace,
    name: name.slice(namespace.length + 1),
    labels: revision === undefined ? {} : { [REVISION_LABEL]: revision },
    annotations: withWithdrawal(annotations, labels),
  };
  const spec = workloadEntryCodec.pack({ ...workloadEntryCodec.decode(body!.value), labels: {} });
  return encodeResource(edited, spec, createTime);
}
