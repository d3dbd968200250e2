/**
 * Bytes of a file → its documents, or what is wrong with it. YAML 1.2 with merge keys; JSON is YAML.
 *
 * @module
 */
import {
  constructFromEvents,
  CORE_SCHEMA,
  defineMappingTag,
  type Event,
  EVENT_ID,
  mapTag,
  mergeTag,
  parseEvents,
  YAMLException,
} from "js-yaml";
import { errorMessage } from "../../base/error_message.ts";
import { describe } from "../../model/describe.ts";
import { isMapping } from "../../base/is_mapping.ts";
import { isSureKey, meaningInYaml11, plainScalars } from "./plain_scalars.ts";
import { type Problem, problem } from "../problem.ts";

/** A problem with a place of its own, where the document could not be read as far as a path. Both count from 1. */
export interface SyntaxProblem extends Problem {
  readonly line?: number;
  readonly column?: number;
}

/** A document: a mapping. */
export type Document = Readonly<Record<string, unknown>>;

/** The documents by their places among all, empty ones left out, or the one thing that is wrong with the file. */
export type Parsed =
  | { readonly ok: true; readonly documents: ReadonlyMap<number, Document> }
  | { readonly ok: false; readonly problem: SyntaxProblem };

/** Options of the parser; positions are looked up with the same ones. */
export const PARSER_OPTIONS = { maxDepth: 64 } as const;

/** What ends a line: in YAML a CR does so alone, too. */
export const LINE_END = /\r\n?|\n/g;

/** Nodes that aliases may multiply a document to; beyond, only an attack makes sense of it. */
const MAX_EXPANDED = 2_000_000;

/**
 * The schema of a text. Only text is a key: `1.10:` would become the key 1.1 without a word. A whole
 * number becomes its text; `onNumber` is told, since how it was written is not known here.
 */
function schemaFor(onNumber: () => void) {
  const textKeys = defineMappingTag<Record<string, unknown>>("tag:yaml.org,2002:map", {
    create: () => ({}),
    identify: mapTag.identify,
    addPair: (carrier, key, value) => {
      if (key === "__proto__") return "the key __proto__ is not allowed";
      if (typeof key === "string") carrier[key] = value;
      else if (Number.isSafeInteger(key) && (key as number) >= 0) {
        onNumber();
        carrier[String(key)] = value;
      } else return notText(describe(key));
      return "";
    },
    has: (carrier, key) => isKey(key) && Object.hasOwn(carrier, String(key)),
    keys: (carrier) => Object.keys(carrier),
    get: (carrier, key) => carrier[String(key)],
  });
  return CORE_SCHEMA.withTags(textKeys, mergeTag);
}

function isKey(key: unknown): boolean {
  return typeof key === "string" || typeof key === "number";
}

function notText(key: string): string {
  return `the key ${key} is not text; put it in quotes`;
}

/** The text of a file's bytes, without a byte order mark. */
export function decode(
  bytes: Uint8Array,
): { readonly text: string } | { readonly problem: SyntaxProblem } {
  if ((bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] === 0xfe && bytes[1] === 0xff)) {
    const hint = "save it as UTF-8";
    return { problem: problem("config/encoding", [], "the file is UTF-16, not UTF-8", hint) };
  }
  // The parser would say so too, but takes seconds to draw a picture of the place.
  const nul = bytes.indexOf(0);
  if (nul >= 0) {
    const message = "the file holds a NUL byte: it is no text, or not all of it was written";
    return { problem: { ...problem("config/encoding", [], message), line: lineAt(bytes, nul) } };
  }
  try {
    return { text: new TextDecoder("utf-8", { fatal: true }).decode(bytes) };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    const line = lineOfBadByte(bytes);
    const found = problem("config/encoding", [], "the file is not UTF-8", "save it as UTF-8");
    return { problem: { ...found, line } };
  }
}

/** Reads the documents of a text; one at least. `aliases`: whether it may have any. */
export function parse(text: string, { aliases = true } = {}): Parsed {
  try {
    const events = parseEvents(text, PARSER_OPTIONS);
    const hasAliases = events.some(({ type }) => type === EVENT_ID.ALIAS);
    if (hasAliases && !aliases) throw new AliasError("there may be no alias here");
    let numbersAsKeys = false;
    const documents = constructFromEvents(events, {
      source: text,
      schema: schemaFor(() => numbersAsKeys = true),
      maxTotalMergeKeys: 1_000_000,
    });
    if (hasAliases) checkAliases(documents);
    const parsed = checkDocuments(documents);
    if (!parsed.ok) return parsed;
    const isManifests = parsed.documents.values().some(isManifest);
    const odd = numbersAsKeys || isManifests
      ? oddScalar(text, events, parsed.documents)
      : undefined;
    return odd === undefined ? parsed : { ok: false, problem: odd };
  } catch (error) {
    // The parser asks its callers to catch whatever it throws, a range error of a deep document too.
    return { ok: false, problem: templateProblem(text, error) ?? syntaxProblem(error) };
  }
}

/** Whether a document is a manifest, and none of ours. */
export function isManifest(document: Document): boolean {
  const has = (key: string) => Object.hasOwn(document, key);
  if (has("services")) return false;
  // With neither of the two it is one that lacks both: nothing of ours has a spec.
  return has("apiVersion") || has("kind") || (has("metadata") && has("spec"));
}

