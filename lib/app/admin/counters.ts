/**
 * Plain numeric counters, cheap enough to update for each of thousands of streams. Label values
 * that peers choose (node IDs and types) are limited in number and length.
 */
import {
  type Kind,
  KINDS,
  MESH_CONFIG_TYPE_URL,
  TRIGGER_COLLECTION,
} from "../../base/model/kind.ts";
import type { MetricLabels, MetricReading } from "./meters.ts";

/** The label value used once the cardinality limit is reached. */
const OTHER = "other";

/** Maximum length of a peer-supplied label value, in UTF-16 code units. */
const MAX_LABEL_LENGTH = 200;

/** Maximum unknown types that get their own series, across all protocols. */
const MAX_UNKNOWN_TYPES = 100;

/** Truncates an untrusted name for use as a label value. */
export function truncateLabel(name: string): string {
  return name.slice(0, MAX_LABEL_LENGTH);
}

export interface LabeledCounterOptions {
  /** Label values that start at 0, so that their first occurrence shows as an increase. */
  readonly known?: readonly string[];
  /** Maximum distinct label values. Further values are counted as `other`. */
  readonly max: number;
}

/** A counter with one label. */
export class LabeledCounter {
  readonly #label: string;
  readonly #max: number;
  readonly #counts = new Map<string, { readonly labels: MetricLabels; value: number }>();

  constructor(label: string, { known = [], max }: LabeledCounterOptions) {
    this.#label = label;
    this.#max = max;
    for (const name of known) this.add(name, 0);
  }

  /** Increments the count for `name`. */
  add(name: string, by = 1): void {
    const count = this.#counts.get(name) ?? this.#create(name);
    count.value += by;
  }

  readings(): readonly MetricReading[] {
    return [...this.#counts.values()];
  }

  #create(name: string) {
    const truncated = truncateLabel(name);
    const key = this.#counts.has(truncated) || this.#counts.size < this.#max ? truncated : OTHER;
    const count = this.#counts.get(key) ?? { labels: { [this.#label]: key }, value: 0 };
    this.#counts.set(key, count);
    return count;
  }
}

/** Push counters for one protocol and type. */
export interface TypeCounts {
  readonly labels: MetricLabels;
  pushes: number;
  bytes: number;
  acks: number;
  nacks: number;
}

/** Maps each protocol to the type names that a peer can use to request a kind. */
const PROTOCOLS: Readonly<Record<string, (kind: Kind) => readonly string[]>> = {
  "ads": typeUrls,
  "ads-delta": typeUrls,
  "mcp-source": ({ collection }) => [collection],
  "mcp-sink": ({ collection }) => [collection],
  "mesh-config": messageUrls,
  "mesh-config-incremental": messageUrls,
};

/** Values of the `protocol` label. */
export const PROTOCOL_NAMES: readonly string[] = Object.keys(PROTOCOLS);

const KNOWN_TYPES: ReadonlySet<string> = new Set([
  ...KINDS.flatMap((kind) => [kind.collection, ...typeUrls(kind), ...messageUrls(kind)]),
  MESH_CONFIG_TYPE_URL,
  TRIGGER_COLLECTION,
]);

/** Counts pushes, ACKs and NACKs by protocol and type. */
export class TypeCounters {
  readonly #byProtocol = new Map<string, Map<string, TypeCounts>>();
  #unknownTypes = 0;

  /** Returns the counters for a protocol and type. The caller increments them in place. */
  of(protocol: string, type: string): TypeCounts {
    return this.#byProtocol.get(protocol)?.get(type) ?? this.#create(protocol, type);
  }

  /** Initializes the counters to 0 for every protocol and type name of a kind. */
  initialize({ kind }: Pick<Kind, "kind">): void {
    const known = KINDS.find((one) => one.kind === kind);
    if (known === undefined) return;
    for (const [protocol, types] of Object.entries(PROTOCOLS)) {
      for (const type of types(known)) this.of(protocol, type);
    }
  }

  /** Returns the samples of one counter for every protocol and type. */
  readings(count: "pushes" | "bytes" | "acks" | "nacks"): readonly MetricReading[] {
    return [...this.#byProtocol.values()].flatMap((byType) =>
      [...byType.values()].map((counts) => ({ value: counts[count], labels: counts.labels }))
    );
  }

  #create(protocol: string, type: string): TypeCounts {
    const byType = this.#byProtocol.get(protocol) ?? new Map<string, TypeCounts>();
    this.#byProtocol.set(protocol, byType);
    const isKnown = KNOWN_TYPES.has(type);
    const hasOwnSeries = isKnown ||
      (type.length <= MAX_LABEL_LENGTH && this.#unknownTypes < MAX_UNKNOWN_TYPES);
    if (hasOwnSeries && !isKnown) this.#unknownTypes++;
    const key = hasOwnSeries ? type : OTHER;
    const labels = { protocol, type: key };
    const counts = byType.get(key) ?? { labels, pushes: 0, bytes: 0, acks: 0, nacks: 0 };
    byType.set(key, counts);
    return counts;
  }
}

function typeUrls({ group, versions, kind }: Kind): readonly string[] {
  return versions.map((version) => `${group}/${version}/${kind}`);
}

function messageUrls({ message }: Kind): readonly string[] {
  return [`type.googleapis.com/${message}`];
}
