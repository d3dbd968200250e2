/**
 * A snapshot as a file:
 *
 *     pinnace-snapshot 5 {"id":…,"sequence":…,"savedAt":…,"resources":…}\n     the head, one line of text
 *     section*        as `sections.ts` says
 *     checksum        SHA-256 of all that comes before, 32 bytes
 *
 * The first section holds the settings and, for every kind, the services and (since format 4) the
 * manifests, version and size; each further one a run of one kind's resources: names, versions and lengths in
 * the index, their bytes end to end in the body.
 *
 * A patch (since format 5) names `bases` in its head. Its first section lists what is `removed` from
 * them, and the others hold only what is put in.
 *
 * What is verified: the checksum, so every byte is as it was written; each collection's version,
 * made again from names and versions; the id, made again from those and the settings. Resource
 * versions are not made again from the bytes: the checksum vouches for both together.
 *
 * A change of the shape of `Settings` or `ServiceRecord` that the reader of an old file would trip
 * over needs a higher {@link FORMAT}, and a way here to read the old one (`upgrade_settings.ts`).
 *
 * @module
 */
import { KINDS } from "../model/kind.ts";
import type { Resource } from "../model/resource.ts";
import type { Settings } from "../model/settings.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { RestorePoint } from "./restore_points.ts";
import {
  CHECKSUM_LENGTH,
  checksumOf,
  damaged,
  encodeSection,
  equalBytes,
  indexOf,
  parseIndex,
  readFirstLine,
  readRun,
  readSection,
  readTrusting,
  type RunIndex,
  runs,
  StoredFileError,
  withChecksum,
} from "./sections.ts";
import {
  emptySnapshot,
  makeSnapshot,
  NO_MANIFESTS,
  NO_ORIGINS,
  resourceCount,
  type Snapshot,
} from "../snapshot/snapshot.ts";
import type { StoredSnapshot } from "./store.ts";
import { upgradeSettings } from "./upgrade_settings.ts";

export { MAX_HEAD, StoredFileError as SnapshotFileError } from "./sections.ts";

/** Number of the format written, and the highest that is read. */
export const FORMAT = 5;

/** Names of a store's files: the sequence number, and what is at the end of those that give nothing. */
export const SNAPSHOT_NAME = /^(\d{12})-[0-9a-f]{16}\.snapshot(\.tmp|\.damaged)?$/;

const NAME = "pinnace-snapshot";
const SERVICE = "Service";
const MANIFEST = "Manifest";

/** What the first line says. */
export interface SnapshotHead {
  readonly id: string;
  readonly sequence: number;
  /** Milliseconds since the epoch. */
  readonly savedAt: number;
  /** Number of resources over all collections. */
  readonly resources: number;
  /** Of a patch: see {@link Patch.bases}. */
  readonly bases?: readonly string[];
  /** Earlier snapshots that pruning keeps. Optional within format 5: a reader may ignore it. */
  readonly restorePoints?: readonly RestorePoint[];
}

/** What a file that is not whole holds, and what it needs. */
export interface Patch {
  /** Names of whole files beside it, the newest first; any one of them will do. */
  readonly bases: readonly string[];
  /** All that may differ from any of them, by the keys of {@link storedParts}. */
  readonly names: ReadonlyMap<string, ReadonlySet<string>>;
}

/** How a snapshot is written. */
export interface Writing extends Pick<SnapshotHead, "sequence" | "savedAt" | "restorePoints"> {
  /** Absent: whole. */
  readonly patch?: Patch | undefined;
}

interface CollectionSummary {
  readonly version: string;
  readonly size: number;
}

interface Summary {
  readonly settings: Settings;
  /** By kind, in the order of the table of the release that wrote it. */
  readonly collections: readonly (readonly [string, CollectionSummary])[];
  readonly services: CollectionSummary;
  /** Absent where there are none. */
  readonly manifests?: CollectionSummary;
  /** By kind, of those that other sources give; absent where that is not known. */
  readonly origins?: readonly (readonly [string, CollectionSummary])[];
  /** Of a patch, by part. */
  readonly removed?: readonly (readonly [string, readonly string[]])[];
}

const encoder = new TextEncoder();

/** Every collection that a snapshot can have, empty or not, by what its sections are named. */
export function storedParts(
  { collections, services, manifests = NO_MANIFESTS, origins }: Snapshot,
): ReadonlyMap<string, Collection> {
  return new Map([
    ...collections,
    [SERVICE, services],
    [MANIFEST, manifests],
    ...KINDS.map(({ kind }) => [originOf(kind), origins?.get(kind) ?? NO_ORIGINS] as const),
  ]);
}

/** The first line of a snapshot's file. */
export function headOf(snapshot: Snapshot, writing: Writing): SnapshotHead {
  const { sequence, savedAt, patch, restorePoints = [] } = writing;
  return {
    id: snapshot.id,
    sequence,
    savedAt,
    resources: resourceCount(snapshot),
    ...(patch && { bases: patch.bases }),
    ...(restorePoints.length > 0 && { restorePoints }),
  };
}

/** The file's bytes, a bounded piece at a time. */
export function encodeSnapshot(
  snapshot: Snapshot,
  writing: Writing,
): Generator<Uint8Array, void, void> {
  return withChecksum(encodePieces(snapshot, writing));
}

function* encodePieces(snapshot: Snapshot, writing: Writing): Generator<Uint8Array, void, void> {
  const { patch } = writing;
  const parts = storedParts(snapshot);
  yield encoder.encode(`${NAME} ${FORMAT} ${JSON.stringify(headOf(snapshot, writing))}\n`);
  const removed = patch && Array.from(
    patch.names,
    ([part, names]) => [part, [...names].filter((name) => !parts.get(part)!.get(name))],
  );
  yield encodeSection({ ...summaryOf(snapshot), removed }, []);
  for (const [part, collection] of parts) {
    const resources = patch === undefined
      ? collection
      : [...patch.names.get(part) ?? []].flatMap((name) => collection.get(name) ?? []);
    for (const run of runs(resources)) yield encodeSection(indexOf(part, run), run);
  }
}