/** The first plain scalar that would be read otherwise elsewhere, or of which it is not sure what it is. */
function oddScalar(
  text: string,
  events: readonly Event[],
  documents: ReadonlyMap<number, Document>,
): SyntaxProblem | undefined {
  for (const { document, text: scalar, offset, isKey } of plainScalars(text, events)) {
    const place = () => placeOf(text, offset);
    if (isKey && !isSureKey(scalar)) {
      return { ...problem("config/syntax", [], notText(scalar)), ...place() };
    }
    const held = documents.get(document);
    const meaning = held && isManifest(held) ? meaningInYaml11(scalar) : undefined;
    if (meaning === undefined) continue;
    const message =
      `\`${scalar}\` without quotes is ${meaning} for kubectl and Istio, and not here`;
    const hint = meaning === "true" || meaning === "false"
      ? `write ${meaning}, or put it in quotes if text is meant`
      : "write it as a decimal number, or put it in quotes if text is meant";
    return { ...problem("config/ambiguous", [], message, hint), ...place() };
  }
  return undefined;
}

function placeOf(text: string, offset: number): { readonly line: number; readonly column: number } {
  const lines = text.slice(0, offset).split(LINE_END);
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

function checkDocuments(all: readonly unknown[]): Parsed {
  const documents = new Map<number, Document>();
  for (const [index, document] of all.entries()) {
    // kubectl takes empty ones too: many a template leaves some behind.
    if (document === null || document === undefined) continue;
    if (!isMapping(document)) return notMapping(document, all.length > 1 ? index : undefined);
    documents.set(index, document);
  }
  if (documents.size > 0) return { ok: true, documents };
  return { ok: false, problem: problem("config/empty", [], "the file is empty", KEEP_NONE) };
}

function notMapping(document: unknown, index: number | undefined): Parsed {
  const hint = Array.isArray(document)
    ? document.some((item) => isMapping(item) && isManifest(item))
      ? "write { apiVersion: v1, kind: List, items: […] }, or a document for each"
      : "put `services:` above the list"
    : "it should begin with `services:`";
  const [what, path] = index === undefined ? ["the file", []] : [`document ${index + 1}`, [index]];
  const message = `${what} must be a mapping, not ${describe(document)}`;
  return { ok: false, problem: problem("config/document", path, message, hint) };
}

/** How to say that there are no services. */
export const KEEP_NONE = "to have no services write `services: []`";

/** `name: {{ .Values.name }}` is a mapping as a key, of which the parser does not know the place. */
function templateProblem(text: string, error: unknown): SyntaxProblem | undefined {
  if (!(error instanceof YAMLException) || error.reason !== notText(describe({}))) return undefined;
  const found = /^[^#"'\r\n\u2028\u2029]*?(?=\{\{)/m.exec(text);
  if (found === null) return undefined;
  const message = "`{{` begins a template that was not filled in";
  const hint = "give the output of `helm template`, or put it in quotes if text is meant";
  return {
    ...problem("config/syntax", [], message, hint),
    ...placeOf(text, found.index + found[0].length),
  };
}

function syntaxProblem(error: unknown): SyntaxProblem {
  if (error instanceof AliasError) return problem("config/aliases", [], error.message);
  if (!(error instanceof YAMLException)) {
    const message = errorMessage(error);
    return problem("config/syntax", [], `the file cannot be read as YAML: ${message}`);
  }
  const { mark } = error;
  const duplicate = error.reason === "duplicated mapping key";
  const reason = duplicate ? "the key is there twice in one mapping" : error.reason;
  const rule = duplicate ? "config/duplicate-key" : "config/syntax";
  const found = problem(rule, [], reason);
  return mark === undefined ? found : { ...found, line: mark.line + 1, column: mark.column + 1 };
}

class AliasError extends Error {}

/** Refuses documents that aliases turn into more nodes than a person means, or into a circle. */
function checkAliases(document: unknown): void {
  const sizes = new Map<object, number>();
  const open = new Set<object>();
  const sizeOf = (value: unknown): number => {
    if (typeof value !== "object" || value === null) return 1;
    if (open.has(value)) throw new AliasError("an alias stands inside what it is an alias of");
    const known = sizes.get(value);
    if (known !== undefined) return known;
    open.add(value);
    let total = 1;
    for (const part of Object.values(value)) total += sizeOf(part);
    open.delete(value);
    if (total > MAX_EXPANDED) {
      throw new AliasError(`aliases make the file larger than ${MAX_EXPANDED} values`);
    }
    sizes.set(value, total);
    return total;
  };
  sizeOf(document);
}

function lineAt(bytes: Uint8Array, offset: number): number {
  let line = 1;
  for (let at = bytes.indexOf(10); at >= 0 && at < offset; at = bytes.indexOf(10, at + 1)) line++;
  return line;
}

function lineOfBadByte(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line++) {
    const newline = bytes.indexOf(10, start);
    const end = newline < 0 ? bytes.length : newline + 1;
    try {
      new TextDecoder("utf-8", { fatal: true }).decode(bytes.subarray(start, end));
    } catch {
      return line;
    }
    start = end;
  }
  return line;
}
