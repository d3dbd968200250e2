/**
 * Only the owner's rules are served for a shared host, so a site that has a TLS rule for the host
 * may be in it only while the cluster's rules encrypt the same calls. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { ServedRule } from "../../../core/safety/resolve/destination.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findTlsOrder, isRule } from "../../../core/safety/resolve/tls_waits.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { portNumbersOf } from "../../../sources/hosts/definition.ts";
import { hasTlsFor } from "../../../sources/hosts/shared_tls.ts";
import { withReferences } from "../../sink/live/cluster_change.ts";
import { type LiveObject, ownerLabel, ownerNameOf } from "../../sink/live/objects.ts";
import { servedRulesFor } from "../../sink/order/cluster_destination.ts";
import { rulesInHandover } from "../../sink/plan/departure.ts";
import { adoptedMark } from "../lease_offers.ts";
import { liveDefinitionOf } from "./definition.ts";
import { readSites } from "./offers.ts";
import { sentFor } from "./shared_tls.ts";
import type { SiteInput } from "./site_verdict.ts";

/**
 * Returns the key of a site's rule whose TLS the endpoints of `sent` would lack in another site's
 * entry. A site that is not a member yet relies on no rule that may be about to go.
 */
export function findLackingRule(
  sent: Resource,
  shared: LiveObject,
  isMember: boolean,
  input: SiteInput,
): string | undefined {
  const rules = shared.hosts.flatMap((host) => sentFor(RULE, host, input));
  if (rules.length === 0) return undefined;
  const ports = portNumbersOf(liveDefinitionOf(shared));
  // A rule for only a port that the site has yet to get leaves its served version as it is.
  const isForShared = shared.hosts.some((host) => ports.some((one) => hasTlsFor(rules, host, one)));
  if (!isForShared) return undefined;
  const asNew = (kind: string, resource: Resource) =>
    withReferences({ kind, name: resource.name, live: undefined, resource });
  const entry = asNew(SERVICE_ENTRY, sent);
  const lasts = ({ name, isForeign }: ServedRule): boolean =>
    isForeign === true && !isUnwanted(name, shared, input);
  const waits = findTlsOrder([entry, ...rules.map((rule) => asNew(RULE, rule))], {
    servedOf: () => undefined,
    workloadsOf: () => [],
    ownHosts: () => [],
    rulesFor: (host) =>
      servedRulesFor(input.objects, ownerLabel(input.owner), host)
        .filter((rule) => isMember || lasts(rule)),
    objectsFor: (kind) => [{
      kind,
      name: shared.name,
      spec: JSON.parse(shared.spec),
      isForeign: true,
    }],
  }, (one) => !isRule(one));
  const rule = waits.get(entry);
  return rule && keyOf(rule);
}

/** Whether an entry's owner has only inherited a rule, and has no TLS of its own. */
function isUnwanted(name: string, shared: LiveObject, { objects, siteFacts }: SiteInput): boolean {
  const uid = objects.get(RULE, name)?.uid;
  if (!rulesInHandover(shared).some((rule) => rule.uid === uid)) return false;
  if (siteFacts(ownerNameOf(shared)!)?.offers?.marks.has(adoptedMark(uid!))) return false;
  return !readSites(objects, shared, siteFacts).owner.hasTls;
}
