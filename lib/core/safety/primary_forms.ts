/**
 * The files list every endpoint of a service with `healthCheck.primary`, but an edge sends only the
 * one that it has chosen, and that choice's weight in the route. A destination that has any such
 * form of the files therefore lacks nothing.
 */
import type { Resource } from "../../base/model/resource.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import type { Collections } from "../snapshot/collection.ts";
import { editEntry } from "../snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import { ROUTE } from "./stages/objects.ts";
import { isPrimaryEntry, type SwitchWeights, withSwitchWeights } from "./switch_weights.ts";

/** Bounds the work of a dry run. No database has as many machines that could be its primary. */
const MAX_FORMS = 16;

/**
 * Yields the objects with the first endpoint of each such service, then with the second, and so on.
 * The routes have the weights that `weightsOf` returns for their names. Without such a service, it
 * yields nothing.
 */
export function* primaryForms(
  files: Collections,
  weightsOf: (route: string) => SwitchWeights,
): Generator<Collections> {
  const entries = files.get(SERVICE_ENTRY);
  const primaries = [...entries ?? []].filter(isPrimaryEntry);
  if (primaries.length === 0) return;
  const weighted = withWeights(files, weightsOf);
  for (let index = 0; index < MAX_FORMS; index++) {
    const chosen = primaries.flatMap((entry) => withOnly(entry, index) ?? []);
    if (chosen.length === 0) return;
    yield new Map(weighted).set(SERVICE_ENTRY, entries!.patch(chosen, []));
  }
}

/** Gives each VirtualService the weights that `weightsOf` returns for its name. */
export function withWeights(
  objects: Collections,
  weightsOf: (route: string) => SwitchWeights,
): Collections {
  const routes = objects.get(ROUTE);
  if (routes === undefined) return objects;
  const weighted = Array.from(routes, (one) => withSwitchWeights(one, weightsOf(one.name)));
  return new Map(objects).set(ROUTE, routes.patch(weighted, []));
}

function withOnly(entry: Resource, index: number): Resource | undefined {
  const decoded = decodeEntry(entry);
  const endpoint = decoded?.entry.endpoints[index];
  return endpoint && editEntry(entry, decoded!, { endpoints: [endpoint] });
}