function summaryOf(snapshot: Snapshot): Summary {
  const origins = [...snapshot.origins ?? []].filter(([, { size }]) => size > 0);
  const manifests = snapshot.manifests ?? NO_MANIFESTS;
  return {
    settings: snapshot.settings,
    collections: [...snapshot.collections].map(([kind, c]) => [kind, summarise(c)]),
    services: summarise(snapshot.services),
    ...(manifests.size === 0 ? {} : { manifests: summarise(manifests) }),
    ...(snapshot.origins && { origins: origins.map(([kind, c]) => [kind, summarise(c)]) }),
  };
}

/** What sections of the origins of a kind are named by. */
function originOf(kind: string): string {
  return `origin:${kind}`;
}

function summarise(collection: Collection): CollectionSummary {
  return { version: collection.version, size: collection.size };
}

/** The head, out of the first {@link MAX_HEAD} bytes (or more) of a file. Throws {@link SnapshotFileError}. */
export function decodeHead(bytes: Uint8Array): SnapshotHead {
  return readHead(bytes).head;
}

interface Head {
  readonly head: SnapshotHead;
  readonly format: number;
  readonly end: number;
}

function readHead(bytes: Uint8Array): Head {
  const { text, format, end } = readFirstLine(bytes, NAME, FORMAT);
  const head = parseIndex<SnapshotHead>(text);
  if (
    typeof head.id !== "string" || !Number.isSafeInteger(head.sequence) ||
    !Number.isFinite(head.savedAt) || !Number.isSafeInteger(head.resources)
  ) throw damaged("its first line is incomplete");
  if (head.bases !== undefined && !areFileNames(head.bases)) throw damaged("it names no bases");
  return { head, format, end };
}

function areFileNames(list: unknown): boolean {
  return Array.isArray(list) && list.length > 0 &&
    list.every((name) => typeof name === "string" && SNAPSHOT_NAME.test(name));
}

/**
 * The snapshot in a file, verified. Its resources share copies of their sections, not `bytes`: what
 * stays in memory when most resources have changed is a section each, never the file. A file of an
 * earlier format gives a snapshot with settings of today's shape, so its id is another than the file's.
 * `base`: for a patch, the snapshot in one of its bases. Throws {@link SnapshotFileError}.
 */
export function decodeSnapshot(bytes: Uint8Array, base?: Snapshot): StoredSnapshot {
  const { head, format, end } = readHead(bytes);
  const content = bytes.subarray(0, Math.max(end, bytes.length - CHECKSUM_LENGTH));
  if (!equalBytes(checksumOf(content), bytes.subarray(content.length))) {
    throw damaged("its checksum does not match: it was cut off or changed");
  }
  return readTrusting(() => {
    const sections = readSections(content, end);
    const { summary } = sections;
    const snapshot = assemble(head, sections, base ?? emptySnapshot(summary.settings));
    const settings = upgradeSettings(summary.settings, format);
    const isToday = settings === summary.settings;
    return { ...head, snapshot: isToday ? snapshot : makeSnapshot({ ...snapshot, settings }) };
  });
}

interface Sections {
  readonly summary: Summary;
  readonly resources: ReadonlyMap<string, readonly Resource[]>;
}

function readSections(content: Uint8Array, start: number): Sections {
  if (start === content.length) throw damaged("it has no sections");
  const first = readSection(content, start);
  const summary = parseIndex<Summary>(first.index);
  const resources = new Map<string, Resource[]>();
  for (let at = first.end; at < content.length;) {
    const section = readSection(content, at);
    const index = parseIndex<RunIndex>(section.index);
    const list = resources.get(index.kind) ?? [];
    resources.set(index.kind, list);
    for (const resource of readRun(index, section.body)) list.push(resource);
    at = section.end;
  }
  return { summary, resources };
}

function assemble(head: SnapshotHead, { summary, resources }: Sections, base: Snapshot): Snapshot {
  const [had, removed] = [storedParts(base), new Map(summary.removed)];
  const fill = (part: string, expected: CollectionSummary) => {
    const collection = had.get(part)!.patch(resources.get(part) ?? [], removed.get(part) ?? []);
    if (collection.version !== expected.version || collection.size !== expected.size) {
      throw damaged(`its ${part} resources are not those it was written with`);
    }
    return collection;
  };
  const collections = new Map(base.collections);
  for (const [kind, expected] of summary.collections) {
    if (collections.has(kind)) collections.set(kind, fill(kind, expected));
    else if (expected.size > 0) {
      throw new StoredFileError("newer", `it holds ${kind} resources, a kind unknown here`);
    }
  }
  const services = fill(SERVICE, summary.services);
  const manifests = summary.manifests && fill(MANIFEST, summary.manifests);
  const origins = (summary.origins ?? [])
    .map(([kind, expected]) => [kind, fill(originOf(kind), expected)] as const);
  const snapshot = makeSnapshot({
    collections,
    services,
    ...(manifests && { manifests }),
    settings: summary.settings,
    ...(summary.origins && { origins: new Map(origins) }),
  });
  // Another release's table of kinds gives the same content another id; the rest is verified.
  if (sameKinds(summary) && snapshot.id !== head.id) throw damaged("its id is not its content's");
  return snapshot;
}

function sameKinds(summary: Summary): boolean {
  return summary.collections.length === KINDS.length &&
    KINDS.every(({ kind }, index) => summary.collections[index]?.[0] === kind);
}
