/**
 * Builds the message for an object that exceeds its source's grants. The remedy in the message is
 * usually the `pinnace grant` command or the setting that would allow the object.
 */
import { matchesAny } from "../../base/util/pattern.ts";
import { SYSTEM_NAMESPACES } from "../../base/model/grants.ts";
import { nearest } from "../../base/util/nearest.ts";
import type { GrantKey, SourceGrants, Violation } from "./rights.ts";
import type { BlockCause } from "../../base/model/blocks.ts";
import { GENERATED_KINDS } from "../../base/model/generated_names.ts";
import { leadsToCaller, LOOPBACK_REMEDY } from "../../base/model/loopback_endpoint.ts";
import { invitedSiteOf } from "../../base/model/fleet.ts";

/** The flags of `pinnace grant`, by the key in `receive.from`. */
export const FLAGS: Readonly<Record<GrantKey, string>> = {
  namespaces: "--namespace",
  kinds: "--kind",
  hosts: "--host",
  addresses: "--address-range",
  gateways: "--gateway",
  metadata: "--metadata",
  fields: "--field",
  endpointRanges: "--endpoint-range",
  allowEndpoints: "--allow-endpoint",
  objects: "--max-objects",
  endpoints: "--max-endpoints",
};

/** The characters of the items in one remedy, which must fit into `pinnace fleet`'s report. */
const MAX_ITEMS_LENGTH = 230;

type Grant = Violation["grant"];

/** `all` has the other violations that the service needs grants for. The remedy covers those that fit. */
export function refusalFor(
  violation: Violation,
  grants: SourceGrants,
  all: readonly Violation[] = [],
): BlockCause {
  const { reason, grant, isHostLost, alternative } = violation;
  const refusal = {
    code: "rejected",
    reason: `${reason} [receive/grant]`,
    ...(isHostLost && { isHostLost }),
    ...(isHostLost && [violation, ...all].every(endsWithOtherOwner) && { awaitsFreeHost: true }),
  } as const;
  const remedy = remedyWithoutGrant(violation, grants);
  if (remedy !== undefined) return { ...refusal, remedy };
  const grantable = all.filter((one) => remedyWithoutGrant(one, grants) === undefined);
  const needed = [grant, ...furtherGrants(grant, grantable)];
  const settings = Array.from(
    Map.groupBy(needed, ([key]) => key),
    ([key, some]) => `\`${settingFor(key, some.map(([, item]) => item), grants)}\``,
  );
  const setting = `${settings.join(" and ")} in the source's entry of receive.from`;
  // The rule of an invited site has its exact name. `pinnace grant` cannot change any other rule.
  const site = invitedSiteOf(grants.source);
  const command = `\`pinnace grant ${site} ${needed.map(flagFor).join(" ")}\``;
  const release = isHostLost ? " have that owner give up the host; to share it," : "";
  const lead = alternative ?? ownRemedy(grant, grants) + release;
  return {
    ...refusal,
    remedy: `${lead} have it granted at the receiver: ${
      grants.isInvited && site ? command : setting
    }`,
  };
}

function endsWithOtherOwner({ variant, isHostWithdrawn }: Violation): boolean {
  return variant === "ofOtherOwner" && !isHostWithdrawn;
}

/** Granting a mistyped namespace would publish the service where nobody looks for it. */
function ownRemedy([key, item]: Grant, { namespaces }: SourceGrants): string {
  const named = key === "namespaces" ? namespaces.filter((one) => !one.includes("*")) : [];
  const meant = nearest(item, named);
  return meant === undefined
    ? "change or remove it, or"
    : `did you mean the namespace ${meant}? Only if not,`;
}

/** Returns the remedy for a violation whose grant cannot be given, or would not make it work. */
export function remedyWithoutGrant(
  { grant: [key, item], remedy }: Violation,
  { isInvited }: SourceGrants,
): string | undefined {
  const isEndpoint = key === "allowEndpoints" || key === "endpointRanges";
  // With such a grant, every pod would call itself.
  if (isEndpoint && leadsToCaller(item)) return LOOPBACK_REMEDY;
  const isReserved = isInvited && key === "namespaces" && matchesAny(SYSTEM_NAMESPACES, item);
  return isReserved
    ? "move it to a namespace of the site, because no site can have this one"
    : remedy;
}

/** Operators paste the command, and the item is a peer's text. */
export function isPlain([, item]: Grant): boolean {
  return /^(?!-)[\w./:*-]+$/.test(item);
}

export function flagFor(grant: Grant): string {
  return `${FLAGS[grant[0]]} ${isPlain(grant) ? `'${grant[1]}'` : "…"}`;
}

/** Leaves out the hosts of other owners, because only a reason that says so may offer to share one. */
function furtherGrants(first: Grant, all: readonly Violation[]): Grant[] {
  const owned = all.filter(({ isHostLost }) => isHostLost !== undefined);
  const excluded = new Set([first, ...owned.map(({ grant }) => grant)].map(flagFor));
  const further: Grant[] = [];
  let length = first[1].length;
  for (const { grant } of all) {
    const flag = flagFor(grant);
    if (excluded.has(flag) || !isPlain(grant)) continue;
    length += flag.length + " ".length;
    if (length > MAX_ITEMS_LENGTH) break;
    excluded.add(flag);
    further.push(grant);
  }
  return further;
}

/** Keeps what the source may do already, because a list that is set allows nothing else. */
function settingFor(key: GrantKey, items: readonly string[], grants: SourceGrants): string {
  if (key === "objects" || key === "endpoints") return `quota: { ${key}: ${items[0]} }`;
  const implied = {
    namespaces: ["*"],
    kinds: GENERATED_KINDS,
    hosts: grants.confined ? [] : ["*"],
    gateways: grants.confined ? [] : grants.namespaces.map((one) => `${one}/*`),
    addresses: [],
    metadata: [],
    fields: [],
    endpointRanges: [],
    allowEndpoints: [],
  };
  const current = grants[key]?.length ? grants[key] : implied[key];
  const shown = current.length > 5 ? ["…"] : current.map((one) => JSON.stringify(one));
  return `${key}: [${[...shown, ...items.map((one) => JSON.stringify(one))].join(", ")}]`;
}
