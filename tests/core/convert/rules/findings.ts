import { rulesOf } from "../../../../lib/core/convert/rules/kind_rules.ts";
import { runRules } from "../../../../lib/core/convert/rules/rule.ts";
import { type KindName, specCodec } from "../../../../lib/base/wire/istio.ts";
import { decode, encode } from "../../../../lib/base/wire/codec.ts";
import { readIstioJson } from "../../../../lib/base/wire/istio_json.ts";
import type { Metadata } from "../../../../lib/base/wire/encode_resource.ts";

/**
 * Runs the rules of `kind` on a spec in Istio's JSON form. Returns one line per finding: `severity
 * rule path: message → hint`.
 */
export function findingsFor(
  kind: KindName,
  spec: unknown,
  metadata: Partial<Metadata> = {},
): readonly string[] {
  const { typeName } = specCodec(kind);
  const { message, problems } = readIstioJson(typeName, spec);
  if (message === undefined || problems.length > 0) throw new Error(JSON.stringify(problems));
  const subject = {
    metadata: { name: "orders", namespace: "shop", labels: {}, annotations: {}, ...metadata },
    spec: decode<never>(typeName, encode(typeName, message)),
  };
  return runRules(rulesOf(kind), subject).map((finding) =>
    `${finding.severity} ${finding.rule} ${(finding.path ?? []).join(".")}: ${finding.message}` +
    (finding.hint === undefined ? "" : ` → ${finding.hint}`)
  );
}
