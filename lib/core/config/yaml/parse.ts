/** Parses a file as YAML 1.2 with merge keys, which also covers JSON. */
import {
  constructFromEvents,
  CORE_SCHEMA,
  defineMappingTag,
  type Event,
  EVENT_ID,
  mapTag,
  mergeTag,
  YAMLException,
} from "js-yaml";
import { errorMessage } from "../../../base/util/error_message.ts";
import { describe } from "../../../base/model/describe.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { readEvents } from "./events.ts";
import { withoutForeignContent } from "./foreign_objects.ts";
import { isUnambiguousKey, meaningInYaml11, plainScalars } from "./plain_scalars.ts";
import { type Problem, problem, type WithPath } from "../problem.ts";
import { findCause, hintForReason } from "./syntax_causes.ts";
import { TRUNCATION_REMEDIES } from "../../../base/model/wire_phrases.ts";

/** A problem with a line and column, both from 1, for errors that have no path. */
export interface SyntaxProblem extends Problem {
  readonly line?: number;
  readonly column?: number;
}

/** A YAML document whose root is a mapping. */
export type Document = Readonly<Record<string, unknown>>;

/** The non-empty documents by their index in the file, or the first problem found. */
export type Parsed =
  | { readonly ok: true; readonly documents: ReadonlyMap<number, Document> }
  | { readonly ok: false; readonly problem: SyntaxProblem };

/** A line break. In YAML, a lone CR is one too. */
export const LINE_END = /\r\n?|\n/g;

/** Maximum node count after alias expansion, which guards against "billion laughs" attacks. */
const MAX_EXPANDED = 2_000_000;

/**
 * Returns a schema that accepts only string keys, because `1.10:` would silently become `1.1`. A
 * non-negative integer key is converted to a string and reported to `onNumber`, because its
 * original spelling is not available here.
 */
function schemaFor(onNumber: () => void) {
  const stringKeys = defineMappingTag<Record<string, unknown>>("tag:yaml.org,2002:map", {
    create: () => ({}),
    identify: mapTag.identify,
    addPair: (carrier, key, value) => {
      if (key === "__proto__") return "key __proto__ is not allowed";
      if (typeof key === "string") carrier[key] = value;
      else if (Number.isSafeInteger(key) && (key as number) >= 0) {
        onNumber();
        carrier[String(key)] = value;
      } else return nonStringKeyMessage(describe(key));
      return "";
    },
    has: (carrier, key) => isKey(key) && Object.hasOwn(carrier, String(key)),
    keys: (carrier) => Object.keys(carrier),
    get: (carrier, key) => carrier[String(key)],
  });
  return CORE_SCHEMA.withTags(stringKeys, mergeTag);
}

function isKey(key: unknown): boolean {
  return typeof key === "string" || typeof key === "number";
}

function nonStringKeyMessage(key: string): string {
  return `key ${key} must be a string; quote it`;
}

/** Parses a text that must have a document or a disabled manifest. `aliases` allows YAML aliases. */
export function parse(text: string, { aliases = true } = {}): Parsed {
  try {
    const events = withoutForeignContent(text, readEvents(text));
    const hasAliases = events.some(({ type }) => type === EVENT_ID.ALIAS);
    if (hasAliases && !aliases) throw new AliasError("aliases are not allowed here");
    let numbersAsKeys = false;
    const documents = constructFromEvents(events, {
      source: text,
      schema: schemaFor(() => numbersAsKeys = true),
      maxTotalMergeKeys: 1_000_000,
    });
    if (hasAliases) checkAliases(documents);
    const parsed = checkDocuments(documents, text);
    if (!parsed.ok) {
      // A mistake in the only entry turns the whole file into one string.
      const isString = documents.length === 1 && typeof documents[0] === "string";
      const cause = isString ? knownCause(text) : undefined;
      return { ok: false, problem: cause ?? parsed.problem };
    }
    const isManifests = parsed.documents.values().some(isManifest);
    const ambiguous = numbersAsKeys || isManifests
      ? findAmbiguousScalar(text, events, parsed.documents)
      : undefined;
    return ambiguous === undefined ? parsed : { ok: false, problem: ambiguous };
  } catch (error) {
    // The parser may throw anything, including a RangeError for a deeply nested document.
    return { ok: false, problem: syntaxProblem(text, error) };
  }
}

/** Returns whether a document is an Istio manifest rather than a native document. */
export function isManifest(document: Document): boolean {
  const has = (key: string) => Object.hasOwn(document, key);
  if (has("services")) return false;
  // Native documents have no `spec`, so this also recognises a manifest that lacks both type keys.
  return has("apiVersion") || has("kind") || (has("metadata") && has("spec"));
}

