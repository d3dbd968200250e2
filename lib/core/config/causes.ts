/** Determines which files and settings caused the changes of a load. */
import { type Cause, mergeCauses } from "../../base/model/cause.ts";
import { contentHash } from "../../base/wire/hash.ts";
import type { FileChoice } from "./conflicts.ts";
import type { SeedRecords } from "./worker/seed.ts";

/** The bytes of each file's effective content, by file name; undefined if they are not known. */
type BytesByFile = ReadonlyMap<string, Uint8Array | undefined>;

/** Compares each file's effective content with that of the previous load. */
export class CauseFinder {
  #before: BytesByFile | undefined;
  /** The joined record versions of each file in the seed. Used only by the first comparison. */
  #published: ReadonlyMap<string, string> | undefined;
  #settings = "";

  /** Sets the last published state as the baseline for the first call to {@link next}. */
  seed({ services, manifests }: SeedRecords, settings: unknown): void {
    const versions = Map.groupBy([...services, ...manifests], ({ file }) => file);
    this.#published = new Map(
      Array.from(versions, ([file, all]) => [
        file,
        joinVersions(all.map((record) => contentHash([JSON.stringify(record)]))),
      ]),
    );
    this.#settings = JSON.stringify(settings);
  }

  /** Returns the changes since the last call. The first call returns none unless it has a seed. */
  next(choices: readonly FileChoice[], settings: unknown): readonly Cause[] {
    const now = new Map(choices.map(({ file, content }) => [file.name, content.bytes]));
    const text = JSON.stringify(settings);
    const before = this.#before;
    const changed = this.#settings !== text;
    this.#before = now;
    this.#settings = text;
    if (before === undefined && this.#published === undefined) return [];
    const causes = before === undefined
      ? fileCauses(this.#published!, versionsOf(choices))
      : fileCauses(before, now);
    this.#published = undefined;
    return mergeCauses([], changed ? [...causes, { kind: "settings" }] : causes);
  }
}

/** Returns the joined record versions of each non-empty file, as {@link CauseFinder.seed} does. */
function versionsOf(choices: readonly FileChoice[]): ReadonlyMap<string, string> {
  const records = choices.map(({ file, content: { services, manifests } }) => ({
    name: file.name,
    versions: [...services, ...manifests.map(({ value }) => value)].map((one) =>
      one.record.version
    ),
  }));
  return new Map(
    records.filter(({ versions }) => versions.length > 0)
      .map(({ name, versions }) => [name, joinVersions(versions)]),
  );
}

function joinVersions(versions: readonly string[]): string {
  return [...versions].sort().join();
}

function fileCauses<T>(before: ReadonlyMap<string, T>, now: ReadonlyMap<string, T>): Cause[] {
  const causes: Cause[] = [];
  for (const [name, bytes] of now) {
    if (!before.has(name)) causes.push({ kind: "file", name, what: "added" });
    else if (before.get(name) !== bytes) causes.push({ kind: "file", name, what: "changed" });
  }
  for (const name of before.keys()) {
    if (!now.has(name)) causes.push({ kind: "file", name, what: "removed" });
  }
  return causes;
}
