/** The overview: alerts, the diagram, the rollout and the latest changes. */
import { duration } from "../../base/display.ts";
import { truncate } from "../../base/text.ts";
import { formatCauses } from "../../model/cause.ts";
import type { Consumer } from "../consumer.ts";
import type { Status } from "../status.ts";
import { diagram } from "./diagram.ts";
import { changedNames, changeTable } from "./history.ts";
import { lackingServices } from "./holders.ts";
import {
  action,
  age,
  badge,
  code,
  commas,
  type Content,
  count,
  facts,
  href,
  html,
  link,
  type Markup,
  note,
  section,
  table,
  type Tone,
} from "./markup.ts";
import type { Page, PageInput } from "./page.ts";
import { type Problem, problemsOf } from "./problems.ts";
import { serviceLink } from "./service_summary.ts";

/** Further problems are listed by title only, so that the diagram stays in reach. */
const MAX_DETAILED = 5;
const MAX_LISTED = 50;
const MAX_REASON_LENGTH = 800;

export function overviewPage(input: PageInput): Page {
  const problems = problemsOf(input);
  const rest = problems.slice(MAX_DETAILED);
  const titles = rest.slice(0, MAX_LISTED).map(({ title, more }) =>
    more ? link(more, title) : title
  );
  return {
    title: "Overview",
    content: [
      html`<h1 class="unseen">Overview</h1>`,
      section(
        "Alerts",
        problems.length === 0 && html`<p class="alert good"><b>Nothing needs attention.</b></p>`,
        problems.slice(0, MAX_DETAILED).map((one) => alertCard(one, input)),
        rest.length > 0 && note(["Also: ", commas(titles, MAX_LISTED, rest.length)]),
      ),
      section("Delivery", diagram(input)),
      rolloutSection(input.status.rollout),
      section(
        "Latest changes",
        changeTable(input.status.events, input),
        note(link("history", "All changes")),
      ),
    ],
  };
}

function alertCard(problem: Problem, input: PageInput): Markup {
  const { tone, title, reason, since, consumers, more } = problem;
  const lasting = since !== undefined && html`<span>for ${age(since, input.now)}</span>`;
  const details = facts({
    Why: truncate(reason, MAX_REASON_LENGTH),
    Lacks: consumers && lacking(consumers),
    "Last change": consumers && lastChange(since, input),
  });
  return html`
    <article class="alert ${tone}">
      <div class="title"><h3>${title}</h3>${lasting}${more && link(more, "Details")}</div>
      ${details}${problem.action && action(problem.action)}
    </article>
  `;
}

function lacking(consumers: readonly Consumer[]): Content {
  const names = consumers.map(lackingServices).find((one) => one.length > 0);
  return names && commas(names.slice(0, 5).map(serviceLink), 5, names.length);
}

/** Describes the latest change, and counts the others since the problem began. */
function lastChange(since: string | undefined, { sources, now }: PageInput): Content {
  const [event, ...earlier] = sources.events({});
  if (event === undefined || event.causes.some(({ kind }) => kind === "start")) return false;
  const diff = link(href("change", { seq: event.seq, to: event.id }), "Show the diff");
  const missed = earlier.filter(({ at }) => since !== undefined && at >= since).length;
  const others = missed > 0 && [", or ", link("history", count(missed, "earlier change"))];
  const cause = formatCauses(event.causes);
  return [changedNames(event), ", ", age(event.at, now), ` ago, by ${cause}. `, diff, others];
}

const PHASE_TONES: Readonly<Record<string, Tone>> = {
  settled: "good",
  stopped: "bad",
  manual: "warn",
};

function rolloutSection({ waves }: Status["rollout"]): Content {
  if (waves.length < 2) return false;
  const rows = waves.map(({ wave, phase, snapshot, streams, waitingFor, holdLeftMs, parked }) => [
    wave,
    badge({ tone: PHASE_TONES[phase] ?? "idle", label: phase }),
    code(snapshot.slice(0, 8)),
    streams,
    [
      holdLeftMs !== undefined && `${duration(holdLeftMs)} left. `,
      waitingFor.length > 0 && ["Waiting for ", commas(waitingFor, 3), ". "],
      parked && ["Parked: ", commas(parked.resources, 3, parked.count), "."],
    ],
  ]);
  const columns = ["Wave", "Phase", "Snapshot", "Streams", "Detail"];
  return section("Rollout", table("Waves", columns, rows));
}
