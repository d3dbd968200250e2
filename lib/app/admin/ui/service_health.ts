/** The health of services, in their list and on the overview. */
import {
  healthLabel,
  type HealthState,
  type ServiceHealth,
} from "../../../sites/fleet/service_health.ts";
import { describeServiceCounts, hasUnnamedAiling } from "../../../sites/fleet/reported_services.ts";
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
import { originOf, serviceLink } from "./service_summary.ts";
import { siteLink } from "./site_summary.ts";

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
export function healthCounts(ailing: readonly ServiceHealth[]): MarkupContent {
  return Array.from(Map.groupBy(ailing, ({ state }) => state), ([state, { length }]) => {
    const label = `${length.toLocaleString("en-US")} ${healthLabel(state)}`;
    return [" ", badge({ tone: TONES[state], label })];
  });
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
        describeServiceCounts(site.report!.health!.counts)
      }.`,
    ])
  );
}

export async function ailingServices(input: PageInput): Promise<NamedHealth[]> {
  const { snapshot, sliced } = input;
  return snapshot === undefined ? [] : await sliced(new HealthSurvey(snapshot, input).ailing());
}

export function servicesOverview(
  ailing: readonly NamedHealth[],
  { snapshot }: PageInput,
): MarkupContent {
  if (snapshot === undefined || entriesOf(snapshot).size === 0) return false;
  const total = count(entriesOf(snapshot).size, "service");
  if (ailing.length === 0) return section("Services", note(`No failure is known among ${total}.`));
  const rows = ailing.slice(0, MAX_LISTED)
    .map((one) => [serviceLink(one.name), healthCell(one), originOf(snapshot, one.name)]);
  return section(
    "Services",
    html`<p class="tally">${healthCounts(ailing)} of ${total}</p>`,
    table("Failing and degraded services", ["Service", "Health", "Origin"], rows),
    ailing.length > rows.length && note(link("services", "All services")),
  );
}