/** Reports the first plain scalar that is an ambiguous key or that YAML 1.1 reads differently. */
function findAmbiguousScalar(
  text: string,
  events: readonly Event[],
  documents: ReadonlyMap<number, Document>,
): SyntaxProblem | undefined {
  for (const { document, text: scalar, offset, isKey } of plainScalars(text, events)) {
    const position = () => positionAt(text, offset);
    if (isKey && !isUnambiguousKey(scalar)) {
      return { ...problem("config/syntax", [], nonStringKeyMessage(scalar)), ...position() };
    }
    const owner = documents.get(document);
    const meaning = owner && isManifest(owner) ? meaningInYaml11(scalar) : undefined;
    if (meaning === undefined) continue;
    const message = `unquoted \`${scalar}\` is ambiguous: ` +
      `kubectl and Istio read it as ${meaning}, but Pinnace does not`;
    const hint = meaning === "true" || meaning === "false"
      ? `write ${meaning}, or quote it if it is a string`
      : "write it as a decimal number, or quote it if it is a string";
    return { ...problem("config/ambiguous", [], message, hint), ...position() };
  }
  return undefined;
}

function positionAt(
  text: string,
  offset: number,
): { readonly line: number; readonly column: number } {
  const lines = text.slice(0, offset).split(LINE_END);
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

/** Marks a file of comments as disabled manifests, rather than one that was cut off. */
const DISABLED_MANIFEST = /^#+ *(?:apiVersion|Source): /m;

function checkDocuments(all: readonly unknown[], text: string): Parsed {
  const documents = new Map<number, Document>();
  for (const [index, document] of all.entries()) {
    // kubectl skips empty documents too; templates often produce them.
    if (document === null || document === undefined) continue;
    if (!isMapping(document)) return notMapping(document, all.length > 1 ? index : undefined);
    documents.set(index, document);
  }
  if (documents.size > 0 || DISABLED_MANIFEST.test(text)) return { ok: true, documents };
  const empty = problem("config/empty", [], "file is empty", TRUNCATION_REMEDIES.services);
  return { ok: false, problem: empty };
}

/** The hint for a file that belongs to another tool. */
export const STRAY_FILE_HINT =
  'move it out of the folder, or name only the wanted files in `include`, where "!NAME" excludes one';

function listHint(items: readonly unknown[]): string {
  const mappings = items.filter(isMapping);
  if (mappings.some(isManifest)) {
    return "use { apiVersion: v1, kind: List, items: […] }, or one document per manifest";
  }
  const isPatch = mappings.some((item) => "op" in item && "path" in item);
  return isPatch ? `it is a JSON patch; ${STRAY_FILE_HINT}` : "add `services:` above the list";
}

function notMapping(document: unknown, index: number | undefined): Parsed {
  const hint = Array.isArray(document) ? listHint(document) : "start it with `services:`";
  const [what, path] = index === undefined ? ["the file", []] : [`document ${index + 1}`, [index]];
  const message = `${what} must be a mapping, not ${describe(document)}`;
  return { ok: false, problem: problem("config/document", path, message, hint) };
}

function syntaxProblem(text: string, error: unknown): SyntaxProblem {
  if (error instanceof AliasError) return problem("config/aliases", [], error.message);
  if (!(error instanceof YAMLException)) {
    const message = errorMessage(error);
    return problem("config/syntax", [], `invalid YAML: ${message}`);
  }
  const { mark, reason } = error;
  const duplicate = reason === "duplicated mapping key";
  const rule = duplicate ? "config/duplicate-key" : "config/syntax";
  // The parser has no position for a key that is a list or mapping, as in `name: {{ .Name }}`.
  const isLocated = ![[], {}].some((key) => reason === nonStringKeyMessage(describe(key)));
  const offset = isLocated ? mark?.position : undefined;
  const cause = duplicate ? undefined : knownCause(text, reason, offset);
  if (cause !== undefined) return cause;
  const startsObject = duplicate && offset !== undefined &&
    /^\n(?:apiVersion|kind):/.test(text.slice(offset - 1, offset + 11));
  const hint = startsObject ? "put a line with --- before each object" : hintForReason(reason);
  const found = problem(rule, [], duplicate ? "duplicate key in mapping" : reason, hint);
  return mark === undefined ? found : { ...found, ...positionAt(text, mark.position) };
}

function knownCause(text: string, reason?: string, offset?: number): SyntaxProblem | undefined {
  const cause = findCause(text, reason, offset);
  if (cause === undefined) return undefined;
  const found = problem("config/syntax", [], cause.message, cause.hint);
  return { ...found, ...positionAt(text, cause.offset) };
}

class AliasError extends Error {}

/** Throws if aliases form a cycle or expand to more than {@link MAX_EXPANDED} nodes. */
function checkAliases(document: unknown): void {
  const sizes = new Map<object, number>();
  const open = new Set<object>();
  const sizeOf = (value: unknown): number => {
    if (typeof value !== "object" || value === null) return 1;
    if (open.has(value)) throw new AliasError("an alias refers to a node that contains it");
    const known = sizes.get(value);
    if (known !== undefined) return known;
    open.add(value);
    let total = 1;
    for (const part of Object.values(value)) total += sizeOf(part);
    open.delete(value);
    if (total > MAX_EXPANDED) {
      throw new AliasError(`aliases expand the file to more than ${MAX_EXPANDED} values`);
    }
    sizes.set(value, total);
    return total;
  };
  sizeOf(document);
}

export interface Documents {
  /** The document with services and settings; absent if the file has only manifests. */
  readonly native?: WithPath<Document>;
  readonly manifests: readonly WithPath<Document>[];
}

/** Separates manifests from the native document. Paths omit the index for a single document. */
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
