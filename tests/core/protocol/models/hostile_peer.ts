/**
 * A peer that ignores the protocol. It sends arbitrary types and names, unknown nonces, and NACKs
 * for pushes that were never sent.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import type { StreamLimits } from "../../../../lib/core/protocol/limits.ts";
import type { Push, Received, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { snapshotOf } from "../fixtures.ts";

/** A protocol-independent description of a request. */
export interface RequestSpec {
  /** The index of a served type, or an invalid type name. */
  readonly type: number | string;
  /**
   * The nonce to send: the type's newest, an older one, another type's, none, or an unknown one.
   */
  readonly nonce: "newest" | "old" | "another's" | "none" | "never";
  readonly names: readonly string[];
  readonly dropped: readonly string[];
  readonly versions: Readonly<Record<string, string>>;
  readonly refuses: boolean;
  readonly incremental: boolean;
}

/** One step on the stream. */
export type HostileAction =
  | { readonly do: "say"; readonly words: RequestSpec }
  | { readonly do: "write" }
  | {
    readonly do: "publish";
    readonly kind: number;
    readonly name: string;
    readonly version: string;
  }
  | { readonly do: "renew"; readonly type: number; readonly names: readonly string[] }
  | { readonly do: "expire"; readonly back: number };

/** A protocol under test. */
export interface Target<Request> {
  readonly title: string;
  /** The served types, each with its kind in the snapshot. */
  readonly types: readonly (readonly [type: string, kind: string])[];
  readonly machine: (options: { prefix: string; limits: StreamLimits }) => StreamMachine<Request>;
  /** Whether a type can be reopened on a live stream. */
  readonly reopens: boolean;
  /** Whether every request, including ACKs and NACKs, repeats all names. */
  readonly namesAgain: boolean;
  readonly request: (words: RequestSpec, type: string, nonce: string) => Request;
}

const LIMITS: StreamLimits = { types: 4, names: 5, characters: 60, typeLength: 100 };
const NAMES = ["a", "b", "c", "d"];

const names = fc.array(fc.constantFrom(...NAMES, "*", "", "x".repeat(40), "none"), {
  maxLength: 5,
});
const version = fc.constantFrom("1", "2", "3", "");
const words: fc.Arbitrary<RequestSpec> = fc.record({
  type: fc.oneof(
    { arbitrary: fc.nat(9), weight: 12 },
    { arbitrary: fc.constantFrom("", "x", "type.googleapis.com/x", "y".repeat(101)), weight: 1 },
  ),
  nonce: fc.oneof(
    { arbitrary: fc.constant("newest" as const), weight: 6 },
    { arbitrary: fc.constantFrom("old", "another's", "none", "never"), weight: 4 },
  ) as fc.Arbitrary<RequestSpec["nonce"]>,
  names,
  dropped: names,
  versions: fc.oneof(
    { arbitrary: fc.constant({}), weight: 4 },
    { arbitrary: fc.dictionary(fc.constantFrom(...NAMES, "gone", ""), version), weight: 1 },
  ),
  refuses: fc.boolean(),
  incremental: fc.boolean(),
});

export const hostileAction: fc.Arbitrary<HostileAction> = fc.oneof(
  { arbitrary: fc.record({ do: fc.constant("say" as const), words }), weight: 6 },
  { arbitrary: fc.constant<HostileAction>({ do: "write" }), weight: 6 },
  {
    arbitrary: fc.record({
      do: fc.constant("publish" as const),
      kind: fc.nat(9),
      name: fc.constantFrom(...NAMES),
      version,
    }),
    weight: 4,
  },
  {
    arbitrary: fc.record({ do: fc.constant("renew" as const), type: fc.nat(9), names }),
    weight: 1,
  },
  { arbitrary: fc.record({ do: fc.constant("expire" as const), back: fc.nat(2) }), weight: 1 },
);

/** One stream with a hostile peer. */
export class Stream<Request> {
  readonly #target: Target<Request>;
  readonly #contents: Record<string, Record<string, string>> = {};
  #machine: StreamMachine<Request>;
  #snapshot: Snapshot;
  #streams = 0;
  readonly #nonces = new Set<string>();
  /** Pushes of this stream by type, in their order. */
  #pushed = new Map<string, Push[]>();

  constructor(target: Target<Request>) {
    this.#target = target;
    for (const [, kind] of target.types) this.#contents[kind] = {};
    this.#snapshot = snapshotOf(this.#contents);
    this.#machine = this.#connect();
  }

  #connect(): StreamMachine<Request> {
    this.#pushed = new Map();
    const machine = this.#target.machine({ prefix: `s${++this.#streams}-`, limits: LIMITS });
    machine.retarget(this.#snapshot);
    return machine;
  }

