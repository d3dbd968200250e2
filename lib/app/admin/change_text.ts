/** Names the services and other objects of a change in the same way on the pages and in the terminal. */
import type { ChangeEvent } from "./event_schema.ts";

export interface ChangedGroup {
  readonly verb: "removed" | "changed" | "added";
  /** The first of `count`. Services go without a kind. */
  readonly names: readonly string[];
  readonly count: number;
}

const VERBS = ["removed", "changed", "added"] as const;

/** The changes that an instance of 0.10.0 lists lack `otherResources`, and are shown as resources. */
export function changedGroups(
  { resources, services, otherResources }: Pick<
    ChangeEvent,
    "resources" | "services" | "otherResources"
  >,
): ChangedGroup[] {
  return VERBS.map((verb) => {
    const { names = [], count = 0 } = otherResources ? services[verb] : {};
    const others = (otherResources ?? resources)[verb];
    const withKinds = others.names.map((key) => key.replace("/", " "));
    return { verb, names: [...names, ...withKinds], count: count + others.count };
  }).filter(({ count }) => count > 0);
}
