/**
 * Streams the resources of a snapshot as NDJSON for `/api/v1/resources`. The response is built one
 * chunk at a time, which bounds memory use and event loop delay.
 *
 * @module
 */
import type { Rights } from "../model/access.ts";
import { matchesAny } from "../base/pattern.ts";
import type { Resource } from "../model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import { runs } from "../store/sections.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { ResourceLine } from "./resource_schema.ts";

/** Selects the resources to list. */
export interface Listed {
  readonly snapshot: Snapshot;
  readonly instance: string;
  /** Lists only this kind. Default: all kinds. */
  readonly kind?: string;
  /** Lists only the resources that these permissions cover. Default: all resources. */
  readonly rights?: Rights;
}

/** Maximum concurrent listings. Each one keeps a snapshot in memory. */
const MOST = 4;

/** Time limit for a listing, in milliseconds, so that a stalled reader cannot retain a snapshot. */
const PATIENCE = 60_000;

/** Streams resource listings and limits their concurrency. */
export class ResourceListings {
  readonly #patience: number;
  #open = 0;

  /** `timeout` is the time limit for each listing, in milliseconds. */
  constructor(patience = PATIENCE) {
    this.#patience = patience;
  }

  /** Returns an NDJSON stream, or undefined if too many listings are in progress. */
  tell(listed: Listed): ReadableStream<Uint8Array> | undefined {
    if (this.#open >= MOST) return undefined;
    this.#open++;
    const pieces = piecesOf(listed);
    let over = false;
    let late: ReturnType<typeof setTimeout> | undefined;
    const end = () => {
      if (!over) this.#open--;
      over = true;
      clearTimeout(late);
    };
    return new ReadableStream({
      start: (controller) => {
        late = setTimeout(() => {
          end();
          controller.error(new Error("timed out waiting for the client to read the listing"));
        }, this.#patience);
      },
      pull: async (controller) => {
        // Yield to other tasks, because a local reader can consume chunks as fast as they are
        // built.
        await new Promise((next) => setTimeout(next, 0));
        if (over) return;
        const piece = pieces.next();
        if (piece.done !== true) return controller.enqueue(piece.value);
        end();
        controller.close();
      },
      cancel: end,
    }, { highWaterMark: 1 });
  }
}

function* piecesOf(
  { snapshot, instance, kind, rights }: Listed,
): Generator<Uint8Array, void, void> {
  const collections = [...snapshot.collections].filter(([one]) =>
    (kind === undefined || one === kind) && rights?.kinds?.includes(one) !== false
  ).map(([one, all]) => [one, within(all, rights?.namespaces)] as const);
  const resources = collections.reduce((sum, [, { size }]) => sum + size, 0);
  yield linesOf([{ snapshot: snapshot.id, instance, resources }]);
  for (const [kind, collection] of collections) {
    const origins = snapshot.origins?.get(kind);
    for (const run of runs(collection)) {
      yield linesOf(run.map((one) => lineOf(kind, one, origins?.get(one.name)?.version)));
    }
  }
  yield linesOf([{ end: true }]);
}

function within(all: Collection, namespaces: readonly string[] | undefined): Collection {
  if (namespaces === undefined) return all;
  const names = Array.from(all, ({ name }) => name);
  return all.patch([], names.filter((name) => !matchesAny(namespaces, name.split("/")[0]!)));
}

function lineOf(
  kind: string,
  { name, version, bytes }: Resource,
  source: string | undefined,
): ResourceLine {
  const from = source === undefined ? {} : { source };
  return { kind, name, version, ...from, bytes: bytes.toBase64() };
}

const encoder = new TextEncoder();

function linesOf(lines: readonly ResourceLine[]): Uint8Array {
  return encoder.encode(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
}
