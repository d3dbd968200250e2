/**
 * The documents of one file, told apart: manifests of Istio's objects, and the one of our own form.
 *
 * @module
 */
import type { Placed } from "../services/manifests.ts";
import { type Document, isManifest } from "./parse.ts";
import { type Problem, problem } from "../problem.ts";

/** The documents of a file, sorted out. */
export interface Documents {
  /** The one with services and settings of ours; absent where manifests are all there is. */
  readonly ours?: Placed<Document>;
  readonly manifests: readonly Placed<Document>[];
}

/** Which documents are manifests, and which one is ours. Paths within a file of one document do not name it. */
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
    const message = "the file holds several documents that are no Istio manifests";
    const hint = "take out the `---` between them, or make a file of each";
    return { problem: problem("config/document", another.path, message, hint) };
  }
  const manifests = placed.filter(({ value }) => isManifest(value));
  return { ...(ours === undefined ? {} : { ours }), manifests };
}
