/** A service keeps a route once its only endpoint was replaced. That is no difference from the files. */
import { MCP_RESOURCE_TYPE_URL } from "../../../base/model/kind.ts";
import { addedWeights, ReplacementRoutes } from "../../../core/safety/replacement_routes.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import { Collection, type Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { DiffSide } from "./side.ts";

/** Returns `side`, with those routes of `other` if it is a configuration and `other` is served. */
export function withServedReplacements(side: DiffSide, other: DiffSide): DiffSide {
  if (side.configuration === undefined || other.configuration !== undefined) return side;
  const files = collectionsOf(side);
  const kept = new ReplacementRoutes().keep(addedWeights(collectionsOf(other), files), files);
  if (kept === files) return side;
  const own = new Map(
    side.objects.filter(({ kind }) => kind === ROUTE).map((one) => [one.resource.name, one]),
  );
  const routes = Array.from(kept.get(ROUTE)!, (resource) => ({
    ...own.get(resource.name),
    kind: ROUTE,
    resource,
  }));
  return { ...side, objects: [...side.objects.filter(({ kind }) => kind !== ROUTE), ...routes] };
}

function collectionsOf({ objects }: DiffSide): Collections {
  return new Map([SERVICE_ENTRY, ROUTE].map((kind) => {
    const own = objects.filter((one) => one.kind === kind && one.source === undefined);
    return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, own.map(({ resource }) => resource))];
  }));
}
