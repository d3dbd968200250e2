/**
 * Classifies the documents of a file as Istio manifests or as Pinnace's native document.
 *
 * @module
 */
import type { Placed } from "../services/manifests.ts";
import { type Document, isManifest } from "./parse.ts";
import { type Problem, problem } from "../problem.ts";

export interface Documents {
  /** The document with services and settings; absent if the file has only manifests. */
  readonly ours?: Placed<Document>;
  readonly manifests: readonly Placed<Document>[];
}

/**
 * Separates manifests from the native document. Paths omit the index if there is only one document.
 */
export function sortOut(
  documents: ReadonlyMap<number, Document>,
): Documents | { readonly problem: Problem } {
  const alone = documents.size === 1 && documents.has(0);
  const placed = Array.from(documents, ([index, value]): Placed<Document> => ({
    path: alone ? [] : [index],
    value,
  }));
  const [ours, another] = placed.filter(({ value }) => !isManifest(value));
  if (another !== undefined) {
    const message = "file has more than one document that is not an Istio manifest";
    const hint = "remove the `---` between them, or move each to its own file";
    return { problem: problem("config/document", another.path, message, hint) };
  }
  const manifests = placed.filter(({ value }) => isManifest(value));
  return { ...(ours === undefined ? {} : { ours }), manifests };
}
