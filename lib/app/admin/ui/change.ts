/** The diff of two snapshots: services by their keys, and other objects by their fields. */
import { keyOf } from "../../../base/model/blocks.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { truncate } from "../../../base/util/text.ts";
import { type FieldChange, fieldChanges } from "../../../core/convert/field_changes.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { FINGERPRINTS } from "../../../core/config/secrets.ts";
import { formatCauses } from "../../../base/model/cause.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { Json, JsonObject } from "../../../base/wire/proto_json.ts";
import type { ChangeEvent } from "../events.ts";
import { changedNames, responses } from "./history.ts";
import {
  action,
  age,
  code,
  count,
  facts,
  html,
  link,
  type MarkupContent,
  note,
  utc,
} from "./markup.ts";
import { adminCommand, type Page, PAGE_SIZE, paged } from "./page.ts";
import type { PageInput } from "../page_input.ts";
import { compareServices, type ServiceState } from "../description/compare.ts";
import type { ServiceChange } from "../description/schema.ts";
import { stateOfSnapshot } from "../description/snapshot_state.ts";
import { changeLines, headlineOf } from "../description/text.ts";
import { withBackends } from "./backends.ts";

/** Limits for one resource. The command on the page prints the complete diff. */
const MAX_FIELDS = 40;
const MAX_VALUE_LENGTH = 600;

interface Changed {
  readonly kind: string;
  readonly name: string;
  readonly before: Resource | undefined;
  readonly after: Resource | undefined;
}

/** Compares `from` with `to`. Without `from`, it compares `to` with the snapshot before it. */
export async function changePage(input: PageInput): Promise<Page> {
  const { status, query, sources, now, sliced } = input;
  const to = query["to"] ?? "";
  const events = sources.events({});
  // Sequence numbers start again with the process, so an old link must match the ID too.
  const event = events.find(({ seq, id }) => String(seq) === query["seq"] && id === to);
  const from = query["from"] ?? await previousId(to, event, input);
  const heading = [
    html`<h1>Change ${code(to.slice(0, 16))}</h1>`,
    event && facts({
      Published: [age(event.at, now), ` ago, at ${utc(Date.parse(event.at))}`],
      Cause: formatCauses(event.causes),
      Responses: responses(event.answers),
    }),
  ];
  const page = (...content: MarkupContent[]): Page => (
    { title: "Change", fixed: true, content: [heading, content] }
  );
  const before = from && await sources.rollout.find(from);
  const after = before && to && await sources.rollout.find(to);
  if (typeof before !== "object" || typeof after !== "object") {
    const why = from === undefined && event !== undefined
      ? "There is no earlier snapshot to compare with. "
      : "One of the two snapshots is not stored, so the fields cannot be compared. ";
    const names = event && html`<p>${changedNames(event, PAGE_SIZE)}</p>`;
    return {
      ...page(note([why, link("history", "History")]), names),
      ...(!event && { status: 404 }),
    };
  }
  const resources = resourcesBetween(before, after);
  const services = await sliced(compareServices({
    before: stateAtSites(before, input),
    after: stateAtSites(after, input),
    objects: resources,
    edited: after.services.diff(before.services).changed.map(({ name }) => name),
    secrets: FINGERPRINTS,
  }));
  const explained = new Set(services.flatMap(({ objects }) => objects));
  const others = resources.filter((one) => !explained.has(keyOf(one)));
  const changes = [...services, ...others];
  const { items, pager } = paged(changes, "change", query);
  const headline = headlineOf(services, others.length) || "No service or object changed";
  return page(
    note([headline, " since ", code(before.id), "."]),
    changedSettings(before, after),
    await sliced(diffs(items, input)),
    pager,
    action({
      purpose: "Roll back to the earlier snapshot, until you unpin it",
      command: adminCommand(status, "snapshots", "pin", before.id),
    }),
    changes.length > 0 && action({
      purpose: "Print the complete diff",
      command: adminCommand(status, "snapshots", "diff", before.id, after.id),
    }),
  );
}

