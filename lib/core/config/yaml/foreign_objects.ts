/**
 * Reduces the Kubernetes objects that Pinnace skips to their `apiVersion` and `kind`, before values
 * are built from the parser's events. Their keys and scalars then cannot make the file invalid.
 */
import { type Event, EVENT_ID, getScalarValue } from "js-yaml";
import { isForeignObject } from "../../../base/model/foreign_kinds.ts";

/** The events from `start` up to, but not including, `end`. */
type Range = readonly [start: number, end: number];

/** Returns the events without the content of foreign objects. */
export function withoutForeignContent(text: string, events: Event[]): Event[] {
  if (!text.includes("apiVersion")) return events;
  const dropped: Range[] = [];
  for (let at = 0; at < events.length; at = endOf(events, at)) {
    findContent(text, events, at + 1, false, dropped);
  }
  if (dropped.length === 0) return events;
  let next = 0;
  return events.filter((_, index) => {
    if (index === dropped[next]?.[1]) next++;
    return index < (dropped[next]?.[0] ?? Infinity);
  });
}

/** Adds the entries to drop from the node at `start`, or from its items if it is a `List`. */
function findContent(
  text: string,
  events: readonly Event[],
  start: number,
  isItem: boolean,
  dropped: Range[],
): void {
  if (events[start]?.type !== EVENT_ID.MAPPING) return;
  const scalarAt = (at: number | undefined) => {
    const event = events[at ?? -1];
    return event?.type === EVENT_ID.SCALAR ? getScalarValue(text, event) : undefined;
  };
  const values = new Map<string | undefined, number>();
  const content: Range[] = [];
  let at = start + 1;
  while (events[at]!.type !== EVENT_ID.POP) {
    const [key, value] = [scalarAt(at), endOf(events, at)];
    const end = endOf(events, value);
    values.set(key, value);
    if (key !== "apiVersion" && key !== "kind") content.push([at, end]);
    at = end;
  }
  if (values.has("services") && !isItem) return; // a native document
  const [apiVersion, kind] = [scalarAt(values.get("apiVersion")), scalarAt(values.get("kind"))];
  const items = values.get("items") ?? -1;
  if (kind === "List" && events[items]?.type === EVENT_ID.SEQUENCE) {
    for (let item = items + 1; events[item]!.type !== EVENT_ID.POP; item = endOf(events, item)) {
      findContent(text, events, item, true, dropped);
    }
  }
  if (!isForeignObject({ apiVersion, kind })) return;
  // Another item of the list may refer to an anchor.
  if (isItem && events.slice(start, at).some(hasAnchor)) return;
  for (const range of content) dropped.push(range);
}

function hasAnchor(event: Event): boolean {
  return event.type !== EVENT_ID.ALIAS && "anchorStart" in event && event.anchorStart >= 0;
}

/** Returns the index after the node or document that starts at `start`. */
function endOf(events: readonly Event[], start: number): number {
  let at = start;
  let depth = 0;
  do {
    const { type } = events[at++]!;
    if (type === EVENT_ID.POP) depth--;
    else if (type !== EVENT_ID.SCALAR && type !== EVENT_ID.ALIAS) depth++;
  } while (depth > 0);
  return at;
}
