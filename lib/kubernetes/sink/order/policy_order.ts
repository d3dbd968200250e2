/**
 * Orders the writes of AuthorizationPolicies, so that none allows a request that is denied both
 * before and after the edit. Does no I/O.
 *
 * A request passes if no DENY policy matches it, and an ALLOW policy does or none applies. Denials
 * therefore grow first and shrink last, and a workload gets its new ALLOW policies before it loses
 * the old ones. https://istio.io/latest/docs/reference/config/security/authorization-policy/
 */
import { AUTHORIZATION_POLICY } from "../../../base/model/kind.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { renderResource } from "../../../core/convert/render.ts";
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { ClusterChange } from "../live/cluster_change.ts";
import { encodeLive } from "../live/live_resources.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import { list } from "../live/spec_summary.ts";

/** In the order of their writes. */
export const POLICY_PHASES = [
  "denyMore",
  "createAllowances",
  "editAllowances",
  "movePolicies",
  "endAllowances",
  "denyLess",
] as const;

interface Policy {
  /** A CUSTOM policy can only deny too. */
  readonly denies: boolean;
  /** Everything but the rules: the action and the workloads. */
  readonly scope: string;
  /** Each is JSON. */
  readonly rules: ReadonlySet<string>;
}

function policyOf({ rules, action = "ALLOW", ...rest }: Readonly<Record<string, unknown>>): Policy {
  return {
    denies: action !== "ALLOW",
    scope: canonicalJson({ action, ...rest }),
    rules: new Set(list(rules).map((rule) => canonicalJson(rule))),
  };
}

const livePolicy = cachedByIdentity(({ spec }: LiveObject) => policyOf(JSON.parse(spec)));
const wantedPolicy = cachedByIdentity((one: Resource) => policyOf(renderResource(one).spec));

function versionsOf({ live, resource }: ClusterChange): [Policy | undefined, Policy | undefined] {
  return [live && !isGone(live) ? livePolicy(live) : undefined, resource && wantedPolicy(resource)];
}

export function policyPhaseOf(change: ClusterChange): typeof POLICY_PHASES[number] {
  const [before, after] = versionsOf(change);
  if (before === undefined) return after?.denies ? "denyMore" : "createAllowances";
  if (after === undefined) return before.denies ? "denyLess" : "endAllowances";
  if (before.scope !== after.scope) {
    return after.denies && !before.denies ? "endAllowances" : "movePolicies";
  }
  if (!after.denies) return "editAllowances";
  return after.rules.isSubsetOf(before.rules) ? "denyLess" : "denyMore";
}

/** Writes a DENY policy that gains and loses rules twice: first with the old rules kept. */
export class PolicyUnions {
  /**
   * For each wanted policy, the digest of the live version whose rules it has kept. It keeps those
   * of no later version, because a webhook may change rules.
   */
  readonly #widened = new WeakMap<Resource, string>();

  /** Returns the batch, in which such a write keeps the old rules if `changes` have a further policy. */
  widen<Step extends ClusterChange & { readonly isDryRun?: boolean }>(
    batch: readonly Step[],
    changes: readonly (readonly ObjectName[])[],
  ): readonly Step[] {
    const isPolicy = ({ kind }: ObjectName) => kind === AUTHORIZATION_POLICY;
    if (!batch.some(isPolicy) || changes.flat().filter(isPolicy).length < 2) return batch;
    return batch.map((step) => {
      const union = isPolicy(step) && !step.isDryRun && this.#unionOf(step);
      return union ? { ...step, resource: union } : step;
    });
  }

  #unionOf(change: ClusterChange): Resource | undefined {
    const [before, after] = versionsOf(change);
    if (before === undefined || !after?.denies || policyPhaseOf(change) !== "denyMore") return;
    const { digest } = change.live!;
    const first = this.#widened.get(change.resource!) ?? digest;
    if (before.rules.isSubsetOf(after.rules) || first !== digest) return undefined;
    this.#widened.set(change.resource!, digest);
    const rules = Array.from(after.rules.union(before.rules), (rule) => JSON.parse(rule));
    return encodeLive(change.live!, { ...JSON.parse(change.live!.spec), rules });
  }
}