async function previousId(
  id: string,
  event: ChangeEvent | undefined,
  { sources }: PageInput,
): Promise<string | undefined> {
  const previous = event && sources.events({}).find(({ seq }) => seq === event.seq - 1);
  if (previous !== undefined) return previous.id;
  const stored = await sources.snapshots();
  const at = stored.findIndex((one) => id !== "" && one.id.startsWith(id));
  return at < 0 ? undefined : stored[at + 1]?.id;
}

function stateAtSites(snapshot: Snapshot, { fleet }: PageInput): ServiceState {
  const state = stateOfSnapshot(snapshot);
  if (fleet === undefined) return state;
  return {
    ...state,
    object: (name) => {
      const fields = state.object(name);
      return fields && { ...fields, spec: withBackends(fields.spec as JsonObject) };
    },
  };
}

/** Lists removals first, because they are the likeliest cause of an outage. */
function resourcesBetween(from: Snapshot, to: Snapshot): Changed[] {
  const all = [...to.collections].flatMap(([kind, now]) => {
    const old = from.collections.get(kind)!;
    const { changed, removed } = now.diff(old);
    return [...removed, ...changed.map(({ name }) => name)]
      .map((name) => ({ kind, name, before: old.get(name), after: now.get(name) }));
  });
  return all.sort((a, b) => Number(a.after !== undefined) - Number(b.after !== undefined));
}

/** Names only the sections, because a setting such as a webhook URL can hold a secret. */
function changedSettings({ settings: a }: Snapshot, { settings: b }: Snapshot): MarkupContent {
  const keys = Object.keys({ ...a, ...b }) as (keyof typeof a)[];
  const changed = keys.filter((key) => canonicalJson([a[key]]) !== canonicalJson([b[key]]));
  return changed.length > 0 && note(`Changed settings: ${changed.join(", ")}.`);
}

function* diffs(
  changes: readonly (ServiceChange | Changed)[],
  input: PageInput,
): Generator<void, MarkupContent> {
  const all: MarkupContent[] = [];
  for (const change of changes) {
    const [verb, kind, lines] = "verb" in change
      ? [change.verb, "service", keyLines(change)]
      : [verbOf(change), change.kind, fieldLines(change, input)];
    const title = html`<h2><span class="verb ${verb}">${verb}</span> ${kind} ${change.name}</h2>`;
    all.push(html`<article class="diff">${title}${lines}</article>`);
    yield;
  }
  return all;
}

function verbOf({ before, after }: Changed): ServiceChange["verb"] {
  return before === undefined ? "added" : after === undefined ? "removed" : "changed";
}

function keyLines(change: ServiceChange): MarkupContent {
  const lines = changeLines(change);
  const markups = {
    removed: (line: string) => html`<del>- ${line}</del>`,
    added: (line: string) => html`<ins>+ ${line}</ins>`,
    changed: (line: string) => html`<samp>~ ${line}</samp>`,
  };
  return [lines.slice(0, MAX_FIELDS).map(markups[change.verb]), moreFields(lines.length)];
}

function moreFields(total: number): MarkupContent {
  return total > MAX_FIELDS && note(`${count(total - MAX_FIELDS, "more field")} changed.`);
}

function fieldLines({ before, after }: Changed, input: PageInput): MarkupContent {
  const shown = (one: Resource | undefined) =>
    FINGERPRINTS.hideInRule(comparable(one, input)) as JsonObject;
  let fields: FieldChange[];
  try {
    fields = fieldChanges(shown(before), shown(after));
  } catch (error) {
    return note(`The fields cannot be compared: ${errorMessage(error)}`);
  }
  const text = (path: string, value: Json) =>
    `${path}: ${truncate(JSON.stringify(value), MAX_VALUE_LENGTH)}`;
  return [
    fields.slice(0, MAX_FIELDS).map(({ path, old, new: now }) => [
      old !== undefined && html`<del>- ${text(path, old)}</del>`,
      now !== undefined && html`<ins>+ ${text(path, now)}</ins>`,
    ]),
    moreFields(fields.length),
  ];
}

/** An absent resource has empty sections, so that each field of the other side gets a line. */
function comparable(resource: Resource | undefined, { fleet }: PageInput): JsonObject {
  if (resource === undefined) return { metadata: {}, spec: {} };
  const { metadata: { name: _, namespace: __, ...metadata }, spec } = renderResource(resource);
  return { metadata, spec: fleet === undefined ? spec : withBackends(spec) };
}
