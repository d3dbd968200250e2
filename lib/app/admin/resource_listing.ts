/**
 * Streams the resources of a snapshot as NDJSON for `/api/v1/resources`. The response is built one
 * chunk at a time, which bounds memory use and event loop delay.
 */
import type { AccessScope } from "../../base/model/access.ts";
import { matchesAny } from "../../base/util/pattern.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { splitRuns } from "../../core/store/sections.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { checkSettingsOf } from "./check_settings.ts";
import { fileKeysOf } from "./description/file_keys.ts";
import { withoutSecrets } from "./hidden_secrets.ts";
import type { ResourceLine } from "./resource_schema.ts";

/** Selects the resources to list. */
export interface ListingRequest {
  readonly snapshot: Snapshot;
  readonly instance: string;
  /** Lists only this kind. Default: all kinds. */
  readonly kind?: string;
  /** Lists only the resources that these permissions cover. Default: all resources. */
  readonly rights?: AccessScope;
  /** Whether to add the health checks of the listed services. */
  readonly hasChecks?: boolean;
  /** Whether to add their keys that no resource shows, and to mark the manifests. */
  readonly hasKeys?: boolean;
  /** Whether to list the resources as they are sent to sinks. */
  readonly showsSecrets?: boolean;
}

/** Maximum concurrent listings. Each one keeps a snapshot in memory. */
const MAX_CONCURRENT = 4;

/** Time limit for a listing, in milliseconds, so that a stalled reader cannot retain a snapshot. */
const LISTING_TIMEOUT = 60_000;

/** Streams resource listings and limits their concurrency. */
export class ResourceListings {
  readonly #timeout: number;
  #active = 0;

  /** `timeout` is the time limit for each listing, in milliseconds. */
  constructor(timeout = LISTING_TIMEOUT) {
    this.#timeout = timeout;
  }

  /** Returns an NDJSON stream, or undefined if too many listings are in progress. */
  open(request: ListingRequest): ReadableStream<Uint8Array> | undefined {
    if (this.#active >= MAX_CONCURRENT) return undefined;
    this.#active++;
    const chunks = chunksOf(request);
    let ended = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const end = () => {
      if (!ended) this.#active--;
      ended = true;
      clearTimeout(timer);
    };
    return new ReadableStream(
      {
        start: (controller) => {
          timer = setTimeout(() => {
            end();
            controller.error(new Error("timed out waiting for the client to read the listing"));
          }, this.#timeout);
        },
        pull: async (controller) => {
          const chunk = await nextChunk(chunks);
          if (ended) return;
          if (chunk.done !== true) return controller.enqueue(chunk.value);
          end();
          controller.close();
        },
        cancel: end,
      },
      { highWaterMark: 1 },
    );
  }
}

/** Skips empty chunks, because writing one stalls a response over TLS. */
async function nextChunk(
  chunks: Iterator<Uint8Array, void>,
): Promise<IteratorResult<Uint8Array, void>> {
  for (;;) {
    // Yield to other tasks, because a local reader can consume chunks as fast as they are built.
    await new Promise((next) => setTimeout(next, 0));
    const chunk = chunks.next();
    if (chunk.done === true || chunk.value.length > 0) return chunk;
  }
}

function* chunksOf(
  { snapshot, instance, kind, rights, hasChecks, hasKeys, showsSecrets }: ListingRequest,
): Generator<Uint8Array, void, void> {
  const collections = [...snapshot.collections].filter(([one]) =>
    (kind === undefined || one === kind) && rights?.kinds?.includes(one) !== false
  ).map(([one, all]) => [one, filterNamespaces(all, rights?.namespaces)] as const);
  const resources = collections.reduce((sum, [, { size }]) => sum + size, 0);
  yield encodeLines([{
    snapshot: snapshot.id,
    instance,
    resources,
    ...(hasChecks && { hasChecks }),
    ...(hasKeys && { hasKeys }),
  }]);
  for (const [kind, collection] of collections) {
    for (const run of splitRuns(collection)) {
      yield encodeLines(
        run.map((one) =>
          lineOf(
            kind,
            showsSecrets ? one : withoutSecrets(one),
            sourceOf(snapshot.origins, kind, one.name),
            hasKeys && snapshot.manifests?.get(`${kind} ${one.name}`) !== undefined,
          )
        ),
      );
    }
  }
  if ((hasChecks || hasKeys) && collections.some(([one]) => one === SERVICE_ENTRY)) {
    for (const run of splitRuns(filterNamespaces(snapshot.services, rights?.namespaces))) {
      if (hasChecks) yield encodeLines(run.flatMap(checkLines));
      if (hasKeys) yield encodeLines(run.flatMap(keyLines));
    }
  }
  yield encodeLines([{ end: true }]);
}

function checkLines(record: Resource): ResourceLine[] {
  const healthCheck = checkSettingsOf(record);
  return healthCheck === undefined ? [] : [{ service: record.name, healthCheck } as ResourceLine];
}

function keyLines(record: Resource): ResourceLine[] {
  const keys = fileKeysOf(record);
  return Object.keys(keys).length === 0 ? [] : [{ service: record.name, keys }];
}

function filterNamespaces(all: Collection, namespaces: readonly string[] | undefined): Collection {
  if (namespaces === undefined) return all;
  const names = Array.from(all, ({ name }) => name);
  return all.patch([], names.filter((name) => !matchesAny(namespaces, name.split("/")[0]!)));
}

function lineOf(
  kind: string,
  { name, version, bytes }: Resource,
  source: string | undefined,
  isManifest: boolean | undefined,
): ResourceLine {
  const from = source === undefined ? {} : { source };
  return {
    kind,
    name,
    version,
    ...from,
    ...(isManifest && { isManifest }),
    bytes: bytes.toBase64(),
  };
}

const encoder = new TextEncoder();

function encodeLines(lines: readonly ResourceLine[]): Uint8Array {
  return encoder.encode(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
}
