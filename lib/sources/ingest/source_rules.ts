/**
 * A source's namespaces and grants come from `receive.from` if it connects to this instance, and
 * from `include` if it is pulled. This file tells the kinds of source apart by their names, and
 * looks up the settings of each.
 */
import { SITE_SCHEME } from "../../base/model/fleet.ts";
import { sourceRule } from "../../base/model/identity_pattern.ts";
import type { ReceiveSettings, SourceRule, SourceSettings } from "../../base/model/settings.ts";

/** The settings that determine which sources are allowed. */
export interface SourceRules {
  readonly receive?: ReceiveSettings;
  readonly pull: readonly SourceSettings[];
  /** The registered kinds of source, whose names are `<kind>://…`. Default: `xds`. */
  readonly kinds?: readonly string[];
  /** The suffix that completes short hosts in traffic rules. Without it they stay short. */
  readonly domain?: string;
}

/** A source's name, and how it was established (`uri`, `dns`, `token` and so on). */
export interface NamedSource {
  readonly name: string;
  readonly namedBy?: string | undefined;
}

/** The settings that apply to one source. */
export interface SourcePolicy extends Omit<SourceRule, "source"> {
  /** The pattern of the rule that matched an inbound source. */
  readonly source?: string;
  /** How long the source is kept while disconnected, in milliseconds. Undefined means forever. */
  readonly keep?: number | undefined;
}

/** Whether the name belongs to an entry of `include`, even one that has been removed. */
export function isPulled(name: string, { kinds = ["xds"] }: Pick<SourceRules, "kinds">): boolean {
  return kinds.some((kind) => name.startsWith(`${kind}://`));
}

/** Whether the name is that of an HA pair (`receive.from[].site`). */
export function isSite(name: string): boolean {
  return name.startsWith(SITE_SCHEME);
}

const AUTHENTICATED_METHODS: ReadonlySet<string> = new Set(["uri", "dns", "token", "jwt"]);

/**
 * Whether a name established by this method is authenticated, so that no other source can claim it.
 * True for `uri`, `dns`, `token` and `jwt`; false for `instance` and `address`.
 */
export function isAuthenticated(namedBy: string | undefined): boolean {
  return AUTHENTICATED_METHODS.has(namedBy ?? "");
}

/** Returns the source name under which an HA pair's resources are served and stored. */
export function siteSourceName(site: string): string {
  return SITE_SCHEME + site;
}

/** Returns the policy of a source, or undefined if no rule allows it. */
export function policyOf(
  { name, namedBy }: NamedSource,
  rules: SourceRules,
): SourcePolicy | undefined {
  const { receive, pull } = rules;
  if (isPulled(name, rules)) {
    // The other keys of an entry belong to its kind, even if they are named like grants.
    const entry = pull.find(({ url }) => url === name);
    return entry && { namespaces: entry.namespaces };
  }
  if (receive === undefined) return undefined;
  if (isSite(name)) {
    const rule = receive.from.find(({ site }) => site && siteSourceName(site) === name);
    if (rule === undefined) return undefined;
    const { source: _, site: _site, ...grants } = rule;
    return grants;
  }
  const rule = sourceRule(receive.from, name, namedBy);
  return rule && { ...rule, keep: receive.keep };
}
