/** Classifies the documents of a file as Istio manifests or as Pinnace's native document. */
import type { WithPath } from "../services/manifests.ts";
import { type Document, isManifest } from "./parse.ts";
import { type Problem, problem } from "../problem.ts";

export interface Documents {
  /** The document with services and settings; absent if the file has only manifests. */
  readonly native?: WithPath<Document>;
  readonly manifests: readonly WithPath<Document>[];
}

/**
 * Separates manifests from the native document. Paths omit the index if there is only one document.
 */
export function classifyDocuments(
  documents: ReadonlyMap<number, Document>,
): Documents | { readonly problem: Problem } {
  const isSingle = documents.size === 1 && documents.has(0);
  const placed = Array.from(documents, ([index, value]): WithPath<Document> => ({
    path: isSingle ? [] : [index],
    value,
  }));
  const [native, another] = placed.filter(({ value }) => !isManifest(value));
  if (another !== undefined) {
    const message = "file has more than one document that is not an Istio manifest";
    const hint = "remove the `---` between them, or move each to its own file";
    return { problem: problem("config/document", another.path, message, hint) };
  }
  const manifests = placed.filter(({ value }) => isManifest(value));
  return { ...(native === undefined ? {} : { native }), manifests };
}
