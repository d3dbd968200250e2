/**
 * An istiod has only the objects of its revision, and those that pass the labels of its `peers`
 * rule. So an edit of labels can give it a service, or take one away, just as a new host does.
 */
import { hasLabels } from "../../../base/model/in_service.ts";
import { isOfRevision, REVISION_LABEL } from "../../../base/model/resource.ts";
import type { StringMap } from "../../../base/wire/messages.ts";

/** The `labels` of the rules in `peers`. */
export type LabelFilters = readonly StringMap[];

/** Tells whether one kind of istiod has an object with these labels. */
export type View = (labels: StringMap) => boolean;

/** Returns a view for each kind of istiod that objects with these labels tell apart. */
export function viewsOf(all: readonly StringMap[], filters: LabelFilters): View[] {
  const revisions = new Set([undefined, ...all.map((labels) => labels[REVISION_LABEL])]);
  const passed = filters.filter((filter) => all.some((labels) => hasLabels({ labels }, filter)));
  return [...revisions].flatMap((revision) =>
    [{}, ...passed].map((filter): View => (labels) =>
      isOfRevision(labels, revision) && hasLabels({ labels }, filter)
    )
  );
}

/** Returns a text that is equal for the labels of objects that are in the same views. */
export function viewKeyOf(labels: StringMap, filters: LabelFilters): string {
  const passed = filters.flatMap((filter, at) => hasLabels({ labels }, filter) ? [at] : []);
  return [labels[REVISION_LABEL] ?? "", ...passed].join();
}
