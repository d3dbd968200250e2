/**
 * When an edit changes an endpoint's label from `blue` to `green`, a stage lists that address
 * twice, once with each label, because the old route needs the one and the new route the other.
 * Stages identify an endpoint by its address and ports, so the two copies (forms) would collide.
 * This file gives each form an id of its own, so that the next stage can keep both.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import type { LayoutEndpoint, LayoutEndpoints } from "./layout.ts";

/** Returns the id for a further form of the endpoint that has `id`. */
export function idOfForm(id: string, { labels }: LayoutEndpoint): string {
  return `${id} ${canonicalJson(labels)}`;
}

/**
 * Keeps each distinct form, because routes may need any. Several forms come from a stage, or from
 * an entry that is served under its old and its new name. In `served`, the new name must come
 * first. A form with the wanted labels gets the id of the wanted endpoint.
 */
export function distinctForms(
  served: readonly [string, LayoutEndpoint][],
  wanted: LayoutEndpoints,
): LayoutEndpoints {
  const forms = new Map<string, LayoutEndpoint>();
  const byPlace = new Multimap<LayoutEndpoint>();
  for (const [id, endpoint] of served) {
    const { firstId } = endpoint.inline!;
    const isCovered = byPlace.get(firstId).values().some((one) => hasLabels(one, endpoint.labels));
    if (forms.has(id) && isCovered) continue;
    forms.set(forms.has(id) ? idOfForm(id, endpoint) : id, endpoint);
    byPlace.add(firstId, endpoint);
  }
  for (const [id, endpoint] of [...forms]) {
    const { firstId } = endpoint.inline!;
    const first = forms.get(firstId)!;
    const goal = wanted.get(firstId);
    if (wanted.has(id) || goal === undefined || hasLabels(goal, first.labels)) continue;
    if (hasLabels(goal, endpoint.labels)) forms.set(firstId, endpoint).set(id, first);
  }
  return forms;
}
