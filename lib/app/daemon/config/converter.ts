/** Adapts `lib/core/convert` to the loader's `Converter` interface, so neither imports the other. */
import type { Caller } from "../../../base/model/caller.ts";
import type { Converter } from "../../../core/config/converter.ts";
import { Analysis } from "../../../core/convert/analysis/analyse.ts";
import { ConflictFinder } from "../../../core/convert/conflict_finder.ts";
import { convertService } from "../../../core/convert/convert.ts";
import { convertManifest } from "../../../core/convert/manifest/manifest.ts";
import { memoize } from "../../../core/convert/memoize.ts";
import { ownRoutes } from "../../../core/convert/own_routes.ts";
import { checkAcrossServices } from "../../../core/convert/cross_service.ts";

/**
 * Returns a converter that turns services and manifests into validated Istio objects. It caches
 * results, so each config reader needs its own. `assumed` are checked for even if no setting shows
 * that they exist.
 */
export function istioConverter(assumed: readonly Caller[] = []): Converter {
  const analysis = new Analysis();
  const conflicts = new ConflictFinder();
  return {
    convertService,
    convertManifest,
    ownRoutes,
    conflicts: (claimants) => conflicts.find(claimants),
    checkAcrossServices: memoize(checkAcrossServices, (one) => ({ ...one, endpoints: [] })),
    analyse: (objects, context) =>
      analysis.run(objects, { ...context, callers: [...context.callers, ...assumed] }),
  };
}
