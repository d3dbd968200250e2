/** Summarises the Kubernetes objects that are skipped because they are not for Istio. */
import { listFirst, plural } from "../../base/util/text.ts";
import { shorten } from "../../base/model/describe.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { FileChoice } from "./conflicts.ts";

/** Advice for the skipped kinds that a user may expect to have an effect. */
const ALTERNATIVES: readonly (readonly [RegExp, string])[] = [
  [
    /^Kustomization\.kustomize\.config\./,
    "to apply a kustomization, use the output of `kustomize build`",
  ],
  [/\.gateway\.networking\.k8s\.io$/, "instead of the Gateway API, use VirtualServices"],
  [/^(?:Service|Endpoints|EndpointSlice\..*)$/, "to serve a Service, list it under `services:`"],
];

/** Returns one note for all files, at the first skipped object. */
export function describeSkipped(choices: readonly FileChoice[]): Finding[] {
  const files = choices.filter(({ content }) => content.skipped.length > 0);
  if (files.length === 0) return [];
  const kinds = files.flatMap(({ content }) => content.skipped.map(({ value }) => value));
  const counts = [...Map.groupBy(kinds, (kind) => kind)];
  const list = listFirst(counts.map(([kind, all]) => `${all.length} ${shorten(kind)}`), 10);
  const hint = ALTERNATIVES.filter(([pattern]) => counts.some(([kind]) => pattern.test(kind)))
    .map(([, advice]) => advice).join("; ");
  const { file, content, current } = files[0]!;
  return [{
    severity: "note",
    rule: "config/skipped-kinds",
    message: `skipped ${plural(kinds.length, "object")} of other kinds in ` +
      `${plural(files.length, "file")}: ${list}`,
    ...(hint !== "" && { hint }),
    position: { file: file.path },
    ...(current && { path: [...content.skipped[0]!.path, "kind"] }),
  }];
}
