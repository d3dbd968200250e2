/**
 * The Istio manifests of one file → objects, checked and encoded. What did not change since the last time
 * is taken over as it is.
 *
 * @module
 */
import type { Finding } from "../../model/finding.ts";
import type { ManifestRecord } from "../../model/manifest.ts";
import type { Resource } from "../../model/resource.ts";
import type { Neighbour } from "../../model/service.ts";
import { isMapping } from "../../base/is_mapping.ts";
import { describe } from "../../model/describe.ts";
import { nearest } from "../../base/nearest.ts";
import { contentHash } from "../../wire/hash.ts";
import type { KindName } from "../../wire/istio.ts";
import type { Converter } from "../converter.ts";
import type { Document } from "../yaml/parse.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import { sourceKey } from "../yaml/source_key.ts";

/** An object without errors, ready to be published. */
export interface LoadedManifest {
  readonly kind: KindName;
  /** `namespace/name`. */
  readonly name: string;
  /** Name of its file. */
  readonly file: string;
  readonly resource: Resource;
  /** The ManifestRecord as a resource: its JSON. */
  readonly record: Resource;
  /** Of a ServiceEntry; empty otherwise. */
  readonly hosts: readonly string[];
  /** Of a ServiceEntry: what can stand in others' way. */
  readonly neighbour?: Neighbour;
  /** Warnings; paths start at the object. */
  readonly warnings: readonly Finding[];
}

/** A document, or an item of one, and where it stands in its file. */
export interface Placed<T> {
  readonly path: Path;
  readonly value: T;
}

/** What is wrong with an object. */
export interface ManifestProblem {
  readonly problem: Problem | Finding;
  /** Path of the object. */
  readonly prefix: Path;
  readonly subject?: string;
}

/** What manifests depend on besides themselves. */
export interface ManifestsContext {
  /** Name of the file, as in {@link ManifestRecord}. */
  readonly file: string;
  /** Namespace of objects that name none. */
  readonly namespace: string;
  readonly converter: Converter;
  /** The objects of this file as last read, with the same namespace, by their source. */
  readonly known: ReadonlyMap<string, LoadedManifest>;
}

/** The objects of a file, in its order; none where any has an error. */
export interface ReadManifests {
  readonly manifests?: readonly Placed<LoadedManifest>[];
  readonly problems: readonly ManifestProblem[];
  /** Every object that is right, by its source. */
  readonly known: ReadonlyMap<string, LoadedManifest>;
}

/** Objects of one file that are refused before the rest is left unread: nothing of the file counts any more. */
const MAX_REFUSED = 1000;

/** Keys of a list. */
const LIST_KEYS = ["apiVersion", "kind", "metadata", "items"];

/** Lists within lists. */
const MAX_LISTS = 8;

/** Reads the manifests of a file. */
export function readManifests(
  documents: readonly Placed<Document>[],
  context: ManifestsContext,
): ReadManifests {
  const manifests: Placed<LoadedManifest>[] = [];
  const problems: ManifestProblem[] = [];
  const known = new Map<string, LoadedManifest>();
  const objects = documents.flatMap((document) => itemsOf(document, problems));
  let refused = problems.length;
  const broken = refused > 0;
  for (const [index, { path, value }] of objects.entries()) {
    if (refused >= MAX_REFUSED) {
      problems.push({ problem: moreNotRead(objects.length - index), prefix: path });
      break;
    }
    const source = sourceKey(value);
    const read = context.known.get(source) ?? loadManifest(value, context);
    if ("problems" in read) {
      refused++;
      const { subject } = read;
      for (const found of read.problems) problems.push({ subject, problem: found, prefix: path });
      continue;
    }
    known.set(source, read);
    manifests.push({ path, value: read });
    for (const found of read.warnings) {
      problems.push({ problem: found, prefix: path, subject: read.name });
    }
  }
  const isWhole = !broken && manifests.length === objects.length;
  return { ...(isWhole ? { manifests } : {}), problems, known };
}

function moreNotRead(count: number): Problem {
  const objects = `${count} more object${count === 1 ? "" : "s"}`;
  const message = `after ${MAX_REFUSED} with errors ${objects} were not read`;
  return problem("config/too-many-errors", [], message);
}

/** The objects of a list, at all depths, or the document itself. */
function itemsOf(
  document: Placed<Document>,
  problems: ManifestProblem[],
  depth = 0,
): Placed<Document>[] {
  const { path, value } = document;
  const { kind, apiVersion, items } = value;
  if (typeof kind !== "string" || !kind.endsWith("List")) return [document];
  // Somebody else's kind, such as an AllowList: it is refused as that.
  if (kind !== "List" && items === undefined && "spec" in value) return [document];
  const wrong = (rule: string, at: Path, message: string, hint?: string) => {
    problems.push({ problem: problem(rule, at, message, hint), prefix: path });
    return [];
  };
  const unknown = Object.keys(value).filter((key) => !LIST_KEYS.includes(key));
  for (const key of unknown) {
    const meant = nearest(key, LIST_KEYS);
    const hint = meant === undefined
      ? `known here: ${LIST_KEYS.join(", ")}`
      : `did you mean ${meant}?`;
    wrong("config/unknown-key", [key], `a list has no key \`${key}\``, hint);
  }
  if (depth === MAX_LISTS) return wrong("config/value", [], "lists are nested too deep");
  if (!Array.isArray(items)) {
    if (unknown.length > 0 && items === undefined) return []; // the key that was meant is told
    const message = `\`items\` must be a list, not ${describe(items)}`;
    return wrong("config/type", ["items"], message, "`items: []` says that there are none");
  }
  // The items of a list of one kind need not say it again.
  const common = kind === "List" ? {} : { apiVersion, kind: kind.slice(0, -"List".length) };
  return items.flatMap((item, index): Placed<Document>[] => {
    const at = ["items", index];
    if (!isMapping(item)) {
      const message = `item ${index + 1} of \`items\` must be a mapping, not ${describe(item)}`;
      return wrong("config/type", at, message);
    }
    const placed = { path: [...path, ...at], value: { ...common, ...item } };
    return itemsOf(placed, problems, depth + 1);
  });
}

interface Refused {
  readonly problems: readonly Finding[];
  readonly subject: string;
}

/** Converts and encodes one object. */
export function loadManifest(
  object: Document,
  { file, namespace, converter }: Omit<ManifestsContext, "known">,
): LoadedManifest | Refused {
  const { kind, name, resource, hosts, neighbour, findings } = converter.convertManifest(object, {
    namespace,
  });
  if (resource === undefined || kind === undefined) return { problems: findings, subject: name };
  const record: ManifestRecord = { file, object: withoutClusters(object, name) };
  const json = JSON.stringify(record);
  return {
    kind,
    name,
    file,
    resource,
    record: {
      name: `${kind} ${name}`,
      version: contentHash([json]),
      bytes: encoder.encode(json),
    },
    hosts,
    ...(neighbour === undefined ? {} : { neighbour }),
    warnings: findings,
  };
}

/** What a person wrote of it, with its namespace. */
function withoutClusters(object: Document, fullName: string): Document {
  const { apiVersion, kind, metadata, spec } = object;
  const { labels, annotations, creationTimestamp } = metadata as Document;
  const [namespace, name] = fullName.split("/");
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, labels, annotations, creationTimestamp },
    ...(spec === undefined ? {} : { spec }),
  };
}

const encoder = new TextEncoder();
