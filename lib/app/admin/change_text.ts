/** Names the resources of a change in the same way on the pages and in the terminal. */
import type { ChangeEvent } from "./event_schema.ts";

export interface ChangedGroup {
  readonly verb: "removed" | "changed" | "added";
  /** The first of `count`. ServiceEntries go without their kind. */
  readonly names: readonly string[];
  readonly count: number;
}

export function changedGroups(resources: ChangeEvent["resources"]): ChangedGroup[] {
  const verbs = ["removed", "changed", "added"] as const;
  return verbs.filter((verb) => resources[verb].count > 0).map((verb) => ({
    verb,
    names: resources[verb].names.map((name) =>
      name.replace(/^ServiceEntry\//, "").replace(/^(\w+)\/(?=.*\/)/, "$1 ")
    ),
    count: resources[verb].count,
  }));
}
