/** The health of services, in their list and on the overview. */
import {
  healthLabel,
  type HealthState,
  type ServiceHealth,
} from "../../../sites/fleet/service_health.ts";
import {
  describeServiceCounts,
  hasUnnamedAiling,
  tallyServices,
} from "../../../sites/fleet/reported_services.ts";
import { entriesOf } from "../../../core/rollout/overlay.ts";
import { HealthSurvey, type NamedHealth } from "../health_survey.ts";
import {
  badge,
  count,
  detail,
  html,
  link,
  type MarkupContent,
  note,
  section,
  table,
  type Tone,
} from "./markup.ts";
import type { PageInput } from "../page_input.ts";
import { refusalsOf } from "../refused_services.ts";
import { originOf, serviceLink } from "./service_summary.ts";
import { originLinks, siteLink } from "./site_summary.ts";

/** Maximum services listed on the overview. */
const MAX_LISTED = 5;

const TONES: Readonly<Record<HealthState, Tone>> = {
  failing: "bad",
  degraded: "warn",
  suspect: "warn",
  unchecked: "idle",
  healthy: "good",
};

export function healthCell({ state, reason }: ServiceHealth): MarkupContent {
  const label = healthLabel(state).replace(/^./, (first) => first.toUpperCase());
  return [badge({ tone: TONES[state], label }), detail(reason)];
}

/** Returns a badge for each state that some of the services have. */
export function healthCounts(ailing: readonly ServiceHealth[], refused: number): MarkupContent {
  const states = Array.from(
    Map.groupBy(ailing, ({ state }) => state),
    ([state, { length }]) => countBadge(length, healthLabel(state), TONES[state]),
  );
  return [states, refused > 0 && countBadge(refused, "refused", "bad")];
}

function countBadge(number: number, label: string, tone: Tone): MarkupContent {
  return [" ", badge({ tone, label: `${number.toLocaleString("en-US")} ${label}` })];
}

/** Counts the rows of the Services page. The refused services have no version that is served. */
export function countServices(
  { snapshot, fleet }: PageInput,
): { readonly total: number; readonly refused: number } {
  const refused = refusalsOf(fleet, snapshot).filter(({ isServed }) => !isServed).length;
  const served = snapshot === undefined ? 0 : entriesOf(snapshot).size;
  return { total: served + refused, refused };
}

/** Gives the exact counts of the sites whose reports cannot name all of their ailing services. */
export function unnamedNote({ fleet }: PageInput): MarkupContent {
  const sites =
    fleet?.sites.filter(({ isConnected, report }) =>
      isConnected && report?.health !== undefined && hasUnnamedAiling(report.health)
    ) ?? [];
  return sites.slice(0, MAX_LISTED).map((site) =>
    note([
      siteLink(site),
      ` has more problems than its report can name. It counts ${
        describeServiceCounts(tallyServices(site.report!.health!))
      }.`,
    ])
  );
}

export async function ailingServices(input: PageInput): Promise<NamedHealth[]> {
  const { snapshot, sliced } = input;
  return snapshot === undefined ? [] : await sliced(new HealthSurvey(snapshot, input).ailing());
}

export function servicesOverview(ailing: readonly NamedHealth[], input: PageInput): MarkupContent {
  const { snapshot } = input;
  const { total, refused } = countServices(input);
  if (snapshot === undefined || total === 0) return false;
  const all = count(total, "service");
  if (ailing.length + refused === 0) {
    return section("Services", note(`No failure is known among ${all}.`));
  }
  const originLink = originLinks(input);
  const rows = ailing.slice(0, MAX_LISTED).map((one) => [
    serviceLink(one.name),
    healthCell(one),
    originLink(originOf(snapshot, one.name)),
  ]);
  return section(
    "Services",
    html`<p class="tally">${healthCounts(ailing, refused)} of ${all}</p>`,
    rows.length > 0 &&
      table("Failing and degraded services", ["Service", "Health", "Origin"], rows),
    ailing.length + refused > rows.length && note(link("services", "All services")),
  );
}
