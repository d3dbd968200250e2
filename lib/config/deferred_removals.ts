/**
 * Defers removals that an error might explain. A service that is gone from a healthy file may have been
 * moved to a file that cannot be loaded, so it stays in effect until that file can.
 *
 * @module
 */
import { dirname } from "node:path";
import type { Finding } from "../model/finding.ts";
import { type Choice, claimantsOf } from "./conflicts.ts";
import type { Converter } from "./converter.ts";
import type { Decision } from "./decide.ts";
import { findRoot, RootError } from "./files/files.ts";
import { type Item, itemsOf, keyOf } from "./items.ts";
import { readBounded } from "./files/read_file.ts";
import type { Content, SourceFile } from "./source_file.ts";

/** Content in effect; with `waitsFor`, items that are gone from their file. */
export interface InEffect extends Choice {
  /** The input that may hold the items now; {@link ANY_INPUT} for stored content. */
  readonly waitsFor?: string;
}

/** The store does not record which removals were deferred, so at a start any error defers them. */
export const ANY_INPUT = "";

/** A file or `include` that could not be loaded. */
interface FailedInput {
  readonly name: string;
  /** Whether it may hold an item; `fileGone`: the item's whole file has disappeared. */
  readonly mayHold: (item: Item, fileGone: boolean) => boolean;
}

/** The most that is read of folders that a mistyped `include` no longer names. Bytes. */
const SEARCH_LIMIT = 32 * 1024 * 1024;

/**
 * The items of `previous` that stay in effect although the decision lacks them. Those of the `deleted`
 * files stay without an error, and have no `waitsFor`.
 */
export function deferRemovals(
  previous: () => readonly InEffect[],
  decision: Decision,
  deleted: ReadonlyMap<SourceFile, unknown>,
  converter: Converter,
): InEffect[] {
  const inputs = failedInputs(decision);
  if (inputs.length + deleted.size === 0) return [];
  const contents = new Set(decision.choices.map(({ content }) => content));
  const changed = previous().filter(({ content }) => !contents.has(content));
  if (changed.length === 0) return [];
  const keys = new Set(contents.values().flatMap(itemsOf).map(keyOf));
  const present = new Set(decision.present);
  const deferred = changed.flatMap(({ file, content, waitsFor }) => {
    const known = inputs.find(({ name }) => name === waitsFor);
    // The input that they waited for may have been renamed.
    const fileGone = !present.has(file) || waitsFor !== undefined;
    const fallback = waitsFor === ANY_INPUT ? inputs[0] : undefined;
    const byInput = Map.groupBy(
      itemsOf(content).filter((item) => !keys.has(keyOf(item))),
      (item) => known ?? inputs.find(({ mayHold }) => mayHold(item, fileGone)) ?? fallback,
    );
    return [...byInput].flatMap(([input, items]) => {
      if (input === undefined && !deleted.has(file)) return [];
      const stays = { file, content: subset(content, items), current: false };
      return [{ ...stays, ...(input && { waitsFor: input.name }) }];
    });
  });
  return deferred.length === 0 ? [] : withoutConflicts(deferred, decision.choices, converter);
}

/** The warning that tells an operator why a removal has not taken effect. */
export function describeDeferred({ file, content, waitsFor }: InEffect): Finding {
  const [first, ...others] = itemsOf(content);
  const what = others.length === 0 ? first!.name : `${first!.name} and ${others.length} more`;
  return {
    severity: "warning",
    rule: "config/removal-deferred",
    message: `still serving ${what}, which may have moved from this file to ${waitsFor}`,
    hint: `the removal takes effect once ${waitsFor} can be loaded`,
    position: { file: file.path },
  };
}

function failedInputs({ refused, unfinished, held, includeFailed }: Decision): FailedInput[] {
  const inputs = refused.map((file): FailedInput => {
    const { name, bytes } = file;
    if (bytes === undefined || unfinished.has(file)) return { name, mayHold: () => true };
    // A new file may be a renamed one, and a main file may include the folder that one moved to.
    const mayHoldFiles = file.main || file.effective === undefined;
    const mentions = searchIn(() => [bytes]);
    return { name, mayHold: (item, fileGone) => (fileGone && mayHoldFiles) || mentions(item) };
  });
  if (!includeFailed) return inputs;
  // Files that the error put out of reach show which folders were meant.
  const mayHold = held.length === 0
    ? () => true
    : searchIn(() => readFolders(new Set(held.map(({ path }) => dirname(path)))));
  return [...inputs, { name: "`include`", mayHold }];
}

/** A test of whether the texts contain an item's name as a word. They are read on first use. */
function searchIn(texts: () => Iterable<Uint8Array>): (item: Item) => boolean {
  let words: ReadonlySet<string> | undefined;
  return ({ name }) => {
    words ??= new Set(Iterator.from(texts()).flatMap(wordsOf));
    return words.has(name.slice(name.indexOf("/") + 1).toLowerCase());
  };
}

/** Ignores the mistakes that make a name invalid: capitals, `_` for `-`, and UTF-16. */
function wordsOf(bytes: Uint8Array): string[] {
  const text = new TextDecoder().decode(bytes).replaceAll("\0", "").toLowerCase();
  return text.replaceAll("_", "-").match(/[a-z\d](?:[a-z\d.-]*[a-z\d])?/g) ?? [];
}

function* readFolders(folders: Iterable<string>): Generator<Uint8Array, void, void> {
  let left = SEARCH_LIMIT;
  for (const folder of folders) {
    try {
      for (const { path } of findRoot(folder).files) {
        const { bytes } = readBounded(path, { file: left, left });
        left -= bytes?.length ?? 0;
        if (bytes !== undefined) yield bytes;
      }
    } catch (error) {
      if (!(error instanceof RootError)) throw error; // the folder is gone or empty
    }
  }
}

/** An item whose host or alias another one claims now was replaced, not lost. */
function withoutConflicts(
  deferred: readonly InEffect[],
  decided: readonly Choice[],
  converter: Converter,
): InEffect[] {
  const conflicts = converter.conflicts(claimantsOf([...deferred, ...decided]));
  const replaced = new Set(conflicts.flatMap(({ claimants }) => claimants));
  let index = 0;
  return deferred.flatMap((choice) => {
    const items = itemsOf(choice.content).filter(() => !replaced.has(index++));
    return items.length === 0 ? [] : [{ ...choice, content: subset(choice.content, items) }];
  });
}

function subset({ settings: _, ...content }: Content, items: readonly Item[]): Content {
  const kept = new Set(items);
  return {
    ...content,
    services: content.services.filter((service) => kept.has(service)),
    manifests: content.manifests.filter(({ value }) => kept.has(value)),
  };
}
