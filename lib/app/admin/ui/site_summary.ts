/** The parts of a site's description that several pages show. */
import type { FleetSite, SiteState } from "../../../base/model/fleet.ts";
import { truncate } from "../../../base/util/text.ts";
import { countBroken } from "../../../sites/fleet/harm.ts";
import {
  age,
  href,
  html,
  link,
  type Markup,
  type MarkupContent,
  prose,
  type State,
} from "./markup.ts";
import type { PageInput } from "../page_input.ts";

export const SITE_BADGES: Readonly<Record<SiteState, State>> = {
  error: { tone: "bad", label: "Error" },
  disconnected: { tone: "warn", label: "Disconnected" },
  invited: { tone: "idle", label: "Invited" },
  revoked: { tone: "idle", label: "Revoked", isImposed: true },
  ok: { tone: "good", label: "OK" },
};

/** A disconnected site is as urgent as an error if its services have gone with it. */
export function siteBadge(site: FleetSite): State {
  const state = SITE_BADGES[site.state];
  return site.state === "disconnected" && countBroken(site) > 0 ? { ...state, tone: "bad" } : state;
}

export const NO_REPORT = "no report";

/** Longer names are cut, except on the site's own page. In UTF-16 code units. */
const MAX_NAME_LENGTH = 80;

/** The URL has the full name, because a short one can become ambiguous. */
export function siteUrl({ source }: FleetSite): string {
  return href("site", { name: source });
}

export function siteName({ name }: FleetSite): string {
  return truncate(name, MAX_NAME_LENGTH);
}

export function siteLink(site: FleetSite): Markup {
  return link(siteUrl(site), siteName(site));
}

/** Returns a function that links the site of a source. Any other name is returned as it is. */
export function originLinks({ fleet }: PageInput): (origin: string) => MarkupContent {
  const sites = new Map(fleet?.sites.map((site) => [site.source, site]));
  return (origin) => {
    const site = sites.get(origin);
    return site === undefined ? origin : siteLink(site);
  };
}

export function lastContactOf(
  { state, isConnected, lastContact }: FleetSite,
  now: number,
): MarkupContent {
  if (isConnected) return "now";
  if (lastContact !== undefined) return [age(lastContact, now), " ago"];
  return state === "invited" ? "never" : "unknown";
}

export const INCOMPLETE = "The list of sites is incomplete";

export function incompleteNotice({ fleet }: PageInput): MarkupContent {
  return fleet?.incomplete !== undefined &&
    html`<p class="alert warn"><b>${INCOMPLETE}:</b> ${prose(fleet.incomplete)}</p>`;
}
