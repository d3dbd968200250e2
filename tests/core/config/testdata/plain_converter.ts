/**
 * A converter without validation rules, for testing the code around conversion. The resource is the
 * service's JSON, conflict detection is real, and labels inject findings.
 *
 * @module
 */
import type { Converter } from "../../../../lib/core/config/converter.ts";
import { conflicts } from "../../../../lib/core/convert/conflicts.ts";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import { ownRoutes } from "../../../../lib/core/convert/own_routes.ts";
import type { Finding } from "../../../../lib/base/model/finding.ts";
import { contentHash } from "../../../../lib/base/wire/hash.ts";

/** An `error` or `warning` label on a service produces a finding of that severity. */
export const PLAIN_CONVERTER: Converter = {
  convertService: (service) => {
    const name = `${service.namespace}/${service.name}`;
    const findings = (["error", "warning"] as const).flatMap((severity): Finding[] => {
      const message = service.labels[severity];
      if (message === undefined) return [];
      return [{ severity, rule: "test/label", message, subject: name, path: ["labels", severity] }];
    });
    if (service.labels.error !== undefined) return { resources: [], findings };
    const json = JSON.stringify(service);
    const bytes = new TextEncoder().encode(json);
    const resource = { name, version: contentHash([json]), bytes };
    return { resources: [{ kind: "ServiceEntry", resource }], findings };
  },
  convertManifest: (manifest, defaults) => convertManifest(manifest, defaults),
  ownRoutes,
  conflicts,
  checkAcrossServices: () => [],
  analyse: () => [],
};
