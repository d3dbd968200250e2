/**
 * Conversion as the loader wants it: the two parts know nothing of each other.
 *
 * @module
 */
import type { Converter } from "../../config/converter.ts";
import { Analysis } from "../../convert/analysis/analyse.ts";
import { conflicts } from "../../convert/conflicts.ts";
import { convertService } from "../../convert/convert.ts";
import { convertManifest } from "../../convert/manifest/manifest.ts";
import { memoize } from "../../convert/memoize.ts";
import { checkTogether } from "../../convert/together.ts";

/** Turns services and manifests into Istio's objects, by its rules and ours. For one reader: it keeps what it read of objects. */
export function istioConverter(): Converter {
  const analysis = new Analysis();
  return {
    convertService,
    convertManifest,
    conflicts: memoize(
      conflicts,
      (one) => "kind" in one ? [one.kind, one.name, one.hosts] : { ...one, endpoints: [] },
    ),
    checkTogether: memoize(checkTogether, (one) => ({ ...one, endpoints: [] })),
    analyse: (objects, context) => analysis.run(objects, context),
  };
}
