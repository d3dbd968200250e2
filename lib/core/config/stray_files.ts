/** Explains a file that has none of Pinnace's top-level keys in one error instead of one per key. */
import { nearest } from "../../base/util/nearest.ts";
import { nameOf } from "../../base/model/describe.ts";
import { type Problem, problem } from "./problem.ts";
import { SETTING_KEYS } from "./settings/schema.ts";
import { EXTENSION_KEY } from "./settings/traits.ts";
import { type Document, STRAY_FILE_HINT } from "./yaml/parse.ts";

const TOP_LEVEL_KEYS = [...SETTING_KEYS, "services"];

/** The keys of a Kustomize transformer configuration, such as params.yaml, which has no `kind`. */
const KUSTOMIZE_KEY =
  /^(?:(?:var|name)Reference|name(?:Prefix|Suffix)|common(?:Labels|Annotations)|images)$/;

/** Comparing a key with the valid ones is slow, and a JSON report may have thousands. */
const MAX_COMPARED = 100;

/** Returns the error for a document whose keys do not even resemble the valid ones. */
export function strayFileProblem(document: Document, isMain: boolean): Problem | undefined {
  const keys = Object.keys(document).filter((key) => !EXTENSION_KEY.test(key));
  // One unknown key in a main file is more likely a misplaced setting.
  const fewest = isMain && !KUSTOMIZE_KEY.test(keys[0] ?? "") ? 2 : 1;
  if (keys.length < fewest || TOP_LEVEL_KEYS.some((key) => Object.hasOwn(document, key))) {
    return undefined;
  }
  if (keys.includes("name") && keys.includes("ports")) {
    const hint = "indent it under `services:`";
    return problem(
      "config/unknown-key",
      ["name"],
      "a service is not allowed at the top level",
      hint,
    );
  }
  if (keys.slice(0, MAX_COMPARED).some((key) => nearest(key, TOP_LEVEL_KEYS))) return undefined;
  const message = "file is neither a Pinnace file nor a Kubernetes manifest: " +
    `${nameOf([keys[0]!])} ${keys.length > 1 ? "and its other keys are" : "is"} unknown`;
  return problem("config/unknown-key", [keys[0]!], message, STRAY_FILE_HINT);
}
