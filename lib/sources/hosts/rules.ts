/**
 * Only the DestinationRules and VirtualServices of a host's owner are served. This file decides
 * what happens to another site's rule for that host: the rule is left out if the owner has an equal
 * rule, and blocked otherwise.
 */
import type { Offer } from "./offer.ts";
import { entryOf, type SiteVerdict } from "./verdict.ts";

/** `Owner` is whatever the caller uses to identify the entry of another site. */
export type RuleVerdict<Owner> =
  /** The rule is for no host of another site, so it is served as sent. */
  | { readonly is: "own" }
  /** The owner has an equal rule, which is served in its place. */
  | { readonly is: "equal"; readonly host: string; readonly owner: Owner }
  | { readonly is: "blocked"; readonly host: string; readonly owner: Owner };

/**
 * Returns the offer of another site whose rules replace those of this offer's site. A site that
 * could not join the owner's entry has its rules replaced too, because they would act on the other
 * sites' traffic.
 */
export function ruleOwnerOf<O extends Offer>(offer: O, verdict: SiteVerdict<O>): O | undefined {
  const owner = entryOf(verdict)?.owner ?? rivalToJoin(verdict);
  return owner?.site === offer.site ? undefined : owner;
}

function rivalToJoin<O extends Offer>(verdict: SiteVerdict<O>): O | undefined {
  if (verdict.is !== "blocked" || verdict.cause.is !== "conflict") return undefined;
  const { rival, obstacle } = verdict.cause;
  return ["differs", "full", "limited", "primary"].includes(obstacle.is) ? rival : undefined;
}

/** `ownerOf` gives the owner of each host that the rule's site has joined or lost. */
export function judgeRule<Owner>(
  hosts: readonly string[],
  ownerOf: (host: string) => Owner | undefined,
  hasEqualRule: (owner: Owner) => boolean,
): RuleVerdict<Owner> {
  for (const host of hosts) {
    const owner = ownerOf(host);
    if (owner !== undefined) return { is: hasEqualRule(owner) ? "equal" : "blocked", host, owner };
  }
  return { is: "own" };
}
