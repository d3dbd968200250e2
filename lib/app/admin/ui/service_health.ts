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
import { describeShares, type Shares } from "../../../sites/fleet/shares.ts";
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
import type { TroubledService, TroubleState } from "../service_states.ts";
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

const TROUBLES: Readonly<Record<TroubleState, { tone: Tone; words: string }>> = {
  failing: { tone: "bad", words: "failing" },
  refused: { tone: "bad", words: "refused" },
  delayed: { tone: "warn", words: "not delivered" },
  degraded: { tone: "warn", words: "degraded" },
  warned: { tone: "warn", words: "with a finding" },
  filtered: { tone: "warn", words: "without a sink" },
};

export function healthCell({ state, reason }: ServiceHealth): MarkupContent {
  const label = healthLabel(state).replace(/^./, (first) => first.toUpperCase());
  return [badge({ tone: TONES[state], label }), detail(reason)];
}

export function sharesDetail(shares: Shares | undefined): MarkupContent {
  if (shares === undefined) return false;
  const text = describeShares(shares);
  return detail(shares.machinesStandIn ? html`<b class="verb warn">${text}</b>` : text);
}

export function healthCounts(troubled: readonly TroubledService[]): MarkupContent {
  return Array.from(Map.groupBy(troubled, ({ state }) => state), ([state, { length }]) => {
    const { tone, words } = TROUBLES[state];
    return [" ", badge({ tone, label: `${length.toLocaleString("en-US")} ${words}` })];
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
        describeServiceCounts(tallyServices(site.report!.health!))
      }.`,
    ])
  );
}

export function servicesOverview(input: PageInput): MarkupContent {
  const { snapshot, ailing, verdicts } = input;
  if (snapshot === undefined || verdicts === undefined) return false;
  const { troubled } = verdicts;
  const total = input.status.services?.count ?? 0;
  if (total === 0) return false;
  const all = count(total, "service");
  if (troubled.length === 0) {
    return section("Services", note(`No failure is known among ${all}.`), movesNote(input));
  }
  const originLink = originLinks(input);
  const rows = ailing.slice(0, MAX_LISTED).map((one) => [
    serviceLink(one.name),
    healthCell(one),
    originLink(originOf(snapshot, one.name)),
  ]);
  return section(
    "Services",
    html`<p class="tally">${healthCounts(troubled)} of ${all}</p>`,
    rows.length > 0 &&
      table("Failing and degraded services", ["Service", "Health", "Origin"], rows),
    movesNote(input),
    troubled.length > rows.length && note(link("services", "All services")),
  );
}

function movesNote({ status }: PageInput): MarkupContent {
  const moving = status.services?.listed.filter(({ shares }) => shares) ?? [];
  return moving.slice(0, MAX_LISTED).map(({ name, shares }) =>
    note([serviceLink(name), ` is moving: ${describeShares(shares!)}.`])
  );
}
