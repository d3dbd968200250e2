/**
 * Random schedules for the MCP sink. With a source that ignores the protocol, each push is answered
 * once, in order per collection. With Pinnace's source and a network that delays and disconnects,
 * the sink converges on the newest state that it did not NACK.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { McpSinkMachine } from "../../../../lib/core/protocol/mcp/sink.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import type { Push } from "../../../../lib/core/protocol/stream.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import type { RequestResources } from "../../../../lib/base/wire/messages.ts";
import { AnySource, sourceAction } from "./any_source.ts";
import { snapshotOf } from "../fixtures.ts";
import type { Schedules } from "./schedules.ts";

const KINDS = ["ServiceEntry", "Gateway"] as const;
const COLLECTIONS = {
  ServiceEntry: "istio/networking/v1alpha3/serviceentries",
  Gateway: "istio/networking/v1alpha3/gateways",
} as const;
const REQUESTED: readonly string[] = Object.values(COLLECTIONS);
const NAMES = ["a", "b", "c", "d"];
const REFUSAL = { code: 3, message: "refused by the model", details: [] };

type LinkAction =
  | {
    readonly do: "publish";
    readonly kind: number;
    readonly name: string;
    readonly version: string | undefined;
  }
  | { readonly do: "write" | "to source" | "reconnect" }
  | { readonly do: "to sink"; readonly refuses: boolean };

const linkAction: fc.Arbitrary<LinkAction> = fc.oneof(
  {
    arbitrary: fc.record({
      do: fc.constant("publish" as const),
      kind: fc.nat(1),
      name: fc.constantFrom(...NAMES),
      version: fc.option(fc.constantFrom("1", "2", "3"), { nil: undefined }),
    }),
    weight: 4,
  },
  { arbitrary: fc.constantFrom<LinkAction>({ do: "write" }, { do: "to source" }), weight: 10 },
  { arbitrary: fc.nat(3).map((n): LinkAction => ({ do: "to sink", refuses: n === 0 })), weight: 6 },
  { arbitrary: fc.constant<LinkAction>({ do: "reconnect" }), weight: 1 },
);

interface SinkMode {
  readonly incremental: boolean;
  readonly resumes: boolean;
  readonly cautious: boolean;
}

/** Pinnace's source and sink, joined by a simulated network. */
class BothEnds {
  readonly #mode: SinkMode;
  readonly #contents: Record<string, Record<string, string>> = { ServiceEntry: {}, Gateway: {} };
  readonly #held = new Map<string, Map<string, string>>(REQUESTED.map((name) => [name, new Map()]));
  #snapshot: Snapshot = snapshotOf(this.#contents);
  #streams = 0;
  #source: McpSourceMachine;
  #sink: McpSinkMachine;
  #toSource: RequestResources[] = [];
  #toSink: Push[] = [];
  #refusals = 0;

  constructor(mode: SinkMode) {
    this.#mode = mode;
    [this.#source, this.#sink] = this.#connect();
  }

  #connect(): [McpSourceMachine, McpSinkMachine] {
    [this.#toSource, this.#toSink, this.#refusals] = [[], [], 0];
    const resolver = collectionResolver({ unknownCollection: "empty" });
    const source = new McpSourceMachine({ prefix: `s${++this.#streams}-`, resolver });
    source.retarget(this.#snapshot);
    const sink = new McpSinkMachine({
      nodeId: "sink",
      collections: REQUESTED,
      initial: (collection) => Object.fromEntries(this.#held.get(collection)!),
      ...this.#mode,
    });
    return [source, sink];
  }

  step(one: LinkAction): void {
    switch (one.do) {
      case "publish":
        return this.publish(KINDS[one.kind]!, one.name, one.version);
      case "write":
        return void this.#write();
      case "to source":
        return void this.#deliverToSource();
      case "to sink":
        return void this.#deliverToSink(one.refuses);
      case "reconnect":
        [this.#source, this.#sink] = this.#connect();
    }
  }

  publish(kind: string, name: string, version: string | undefined): void {
    if (version === undefined) delete this.#contents[kind]![name];
    else this.#contents[kind]![name] = version;
    this.#snapshot = snapshotOf(this.#contents, this.#snapshot);
    this.#source.retarget(this.#snapshot);
  }

  /**
   * Delivers all messages. Without a NACK on this stream, the sink must then have the published
   * state.
   */
  settle(): void {
    for (let steps = 0;; steps++) {
      assert(steps < 500, "the exchange does not settle");
      const wrote = this.#write();
      const read = this.#deliverToSource();
      if (!this.#deliverToSink(false) && !wrote && !read) break;
    }
    if (this.#refusals > 0) return;
    for (const kind of KINDS) {
      const held = [...this.#held.get(COLLECTIONS[kind])!].sort();
      assertEquals(
        held,
        Object.entries(this.#contents[kind]!).sort(),
        `the sink's ${kind} resources`,
      );
    }
  }

  #write(): boolean {
    const push = this.#source.next();
    const request = this.#sink.next();
    if (push !== undefined) this.#toSink.push(push);
    if (request !== undefined) this.#toSource.push(request);
    return push !== undefined || request !== undefined;
  }

  #deliverToSource(): boolean {
    const request = this.#toSource.shift();
    if (request === undefined) return false;
    const received = this.#source.receive(request);
    assert(received.ok);
    assert(
      received.events.every(({ kind }) => kind !== "stale"),
      "no answer is stale",
    );
    return true;
  }

  #deliverToSink(refuses: boolean): boolean {
    const push = this.#toSink.shift();
    if (push === undefined) return false;
    const { type, nonce, version, content } = push;
    const incremental = content.kind === "delta";
    const received = this.#sink.receive({ type, nonce, version, incremental }, 1);
    assertEquals(received.kind, "push", "the source's push matches the sink's request");
    if (refuses) this.#refusals++;
    else this.#apply(push);
    this.#sink.settle(type, nonce, refuses ? REFUSAL : undefined);
    return true;
  }

  #apply({ type, content }: Push): void {
    const held = this.#held.get(type)!;
    if (content.kind === "full") held.clear();
    else for (const name of content.diff.removed) held.delete(name);
    const changed = content.kind === "full" ? content.collection : content.diff.changed;
    for (const { name, version } of changed) held.set(name, version);
  }
}

function bothEnds(title: string, mode: SinkMode): Schedules {
  const property = fc.property(fc.array(linkAction, { maxLength: 80, size: "max" }), (all) => {
    const ends = new BothEnds(mode);
    for (const one of all) ends.step(one);
    ends.settle();
    for (const kind of KINDS) for (const name of NAMES) ends.publish(kind, name, `new-${name}`);
    ends.step({ do: "reconnect" });
    ends.settle();
  });
  return { title: `mcp sink and source: converge ${title}`, property };
}

export const SINK_SCHEDULES: readonly Schedules[] = [
  {
    title: "mcp sink: answers each push from an arbitrary source once, in order per collection",
    property: fc.property(fc.array(sourceAction, { maxLength: 60, size: "max" }), (all) => {
      const source = new AnySource();
      for (const one of all) source.step(one);
      source.end();
    }),
  },
  bothEnds("with full pushes", { incremental: false, resumes: true, cautious: false }),
  bothEnds("with incremental pushes", { incremental: true, resumes: true, cautious: false }),
  bothEnds("with one collection requested at a time", {
    incremental: true,
    resumes: true,
    cautious: true,
  }),
  bothEnds("without initial versions", { incremental: true, resumes: false, cautious: false }),
];
