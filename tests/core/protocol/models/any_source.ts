/**
 * Drives the MCP sink with a source that ignores the protocol.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { McpSinkMachine } from "../../../../lib/core/protocol/mcp/sink.ts";

const REQUESTED: readonly string[] = [
  "istio/networking/v1alpha3/serviceentries",
  "istio/networking/v1alpha3/gateways",
];
const REFUSAL = { code: 3, message: "refused by the model", details: [] };

/** One step: the source pushes or reads, or the sink settles a push. */
export type SourceAction =
  | {
    readonly do: "push";
    readonly of: string;
    readonly nonce: string;
    readonly incremental: boolean;
  }
  | { readonly do: "settle"; readonly which: number; readonly refuses: boolean }
  | { readonly do: "read" };

export const sourceAction: fc.Arbitrary<SourceAction> = fc.oneof(
  {
    arbitrary: fc.record({
      do: fc.constant("push" as const),
      of: fc.constantFrom(
        ...REQUESTED,
        ...REQUESTED,
        "",
        "$triggerCollection",
        "unasked",
        "x".repeat(1001),
      ),
      nonce: fc.constantFrom("", "1", "2", "3", "x".repeat(1001)),
      incremental: fc.boolean(),
    }),
    weight: 3,
  },
  {
    arbitrary: fc.record({
      do: fc.constant("settle" as const),
      which: fc.nat(9),
      refuses: fc.boolean(),
    }),
    weight: 2,
  },
  { arbitrary: fc.constant<SourceAction>({ do: "read" }), weight: 3 },
);

/** The model's record of a push. */
interface Expected {
  readonly collection: string;
  readonly nonce: string;
  /** Undefined until the push is settled. */
  refused: boolean | undefined;
}

/** Runs a sink against arbitrary source steps and checks its requests. */
export class AnySource {
  readonly #sink = new McpSinkMachine({
    nodeId: "sink",
    collections: REQUESTED,
    incremental: true,
    initial: () => ({}),
  });
  readonly #requested: string[] = [];
  readonly #waiting: Expected[] = [];
  /** Expected NACKs for unrequested collections, in order. */
  readonly #declined: string[] = [];
  #ended = false;

  step(one: SourceAction): void {
    if (this.#ended) return; // the transport has ended the stream
    if (one.do === "push") this.#push(one);
    else if (one.do === "settle") this.#settle(one.which, one.refuses);
    else this.#read();
  }

  end(): void {
    if (this.#ended) return;
    while (this.#waiting.some(({ refused }) => refused === undefined)) this.#settle(0, false);
    while (this.#read());
    assertEquals([this.#waiting, this.#declined], [[], []], "every push is answered");
    assertEquals(this.#requested, REQUESTED, "each collection is requested once");
  }

  #push({ of: type, nonce, incremental }: Extract<SourceAction, { do: "push" }>): void {
    const received = this.#sink.receive({ type, nonce, version: "1", incremental }, 1);
    const waiting = this.#waiting.filter(({ collection }) => collection === type).length;
    if (type.length > 1000 || nonce.length > 1000) assertEquals(received.kind, "error");
    else if (REQUESTED.includes(type)) assertEquals(received.kind, waiting < 4 ? "push" : "error");
    else if (this.#declined.length >= 16) assertEquals(received.kind, "error");
    else assertEquals(received.kind, type === "unasked" ? "unasked" : "trigger");
    if (received.kind === "error") this.#ended = true;
    else if (received.kind === "push") {
      this.#waiting.push({ collection: type, nonce, refused: undefined });
    } else this.#declined.push(`${type} ${nonce}`);
  }

  #settle(which: number, refused: boolean): void {
    const unsettled = this.#waiting.filter((one) => one.refused === undefined);
    if (unsettled.length === 0) return;
    const { collection, nonce } = unsettled[which % unsettled.length]!;
    this.#sink.settle(collection, nonce, refused ? REFUSAL : undefined);
    // If a nonce is reused, the older push is settled.
    unsettled.find((one) => one.collection === collection && one.nonce === nonce)!.refused =
      refused;
  }

  #read(): boolean {
    const request = this.#sink.next();
    if (request === undefined) return false;
    const { collection, responseNonce: nonce, errorDetail } = request;
    if (this.#requested.length < REQUESTED.length) {
      assertEquals([nonce, errorDetail], ["", undefined]);
      this.#requested.push(collection);
    } else if (REQUESTED.includes(collection)) {
      const index = this.#waiting.findIndex((one) => one.collection === collection);
      const [expected] = this.#waiting.splice(index, 1);
      assertEquals(nonce, expected?.nonce, "answers follow the order of the pushes");
      assertEquals(errorDetail !== undefined, expected?.refused);
    } else {
      assertEquals(`${collection} ${nonce}`, this.#declined.shift());
      assertEquals(errorDetail?.code, 12);
    }
    return true;
  }
}
