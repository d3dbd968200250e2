/**
 * A site that may send ServiceEntries but no DestinationRules can still have a service with `tls`.
 * Its entry must wait for the rule, so the receiver has to see that rule. It therefore requests the
 * site's DestinationRules all the same, and refuses each of them. No I/O.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { refusalFor } from "../../grants/remedies.ts";
import type { SourceGrants } from "../../grants/rights.ts";
import type { AcceptedPush, RefusedResource } from "../../ingest/received.ts";

/** Whether a source with these `kinds` may send entries without their rules. Absent allows all. */
export function lacksRuleGrant(kinds: readonly string[] | undefined): boolean {
  return kinds !== undefined && kinds.includes(SERVICE_ENTRY) && !kinds.includes(RULE);
}

/** Returns a push of any other kind as it is. */
export function withRulesRefused(push: AcceptedPush, grants: SourceGrants): AcceptedPush {
  if (push.kindName !== RULE) return push;
  const reason = "this source may not send DestinationRules";
  const cause = refusalFor({ reason, grant: ["kinds", RULE] }, grants);
  const refused = [...push.resources, ...push.refused ?? []].map((
    { resource },
  ): RefusedResource => ({
    resource: referencesOfResource(RULE, resource).encrypts ? resource : withoutContent(resource),
    cause,
    hasRefusedEndpoints: false,
  }));
  return { ...push, resources: [], refused };
}

/** Such a site does without its other rules for good, so none of its changes may depend on them. */
function withoutContent(rule: Resource): Resource {
  return { ...rule, bytes: new Uint8Array() };
}
