/**
 * A push of a few megabytes can decode to enough objects to exhaust the memory. This file measures
 * a push and each object in it before any is decoded, and refuses those over the limits.
 */
import {
  type DecodedSize,
  describeExcess,
  emptySize,
  measure,
  MEASURES,
} from "../../../base/wire/decoded_size.ts";

/** A registry's largest service fits, with its labels. */
export const OBJECT_LIMITS: Readonly<DecodedSize> = {
  items: 100_000,
  messages: 100_000,
  fields: 1_000_000,
  embedded: 100_000,
};

/** 16 MiB of ordinary services use about half of these. */
export const PUSH_LIMITS: Readonly<DecodedSize> = {
  items: 750_000,
  messages: 750_000,
  fields: 4_000_000,
  embedded: 4_000_000,
};

export const MAX_RESOURCES = 150_000;

/** The default of `limits.message`. Where that is raised, the limits grow with the push. */
const FULL_PUSH = 16 * 1024 * 1024;

/** The push as a whole is over a limit. */
export class PushSizeError extends Error {
  override readonly name = "PushSizeError";

  constructor(excess: string) {
    super(`the push has ${excess}`);
  }
}

/** Adds up the parts of one push. Each method throws {@link PushSizeError} at a limit. */
export class PushSize {
  readonly #total = emptySize();
  readonly #limits = emptySize();
  readonly #maxResources: number;
  #resources = 0;

  constructor(byteLength: number) {
    const scale = Math.max(1, byteLength / FULL_PUSH);
    for (const key of MEASURES) this.#limits[key] = Math.floor(scale * PUSH_LIMITS[key]);
    this.#maxResources = Math.floor(scale * MAX_RESOURCES);
  }

  get total(): Readonly<DecodedSize> {
    return this.#total;
  }

  /** Returns the limit that the object exceeds. It then must not be decoded, and adds no size. */
  addObject(types: readonly string[], bytes: Uint8Array): string | undefined {
    if (++this.#resources > this.#maxResources) {
      throw new PushSizeError(`more than ${this.#maxResources} resources`);
    }
    const size = measure(types, bytes, OBJECT_LIMITS);
    const excess = describeExcess(size, OBJECT_LIMITS);
    if (excess === undefined) this.#add(size);
    return excess;
  }

  /** Adds the fields outside the resources, such as removed names. */
  addEnvelope(type: string, bytes: Uint8Array): void {
    this.#add(measure([type], bytes, this.#limits));
  }

  #add(size: DecodedSize): void {
    for (const key of MEASURES) this.#total[key] += size[key];
    const excess = describeExcess(this.#total, this.#limits);
    if (excess !== undefined) throw new PushSizeError(excess);
  }
}
