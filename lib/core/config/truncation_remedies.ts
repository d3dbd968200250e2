/**
 * The remedies for a file that looks truncated. They quote nothing from it, so an edge may send them
 * to its receiver, which recognizes their wording.
 */
export const TRUNCATION_REMEDIES = {
  newline: "if the file is complete, add a newline at its end",
  blankKey: "if the file is complete, remove the key, or write {} after it",
  services: "for no services, write `services: []`",
  manifests:
    "for none, add the document `{ apiVersion: v1, kind: List, items: [] }` or remove the file",
  include: "to include nothing, write `include: []`",
} as const;
