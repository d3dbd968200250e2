/**
 * Finds the namespaces that have objects with a given value of one label. Concurrent searches share
 * a list request.
 */
import type { Clock } from "../../base/util/clock.ts";
import { TokenBucket } from "../../base/util/token_bucket.ts";
import type { ApiObject, ApiResources, Scope } from "./resources.ts";

/** Keeps the URL below the 8 KiB that proxies commonly allow. */
const MAX_VALUES = 100;

/** The rate of lists per scope. When many sources connect at once, the wait lets them share one. */
const LIST_RATE = { burst: 3, perSecond: 2 };

interface Batch {
  readonly values: Set<string>;
  readonly found: Promise<
    readonly { readonly value: string | undefined; readonly namespace: string }[]
  >;
  /** A list that has started may be older than a later search, which therefore cannot join it. */
  hasStarted: boolean;
}

export class LabelSearch {
  readonly #resources: Pick<ApiResources, "list">;
  readonly #label: string;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  /** By scope. Few scopes are searched: every kind in the namespaces of the sources. */
  readonly #rates = new Map<string, TokenBucket>();
  /** The last unfinished batch of each scope. It starts when the one before it has ended. */
  readonly #last = new Map<string, Batch>();

  constructor(
    resources: Pick<ApiResources, "list">,
    label: string,
    clock: Clock,
    signal: AbortSignal,
  ) {
    this.#clock = clock;
    this.#resources = resources;
    this.#label = label;
    this.#signal = signal;
  }

  /** Resolves with the namespace of each object that has the value. */
  async namespacesOf(scope: Scope, value: string): Promise<string[]> {
    const { values, found } = this.#openBatch(scope);
    values.add(value);
    return (await found).filter((one) => one.value === value).map(({ namespace }) => namespace);
  }

  #openBatch(scope: Scope): Batch {
    const key = `${scope.kind}/${scope.namespace}`;
    const last = this.#last.get(key);
    if (last?.hasStarted === false && last.values.size < MAX_VALUES) return last;
    const found = Promise.allSettled([last?.found])
      .then(() => this.#pace(key, batch))
      .then(() => this.#list(scope, batch))
      .finally(() => {
        if (this.#last.get(key) === batch) this.#last.delete(key);
      });
    const batch: Batch = { values: new Set(), found, hasStarted: false };
    this.#last.set(key, batch);
    return batch;
  }

  /** A full batch gains nothing by waiting. */
  async #pace(key: string, { values }: Batch): Promise<void> {
    if (values.size >= MAX_VALUES) return;
    const rate = this.#rates.get(key) ?? new TokenBucket(LIST_RATE);
    this.#rates.set(key, rate);
    const wait = rate.borrow(1, this.#clock.now());
    if (wait > 0) await this.#clock.sleep(wait, this.#signal);
  }

  async #list(scope: Scope, batch: Batch): Batch["found"] {
    batch.hasStarted = true;
    const values = [...batch.values].join();
    const labelSelector = this.#label +
      (batch.values.size === 1 ? `=${values}` : ` in (${values})`);
    const read = ({ metadata: { labels, namespace } }: ApiObject) => ({
      value: labels?.[this.#label],
      namespace,
    });
    return (await this.#resources.list(scope, { labelSelector }, read, this.#signal)).objects;
  }
}