  step(hostileAction: HostileAction): void {
    switch (hostileAction.do) {
      case "say":
        return this.#send(hostileAction.words);
      case "write":
        return void this.#write();
      case "publish": {
        const [, kind] = this.#typeAt(hostileAction.kind);
        return this.publish(kind, hostileAction.name, hostileAction.version);
      }
      case "renew":
        return this.#machine.renew?.(this.#typeAt(hostileAction.type)[0], hostileAction.names);
      case "expire": {
        const { transition } = this.#machine;
        if (transition !== undefined) {
          this.#machine.expire?.(transition.number - hostileAction.back);
        }
      }
    }
  }

  publish(kind: string, name: string, version: string): void {
    const contents = this.#contents[kind]!;
    if (version === "") delete contents[name];
    else contents[name] = version;
    this.#snapshot = snapshotOf(this.#contents, this.#snapshot);
    this.#machine.retarget(this.#snapshot);
  }

  /** Checks that pushes stop and state stays within the limits once the peer is silent. */
  checkQuiet(): void {
    const { length } = this.#machine.status();
    assert(length <= LIMITS.types, `${length} types are tracked`);
    for (let pushes = 0; this.#write() !== undefined; pushes++) {
      assert(pushes <= length, "more unanswered pushes than types");
    }
    for (const { names = 0 } of this.#machine.status()) {
      assert(names <= LIMITS.names, `${names} names are tracked`);
    }
  }

  /** Checks that a peer that resubscribes correctly and ACKs everything ends up to date. */
  checkServed(): void {
    // NACKed content is not resent, so publish new content.
    for (const [, kind] of this.#target.types) {
      for (const name of NAMES) this.publish(kind, name, `new-${name}`);
    }
    const known = new Set(this.#target.types.map(([type]) => type));
    const hasInvalidType = this.#machine.status().some(({ type }) => !known.has(type));
    // Invalid types count toward the stream's type limit.
    if (hasInvalidType || !this.#target.reopens) this.#machine = this.#connect();
    const all = { ...WELL_FORMED, names: NAMES };
    const types = this.#target.types.slice(0, LIMITS.types);
    const held = new Map<string, Map<string, string>>();
    for (const [type] of types) this.#receive(this.#target.request(all, type, ""));
    for (let pushes = 0;; pushes++) {
      assert(pushes < 200, "pushes do not stop");
      const push = this.#write();
      if (push === undefined) break;
      held.set(push.type, after(push, held.get(push.type) ?? new Map()));
      const names = this.#target.namesAgain ? NAMES : [];
      const answer = this.#target.request({ ...WELL_FORMED, names }, push.type, push.nonce);
      this.#receive(answer);
    }
    for (const [type, kind] of types) {
      const expected = Object.entries(this.#contents[kind]!).sort();
      assertEquals(
        [...held.get(type) ?? []].sort(),
        expected,
        `${type} resources of a well-behaved peer`,
      );
    }
  }

  #typeAt(index: number): readonly [type: string, kind: string] {
    const { types } = this.#target;
    return types[index % types.length]!;
  }

  #send(words: RequestSpec): void {
    const type = typeof words.type === "string" ? words.type : this.#typeAt(words.type)[0];
    const pushed = (this.#pushed.get(type) ?? []).map(({ nonce }) => nonce);
    const nonces: Record<RequestSpec["nonce"], string | undefined> = {
      "newest": pushed.at(-1),
      "old": pushed.at(-2),
      "another's": [...this.#nonces].at(-1),
      "none": "",
      "never": "never given",
    };
    const nonce = nonces[words.nonce] ?? "";
    const received = this.#receive(this.#target.request(words, type, nonce));
    if (!received.ok) {
      this.#machine = this.#connect(); // the transport has ended the stream
    } else if (nonce !== "" && pushed.length > 0 && nonce !== pushed.at(-1)) {
      assertEquals(
        received.events.map(({ kind }) => kind),
        ["stale"],
        "a request with an unmatched nonce is stale",
      );
    }
  }

  #receive(request: Request): Received {
    const received = this.#machine.receive(request);
    if (!received.ok) {
      assert(received.message.length < 1000, "error messages to the peer are short");
    }
    return received;
  }

  #write(): Push | undefined {
    const waiting = this.#machine.status().filter(({ pending }) => pending).map(({ type }) => type);
    const push = this.#machine.next();
    if (push === undefined) return undefined;
    assert(!waiting.includes(push.type), "second push before the first was answered");
    assert(!this.#nonces.has(push.nonce), `nonce ${push.nonce} was reused`);
    this.#nonces.add(push.nonce);
    this.#pushed.set(push.type, [...this.#pushed.get(push.type) ?? [], push]);
    return push;
  }
}

/** Defaults for a well-formed request. */
const WELL_FORMED: RequestSpec = {
  type: 0,
  nonce: "newest",
  names: [],
  dropped: [],
  versions: {},
  refuses: false,
  incremental: true,
};

function after({ content }: Push, before: ReadonlyMap<string, string>): Map<string, string> {
  if (content.kind === "full") {
    return new Map([...content.collection].map(({ name, version }) => [name, version]));
  }
  const held = new Map(before);
  for (const name of content.diff.removed) held.delete(name);
  for (const { name, version } of content.diff.changed) held.set(name, version);
  return held;
}
