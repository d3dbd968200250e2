/**
 * A site removes a security policy, and another site has sent one with the same name. Deleting the
 * policy would open access until the other is written, and keeping its rules would admit callers
 * that the site has removed. So the policy passes to the other site (the "heir") in one write, in
 * which an `ALLOW` policy gets the heir's rules, or none. `policy_takeover.ts` does the rest. No
 * I/O.
 */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { admitsCallers, findDenials, type Policy } from "../../../core/safety/closed_policies.ts";
import type { SiteName } from "../../../sources/hosts/offer.ts";
import { resourceOfLive } from "../../sink/live/live_resources.ts";
import { type LiveObject, ownerLabel, ownerNameOf } from "../../sink/live/objects.ts";
import type { Departure } from "../../sink/plan/departure.ts";
import { waitMark } from "../lease_offers.ts";
import { markOfLive } from "./copies.ts";
import { compareSites, type OtherSites } from "./other_sites.ts";
import { hasVersionOf, presentObject, unservedAmong } from "./policy_takeover.ts";
import type { Outlook } from "./rule_rights.ts";

export interface PolicyHeirInput extends Pick<Outlook, "objects" | "updates"> {
  readonly sites: OtherSites;
  /** Whether a site's policy may take over, given the site's present grants. Default: true. */
  readonly mayHave?: (site: SiteName, policy: ObjectName) => boolean;
  /** Whether the write that passes a policy may give it the heir's rules. Default: false. */
  readonly mayOpen?: (policy: LiveObject) => boolean;
}

/** Returns undefined if no other site wants the policy's name. */
export function handOverPolicy(live: LiveObject, input: PolicyHeirInput): Departure | undefined {
  const { objects, sites, updates, mayHave = () => true, mayOpen = () => false } = input;
  const policiesOf = (site: SiteName) => sites.siteFacts(site)!.offers!.policies ?? [];
  const versionAt = (site: SiteName) => policiesOf(site).find((one) => keyOf(one) === keyOf(live));
  const identical = new Set(sites.sitesOffering(markOfLive(live, objects)));
  const candidates = [...identical, ...sites.sitesOffering(waitMark(keyOf(live)))]
    .filter((site) => ownerLabel(site) !== live.owner && mayHave(site, versionAt(site) ?? live))
    .sort((a, b) => compareSites(a, b, sites));
  // A policy that its owner has just closed (see below) still has the version of its copies.
  const hasCopy = (site: SiteName): boolean => {
    const version = versionAt(site);
    return identical.has(site) || (version !== undefined && hasVersionOf(version, live));
  };
  const heir = candidates.find(hasCopy) ?? candidates[0];
  if (heir === undefined) return undefined;

  const passed = { successor: heir, handedOver: [live], workloads: [] };
  const resource = resourceOfLive(live);
  const served = resource && { kind: live.kind, name: live.name, resource };
  const isOpen = served !== undefined && admitsCallers(served);
  const next = versionAt(heir) ?? (identical.has(heir) ? served : undefined);
  const isRestrictedBy = (denials: readonly Policy[]): boolean =>
    next !== undefined && findDenials([next], denials).size > 0;

  // The heir must not rely on its copy of a DENY policy that the owner is about to edit.
  const edited = policiesOf(heir).filter((one) => {
    const copied = presentObject(one, objects);
    return copied !== undefined && updates?.has(copied);
  });
  if (isRestrictedBy(edited)) {
    if (isOpen) return { ...passed, successor: ownerNameOf(live)!, copy: { spec: NO_RULES } };
    return { ...passed, copy: {}, dropsVersion: true, awaitsDenials: true };
  }
  const isRestricted = isRestrictedBy(unservedAmong(policiesOf(heir), objects));
  if (identical.has(heir) && !isRestricted) return { ...passed, copy: {} };
  if (!isOpen) return { ...passed, copy: {}, dropsVersion: true };
  const rules = next && !isRestricted && mayOpen(live) ? rulesFor(live, next) : undefined;
  return { ...passed, copy: { spec: rules ? { rules } : NO_RULES }, dropsVersion: true };
}

/** In a merge patch, null removes a field. */
const NO_RULES = { rules: null };

/** Returns the rules of the heir's policy, unless that has another action or other workloads. */
function rulesFor(live: LiveObject, { resource }: Policy): unknown {
  const scopeOf = (spec: object): string =>
    canonicalJson({ action: "ALLOW", ...spec, ...NO_RULES });
  const { spec } = renderResource(resource);
  return scopeOf(spec) === scopeOf(JSON.parse(live.spec)) ? spec["rules"] : undefined;
}
