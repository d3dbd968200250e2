/**
 * Structural mutations of parsed documents: replaced values, and misspelled, missing or misplaced
 * keys.
 *
 * @module
 */
import type { Chance } from "../interop/validation/chance.ts";
import { NUMBER_POOL, TEXT_POOL } from "../interop/validation/mutation_pools.ts";

type Mapping = Record<string, unknown>;

/** Values specific to Pinnace's configuration, which the shared pools lack. */
const OWN: readonly unknown[] = [
  "10ms",
  "1h30m",
  "-1s",
  "0",
  "99999999h",
  "32MiB",
  "0KiB",
  "9999999999GiB",
  "127.0.0.1:15010",
  "[::1]:1",
  ":0",
  "0.0.0.0:99999",
  "unix:///tmp/a.sock",
  "xds://edge.example:15010",
  "${HOME}",
  "${",
  "$$",
  "${NO_SUCH_NAME}",
  "443:8443/GRPC",
  "80/HTTP",
  "0/TCP",
  "1.10",
  "yes",
  "~",
  "\u0000",
  "\ud800",
  "a\nb",
  "x".repeat(5000),
  "é".normalize("NFD"),
];

const ODD: readonly unknown[] = [
  null,
  true,
  false,
  [],
  {},
  [null],
  [[[]]],
  { "": "" },
  { a: { b: { c: {} } } },
  Number.MAX_SAFE_INTEGER,
  -0,
  1e308,
  Infinity,
  NaN,
  0.1,
];

const KEYS: readonly string[] = [
  "",
  "x",
  "__proto__",
  "constructor",
  "toString",
  "hasOwnProperty",
  "length",
  "apiVersion",
  "kind",
  "services",
  "include",
];

/** The location of a value. */
interface Slot {
  readonly holder: Mapping | unknown[];
  readonly key: string | number;
}

/** Mutates documents with keys and values collected from the whole corpus. */
export class TreeMutator {
  readonly #values: unknown[] = [];
  readonly #keys: string[] = [...KEYS];

  /** Collects the keys and values of a document. */
  learn(document: unknown): void {
    for (const { holder, key } of slotsOf(document)) {
      if (typeof key === "string") this.#keys.push(key);
      this.#values.push((holder as Mapping)[key]);
    }
  }

  /** Returns a copy of the document with one or more changes. */
  mutate(chance: Chance, document: unknown): unknown {
    const root = [structuredClone(document)];
    for (let times = chance.once(2) ? 1 : 1 + chance.below(4); times > 0; times--) {
      const slots = [...slotsOf(root)];
      if (slots.length > 0) this.#change(chance, chance.of(slots));
    }
    return root[0];
  }

  #change(chance: Chance, { holder, key }: Slot): void {
    const value = (holder as Mapping)[key];
    if (Array.isArray(holder)) return this.#changeItem(chance, holder, key as number);
    switch (chance.below(6)) {
      case 0:
        delete holder[key];
        break;
      case 1:
        delete holder[key];
        put(holder, this.#key(chance, String(key)), value);
        break;
      case 2:
        put(holder, this.#key(chance, String(key)), this.#value(chance));
        break;
      default:
        put(holder, String(key), this.#value(chance));
    }
  }

  #changeItem(chance: Chance, holder: unknown[], key: number): void {
    switch (chance.below(5)) {
      case 0:
        holder.splice(key, 1);
        break;
      case 1:
        holder.splice(key, 0, structuredClone(holder[key]));
        break;
      case 2:
        holder.push(...new Array(chance.once(20) ? 300 : 2).fill(holder[key]));
        break;
      default:
        holder[key] = this.#value(chance);
    }
  }

  #value(chance: Chance): unknown {
    switch (chance.below(6)) {
      case 0:
        return structuredClone(chance.of(ODD));
      case 1:
        return chance.of(NUMBER_POOL);
      case 2:
        return chance.of(OWN);
      case 3:
        return chance.of(TEXT_POOL);
      default:
        return structuredClone(chance.of(this.#values));
    }
  }

  #key(chance: Chance, key: string): string {
    const at = chance.below(key.length + 1);
    return chance.once(2) ? chance.of(this.#keys) : `${key.slice(0, at)}${key.slice(at + 1)}`;
  }
}

/** Sets an own property as a parser would, even for `__proto__`. */
function put(holder: Mapping, key: string, value: unknown): void {
  Object.defineProperty(holder, key, {
    value,
    enumerable: true,
    configurable: true,
    writable: true,
  });
}

function* slotsOf(value: unknown): Iterable<Slot> {
  if (typeof value !== "object" || value === null) return;
  const holder = value as Mapping;
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    yield { holder, key };
    yield* slotsOf(holder[key]);
  }
}
