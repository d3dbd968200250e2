/** The list of published changes, and of the stored snapshots from before this process started. */
import { duration } from "../../../base/util/display.ts";
import { type Cause, formatCauses } from "../../../base/model/cause.ts";
import { changedGroups } from "../change_text.ts";
import type { PrimarySwitch } from "../checks.ts";
import type { ChangeEvent } from "../events.ts";
import type { ListedSnapshot } from "../sources.ts";
import {
  age,
  badge,
  code,
  commas,
  count,
  detail,
  href,
  html,
  link,
  type MarkupContent,
  note,
  section,
  table,
} from "./markup.ts";
import { type Page, PAGE_SIZE, paged } from "./page.ts";
import type { PageInput } from "../page_input.ts";

export async function historyPage(input: PageInput): Promise<Page> {
  const { items, pager } = paged(
    withSwitches(input.sources.events({}), input),
    "history",
    input.query,
  );
  const stored = await input.sources.snapshots();
  return {
    title: "History",
    content: [
      html`<h1>History</h1>`,
      section("Changes since the start", changeTable(items, input), pager),
      stored.length > 0 && section("Stored snapshots", snapshotTable(stored, input)),
    ],
  };
}

/** A primary switches without a publication, so this adds the switches. The newest comes first. */
export function withSwitches(
  events: readonly ChangeEvent[],
  { sources }: PageInput,
  isWanted: (service: string) => boolean = () => true,
): (ChangeEvent | PrimarySwitch)[] {
  const switches = sources.switches?.().filter(({ service }) => isWanted(service)) ?? [];
  return [...switches, ...events].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
}

export function changeTable(
  events: readonly (ChangeEvent | PrimarySwitch)[],
  { now, fleet }: PageInput,
): MarkupContent {
  if (events.length === 0) return note("Nothing has been published yet.");
  const names = new Map(fleet?.sites.map(({ source, name }) => [source, name]));
  const withSiteName = (cause: Cause): Cause =>
    cause.kind === "source" ? { ...cause, name: names.get(cause.name) ?? cause.name } : cause;
  const cellsOf = (event: ChangeEvent): MarkupContent[] => [
    changedNames(event),
    formatCauses(event.causes.map(withSiteName)),
    responses(event.answers),
    link(href("change", { seq: event.seq, to: event.id }), ["Diff ", code(event.id.slice(0, 8))]),
  ];
  const rows = events.map((event) => [
    [age(event.at, now), " ago"],
    ..."seq" in event ? cellsOf(event) : switchCells(event),
  ]);
  return table("Changes", ["When", "What changed", "Cause", "Responses", "Snapshot"], rows);
}

function switchCells({ service, from, to }: PrimarySwitch): MarkupContent[] {
  const text = html`<b class="verb changed">switched</b> ${service} from ${from} to ${to}`;
  return [text, "the check for a primary", false, false];
}

/** Lists the first few changed services and other objects by verb. */
export function changedNames(event: ChangeEvent, limit = 3): MarkupContent {
  // The first event is relative to nothing, although peers may have had all of it before a restart.
  if (event.seq === 1) return `started with ${count(event.resources.added.count, "resource")}`;
  const parts = changedGroups(event).map((group) => [
    html`
      <b class="verb ${group.verb}">${group.verb}</b>
    `,
    commas(group.names, limit, group.count),
  ]);
  return parts.length === 0 ? "no resources" : parts.map((part, at) => [at > 0 && "; ", part]);
}

export function responses(answers: ChangeEvent["answers"]): MarkupContent {
  const { acks, nacks, lost, pending, slowestMs } = answers;
  return [
    nacks > 0 && [badge({ tone: "bad", label: count(nacks, "NACK") }), " "],
    pending > 0 && [badge({ tone: "warn", label: `${pending} pending` }), " "],
    lost > 0 && [badge({ tone: "warn", label: `${lost} lost` }), " "],
    acks > 0 && count(acks, "ACK"),
    acks + nacks + lost + pending === 0 && "none",
    detail(slowestMs !== undefined && `within ${duration(slowestMs)}`),
  ];
}

function snapshotTable(
  stored: readonly ListedSnapshot[],
  { status, now }: PageInput,
): MarkupContent {
  const rows = stored.slice(0, PAGE_SIZE).map(({ id, savedAt, resources, published }, at) => {
    const from = stored[at + 1]?.id;
    return [
      [age(savedAt, now), " ago"],
      [
        code(id),
        published && [" ", badge({ tone: "good", label: "Published" })],
        id === status.rollout.pin?.snapshot && [" ", badge({ tone: "warn", label: "Pinned" })],
      ],
      resources.toLocaleString("en-US"),
      from && link(href("change", { from, to: id }), "Diff to the previous"),
    ];
  });
  return table("Snapshots", ["Saved", "Snapshot", "Resources", "Changes"], rows);
}
