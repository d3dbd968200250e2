/** The table of blocked objects, for the overview and the page of a service. */
import { PAGE_SIZE, type PageInput } from "./page.ts";
import { age, type Content, note, prose, section, table } from "./markup.ts";
import { listBlocked, placeOfBlock } from "../blocked.ts";
import { explainBlock, keyOf } from "../../model/blocks.ts";

export function blockedSection({ sources, now }: PageInput, name?: string): Content {
  const { count, objects } = listBlocked(sources.blocked?.() ?? [], PAGE_SIZE, name);
  const rows = objects.map((one) => [
    keyOf(one),
    placeOfBlock(one),
    one.code,
    age(one.since, now),
    prose(explainBlock(one)),
  ]);
  return count > 0 && section(
    "Blocked objects",
    table("Causes of blocked objects", ["Object", "At", "Cause", "For", "Detail"], rows),
    count > objects.length && note(`${count - objects.length} more are not listed.`),
  );
}
