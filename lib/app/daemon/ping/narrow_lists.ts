/**
 * Lists for `ping` the objects around one service, without those of other sites' services. Every
 * answer is current, and all steps share it.
 */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import type { ApiObject, ApiResources, Scope } from "../../../kubernetes/api/resources.ts";
import { OWNER_KEY } from "../../../kubernetes/sink/live/objects.ts";

export type Lister = Pick<ApiResources, "list">;

/** The objects that match one of the label selectors, or have one of the names. */
export interface Selection {
  readonly selectors: readonly string[];
  readonly names?: readonly string[];
}

export const EVERY_OBJECT: Selection = { selectors: [""] };

/** Keeps a request's line within the 8 kB that proxies allow by default. */
const MAX_OWNERS = 100;

const LABEL_VALUE = /^[A-Za-z0-9](?:[\w.-]{0,61}[A-Za-z0-9])?$/;

/** Selects the objects with these owner labels, and those that are not Pinnace's. */
export function ownedOrForeign(labels: readonly string[]): Selection {
  const owners = [...new Set(labels)];
  const isUsable = owners.length <= MAX_OWNERS && owners.every((one) => LABEL_VALUE.test(one));
  if (!isUsable) return EVERY_OBJECT;
  return { selectors: [`!${OWNER_KEY}`, `${OWNER_KEY} in (${owners.join()})`] };
}

/** Unlike `get`, this needs no other permission than a list. `query` has further parameters. */
export async function listNamed(
  resources: Lister,
  scope: Scope,
  name: string,
  signal: AbortSignal,
  query: Readonly<Record<string, string>> = {},
): Promise<ApiObject[]> {
  const named = { ...query, fieldSelector: `metadata.name=${name}` };
  return (await resources.list(scope, named, (object) => object, signal)).objects;
}

export class NarrowLists {
  readonly #resources: Lister;
  readonly #namespace: string;
  readonly #select: (kind: string) => Promise<Selection>;
  readonly #signal: AbortSignal;
  readonly #lists = new Map<string, Promise<ApiObject[]>>();

  constructor(
    resources: Lister,
    namespace: string,
    select: (kind: string) => Promise<Selection>,
    signal: AbortSignal,
  ) {
    this.#resources = resources;
    this.#namespace = namespace;
    this.#select = select;
    this.#signal = signal;
  }

  /** Rejects as a list of the whole namespace would. */
  of(kind: string): Promise<readonly ApiObject[]> {
    if (!this.#lists.has(kind)) this.#lists.set(kind, this.#read(kind));
    return this.#lists.get(kind)!;
  }

  async #read(kind: string): Promise<ApiObject[]> {
    const { selectors, names = [] } = await this.#select(kind);
    const scope = { kind, namespace: this.#namespace };
    const found = new Map<string, ApiObject>();
    const add = (object: ApiObject): void => void found.set(object.metadata.name, object);
    await Promise.all([
      ...selectors.map((labelSelector) =>
        this.#resources.list({ ...scope, labelSelector }, {}, add, this.#signal)
      ),
      forEachConcurrently(names, MAX_IN_FLIGHT, async (name) => {
        for (const one of await listNamed(this.#resources, scope, name, this.#signal)) add(one);
      }),
    ]);
    return [...found.keys()].sort().map((name) => found.get(name)!);
  }
}
