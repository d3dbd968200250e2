/**
 * `/api/v1/resources`: every resource of a snapshot, a line of JSON each, told in pieces: however many
 * there are, neither memory nor the event loop is taken up by more than a piece at a time.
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

/** What is listed. */
export interface Listed {
  readonly snapshot: Snapshot;
  readonly instance: string;
  /** Only resources of this kind; absent: all. */
  readonly kind?: string;
  /** Only what these cover; absent: all. */
  readonly rights?: Rights;
}

/** Listings that are told at one time: each keeps a snapshot from being forgotten. */
const MOST = 4;

/** How long a listing may take, or a reader that takes nothing would keep its snapshot for ever. Milliseconds. */
const PATIENCE = 60_000;

/** Tells listings, a few at a time. */
export class ResourceListings {
  readonly #patience: number;
  #open = 0;

  /** `patience`: how long each may take, in milliseconds. */
  constructor(patience = PATIENCE) {
    this.#patience = patience;
  }

  /** The listing as lines of JSON; undefined where too many are being told already. */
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
          controller.error(new Error("the reader took too long"));
        }, this.#patience);
      },
      pull: async (controller) => {
        // A reader on the same machine may take pieces as fast as they are made; others are to have their turn.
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
