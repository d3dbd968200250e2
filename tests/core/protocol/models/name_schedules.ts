/**
 * Checks subscriptions by name over random schedules in which name changes cross pushes. The client
 * has no timer and never repeats a request, so every name must get its answer from the server.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import type { Push, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import { SPARSE_MIN_SIZE } from "../../../../lib/core/protocol/subscription.ts";
import { DeltaMachine } from "../../../../lib/core/protocol/xds/delta.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import { type Contents, ENVOY_TYPES, snapshotOf, xdsResolverOf } from "../fixtures.ts";
import type { Schedules } from "./schedules.ts";

const NAMES = ["a", "b", "c"];
/** The version of a stand-in, and the client's mark for a name reported as missing. */
const ABSENT = "empty";
const MAX_STEPS = 100;

interface Setup {
  readonly type: string;
  readonly delta: boolean;
  /** Whether the client has enough other names to get partial responses. */
  readonly large: boolean;
  /** Whether the client silently discards a push while it has no names. */
  readonly discards: boolean;
}

type Step =
  | { readonly do: "publish"; readonly contents: Contents }
  | { readonly do: "toggle"; readonly name: string }
  | { readonly do: "write" | "to client" | "to server" | "rest" };

class NameWorld {
  readonly #setup: Setup;
  readonly #machine: StreamMachine<unknown>;
  readonly #others: Contents;
  /** The subscribed names, each with its version, or undefined while the client waits for it. */
  readonly #held = new Map<string, string | undefined>();
  readonly #toServer: unknown[] = [];
  readonly #toClient: Push[] = [];
  #contents: Contents = {};
  #nonce = "";

  constructor(setup: Setup) {
    this.#setup = setup;
    const Machine = setup.delta ? DeltaMachine : SotwMachine;
    this.#machine = new Machine({ prefix: "n", resolver: xdsResolverOf("envoy") });
    const others = Array.from({ length: setup.large ? SPARSE_MIN_SIZE : 0 }, (_, i) => `x${i}`);
    this.#others = Object.fromEntries(others.map((name) => [name, "1"]));
    this.step({ do: "publish", contents: { a: "1" } });
    for (const name of ["a", ...others]) this.#held.set(name, undefined);
    this.#send({ resourceNamesSubscribe: [...this.#held.keys()] });
  }

  step(step: Step): void {
    switch (step.do) {
      case "publish":
        this.#contents = { ...this.#others, ...step.contents };
        return this.#machine.retarget(snapshotOf({ [this.#setup.type]: this.#contents }));
      case "toggle":
        if (this.#held.delete(step.name)) {
          return this.#send({ resourceNamesUnsubscribe: [step.name] });
        }
        this.#held.set(step.name, undefined);
        return this.#send({ resourceNamesSubscribe: [step.name] });
      case "write": {
        const push = this.#machine.next();
        return void (push && this.#toClient.push(push));
      }
      case "to client": {
        const push = this.#toClient.shift();
        return push && this.#take(push);
      }
      case "to server":
        if (this.#toServer.length > 0) assert(this.#machine.receive(this.#toServer.shift()).ok);
        return;
      case "rest":
        return this.#rest();
    }
  }

  get #complete(): boolean {
    return this.#setup.type === "CDS" || this.#setup.type === "LDS";
  }

  #send(delta: object): void {
    this.#toServer.push({
      node: { id: "model" },
      typeUrl: ENVOY_TYPES.get(this.#setup.type),
      versionInfo: "",
      resourceNames: [...this.#held.keys()],
      responseNonce: this.#setup.delta ? "" : this.#nonce,
      resourceNamesSubscribe: [],
      resourceNamesUnsubscribe: [],
      initialResourceVersions: {},
      resourceLocators: [],
      resourceLocatorsSubscribe: [],
      ...delta,
    });
  }

  #take({ nonce, content }: Push): void {
    const held = this.#held;
    if (held.size === 0 && this.#setup.discards && !this.#setup.delta) return;
    const sent = content.kind === "delta"
      ? content.diff.changed
      : content.only?.changed ?? content.collection;
    const omitted = this.#complete ? [...held.keys()] : [];
    for (const name of content.kind === "delta" ? content.diff.removed : omitted) {
      if (held.has(name)) held.set(name, ABSENT);
    }
    for (const { name, version } of sent) if (held.has(name)) held.set(name, version);
    this.#nonce = nonce;
    this.#send({ responseNonce: nonce });
  }

  #rest(): void {
    for (let steps = 0;; steps++) {
      assert(steps < MAX_STEPS, "the stream does not settle");
      this.step({ do: "write" });
      if (this.#toClient.length + this.#toServer.length === 0) break;
      this.step({ do: "to client" });
      this.step({ do: "to server" });
    }
    assert(this.#machine.replySummary().complete, "the server still waits");
    const learnsOfDeletions = this.#complete || this.#setup.delta;
    for (const [name, version] of this.#held) {
      assert(version !== undefined, `the client still waits for ${name}`);
      const wanted = this.#contents[name] ?? (learnsOfDeletions ? ABSENT : version);
      assertEquals(version, wanted, name);
    }
  }
}

const name = fc.constantFrom(...NAMES);
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.dictionary(name, fc.constantFrom("1", "2")).map((contents) => ({ do: "publish", contents })),
  { arbitrary: name.map((name) => ({ do: "toggle", name })), weight: 2 },
  {
    arbitrary: fc.constantFrom("write", "to client", "to server").map((what) => ({ do: what })),
    weight: 6,
  },
  fc.constant({ do: "rest" }),
) as fc.Arbitrary<Step>;

export const NAME_SCHEDULES: readonly Schedules[] = [false, true].map((delta) => ({
  title: `names, ${delta ? "delta" : "sotw"}: every name is answered, whatever crosses a push`,
  property: fc.property(
    fc.record({
      type: fc.constantFrom(...ENVOY_TYPES.keys()),
      delta: fc.constant(delta),
      large: fc.boolean(),
      discards: fc.boolean(),
    }),
    fc.array(step, { maxLength: 60, size: "max" }),
    (setup, steps) => {
      const world = new NameWorld(setup);
      for (const one of [...steps, { do: "rest" } as const]) world.step(one);
    },
  ),
}));
