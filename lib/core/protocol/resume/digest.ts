/**
 * The short forms of `initial_resource_versions`, which docs/contributing/wire-extensions.md
 * specifies. The holder sends one digest. If the source's differs, the source sends a digest for
 * each bucket of names, and the holder lists its versions in the buckets that differ.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { Collection } from "../../snapshot/collection.ts";
import { placeholderResource } from "../initial_versions.ts";

/** Resource versions by name. */
export type ResourceVersions = Readonly<Record<string, string>>;

/** Keys of the short forms. They are not resource names, which contain a slash. */
export const DIGEST_KEY = "$digest";
export const BUCKETS_KEY = "$buckets";

/** Starts the version of a response that carries bucket digests instead of resources. */
const BUCKETS_PREFIX = `${BUCKETS_KEY}:`;

const MAX_BUCKETS = 2048;

/** Characters in the version of a collection. */
const VERSION_LENGTH = 16;

const bucketsOfCollection = new WeakMap<Collection, string>();

/** Returns the first short form: the version of a collection with these names and versions. */
export function digestOf(held: ResourceVersions): ResourceVersions {
  return { [DIGEST_KEY]: Collection.of("", sorted(held)).version };
}

/** Returns the source's answer to a digest that differs from its own. */
export function describeBuckets(collection: Collection): string {
  let text = bucketsOfCollection.get(collection);
  if (text === undefined) {
    text = BUCKETS_PREFIX + bucketDigests(collection, bucketCount(collection)).join("");
    bucketsOfCollection.set(collection, text);
  }
  return text;
}

/**
 * Returns the second short form: the held versions in the buckets that differ from the source's.
 * Returns undefined if `version`, that of a response, is not from {@link describeBuckets}.
 */
export function listDifferences(
  held: () => ResourceVersions,
  version: string,
): ResourceVersions | undefined {
  const count = (version.length - BUCKETS_PREFIX.length) / VERSION_LENGTH;
  const isValid = Number.isInteger(count) && count >= 1 && count <= MAX_BUCKETS;
  if (!isValid || !version.startsWith(BUCKETS_PREFIX)) return undefined;
  const all = sorted(held());
  const flags = bucketDigests(all, count).map((digest, bucket) =>
    version.startsWith(digest, BUCKETS_PREFIX.length + bucket * VERSION_LENGTH) ? "0" : "1"
  );
  const listed = all.filter(({ name }) => flags[bucketOf(name, count)] === "1");
  return { ...versionsOf(listed), [BUCKETS_KEY]: flags.join("") };
}

/**
 * Returns all versions of the holder, from its second short form and the collection that was
 * described to it. Returns undefined if the form does not fit that description.
 */
export function expandDifferences(
  form: ResourceVersions,
  described: Collection,
): ResourceVersions | undefined {
  const { [BUCKETS_KEY]: flags = "", ...listed } = form;
  const count = bucketCount(described);
  if (flags.length !== count || !/^[01]+$/.test(flags)) return undefined;
  const equal = [...described].filter(({ name }) => flags[bucketOf(name, count)] === "0");
  return Object.assign(versionsOf(equal), listed);
}

export function versionsOf(resources: Iterable<Resource>): Record<string, string> {
  const versions: Record<string, string> = {};
  for (const { name, version } of resources) versions[name] = version;
  return versions;
}

/** Balances the bytes of the digests against those of the few buckets that get listed. */
function bucketCount({ size }: Collection): number {
  return Math.min(MAX_BUCKETS, Math.max(1, Math.ceil(2 * Math.sqrt(size))));
}

function bucketDigests(resources: Iterable<Resource>, count: number): string[] {
  const buckets = Array.from({ length: count }, (): Resource[] => []);
  for (const resource of resources) buckets[bucketOf(resource.name, count)]!.push(resource);
  return buckets.map((bucket) => Collection.of("", bucket).version);
}

/** Uses 32-bit FNV-1a over UTF-16 code units. Both sides must agree, so this can never change. */
function bucketOf(name: string, count: number): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  return (hash >>> 8) % count;
}

function sorted(held: ResourceVersions): Resource[] {
  return Object.keys(held).sort().map((name) => placeholderResource(name, held[name]!));
}
