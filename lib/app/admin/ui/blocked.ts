/** The table of blocked objects, for the overview and the page of a service. */
import { PAGE_SIZE } from "./page.ts";
import type { PageInput } from "../page_input.ts";
import { age, type MarkupContent, note, prose, section, table } from "./markup.ts";
import { originLinks } from "./site_summary.ts";
import { listBlocked } from "../blocked.ts";
import type { BlockedList } from "../blocked_schema.ts";
import { BLOCKED_TITLE } from "../holders.ts";
import { Mentions } from "../mentions.ts";
import { keyOf } from "../../../base/model/blocks.ts";

/** The blocked objects that a page lists, and the problems that it has explained so far. */
export interface PageProblems {
  readonly blocked: BlockedList;
  readonly mentions: Mentions;
}

/** `name` selects the objects of one service. `section` tells a reader where they are listed. */
export function pageProblems(
  { status, sources }: PageInput,
  { name, section = BLOCKED_TITLE }: { readonly name?: string; readonly section?: string } = {},
): PageProblems {
  const blocked = listBlocked(sources.blocked?.() ?? [], PAGE_SIZE, name);
  return { blocked, mentions: new Mentions(status, blocked.objects, section) };
}

export function blockedSection(
  { blocked: { count, objects }, mentions }: PageProblems,
  input: PageInput,
): MarkupContent {
  const originLink = originLinks(input);
  const details = mentions.blockDetails("the alert of the hold on the overview");
  const rows = objects.map((one, at) => [
    keyOf(one),
    one.destination ?? ["here, from ", originLink(one.source!)],
    one.code,
    age(one.since, input.now),
    prose(details[at]!.text),
  ]);
  return count > 0 && section(
    BLOCKED_TITLE,
    table("Causes of blocked objects", ["Object", "At", "Cause", "For", "Detail"], rows),
    count > objects.length && note(`The first ${objects.length} of ${count}.`),
  );
}
