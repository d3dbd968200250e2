/** Source set fixtures for store tests. */
import type { StoredSource } from "../../../lib/sources/ingest/received.ts";
import { applyPush, emptySet } from "../../../lib/sources/ingest/source_set.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";

/**
 * Creates a source with a ServiceEntry for each name and content. Each upstream version is derived
 * from the start of the content.
 */
export function stored(
  name: string,
  contents: Readonly<Record<string, string>>,
  rest: Partial<StoredSource> = {},
): StoredSource {
  const resources = Object.entries(contents).map(([name, text]) => {
    const bytes = new TextEncoder().encode(text);
    return {
      resource: { name, version: contentHash([bytes]), bytes },
      upstreamVersion: `told ${text.slice(0, 40)}`,
    };
  });
  const head = { type: "", nonce: "", version: "", incremental: true };
  const set = applyPush(rest.set ?? emptySet(), {
    kind: "accepted",
    head,
    kindName: "ServiceEntry",
    resources,
    removed: [],
    findings: [],
  });
  return { name, firstSeen: 1000, ...rest, set };
}

/** Creates a source with `count` ServiceEntries `shop/svc-0`… of about `bytes` bytes each. */
export function large(name: string, count: number, bytes = 300): StoredSource {
  return stored(
    name,
    Object.fromEntries(
      Array.from({ length: count }, (_, i) => [`shop/svc-${i}`, `${i}:`.padEnd(bytes, "x")]),
    ),
  );
}

/** Returns a source as plain data, for comparisons. */
export function contentOf(source: StoredSource): unknown {
  const text = new TextDecoder();
  const { name, firstSeen, namedBy, set } = source;
  return {
    name,
    firstSeen,
    namedBy,
    collections: [...set.collections].map(([kind, collection]) => [
      kind,
      Array.from(collection, (r) => [r.name, r.version, text.decode(r.bytes)]),
    ]),
    told: [...set.upstreamVersions].map(([kind, told]) => [kind, [...told].sort()]),
  };
}

/** Returns the source after an incremental push of these changes and removals. */
export function changed(
  source: StoredSource,
  contents: Record<string, string>,
  removed: string[] = [],
): StoredSource {
  const head = { type: "", nonce: "", version: "", incremental: true };
  const { set } = stored(source.name, contents, source);
  const push = { kind: "accepted", head, resources: [], removed, findings: [] } as const;
  return { ...source, set: applyPush(set, { ...push, kindName: "ServiceEntry" }) };
}
