/**
 * Selects which API version of each kind to use on one stream. Performs no I/O.
 *
 * Some servers serve a kind under only one type URL and return empty responses for the others. An
 * empty response is therefore deferred until the older versions have been requested. If several
 * versions have resources, only the first is used, because they hold the same objects.
 */
import type { AcceptedPush } from "../ingest/received.ts";
import type { ServerCapabilities } from "./server_capabilities.ts";

/** The actions to take for a valid response. */
export interface VersionDecision {
  /** The responses to store, in order. If empty, the response is only ACKed. */
  readonly toStore: readonly AcceptedPush[];
  /** An additional type URL to request. */
  readonly ask?: string;
}

/** The state of one kind on one stream. */
interface KindState {
  /** The type URL whose responses are used. Undefined until one has resources. */
  selected: string | undefined;
  /** Deferred empty responses, by type URL. */
  readonly deferred: Map<string, AcceptedPush>;
}

/** Tracks the selected API version of every kind on one stream. */
export class PullVersions {
  /** Whether the server is known to serve each kind under all of its versions, as Pinnace does. */
  servesAllVersions = false;
  readonly #capabilities: ServerCapabilities;
  readonly #kinds = new Map<string, KindState>();
  #deferEmpty = true;

  constructor(capabilities: ServerCapabilities) {
    this.#capabilities = capabilities;
  }

  /** Decides how to handle a response. `held` lists the stored names of its kind. */
  decide(response: AcceptedPush, held: readonly string[]): VersionDecision {
    const { head: { type }, kindName } = response;
    if (kindName === undefined) return { toStore: [] };
    const state = this.#state(kindName);
    if (state.selected !== undefined) return { toStore: state.selected === type ? [response] : [] };
    if (!leavesKindEmpty(response, held)) {
      // A delta builds on the previous response, so that must be stored first.
      const before = response.head.incremental ? state.deferred.get(type) : undefined;
      this.#select(state, type);
      return { toStore: before === undefined ? [response] : [before, response] };
    }
    const ask = this.servesAllVersions ? undefined : this.#capabilities.fallbackFor(type);
    if (ask === undefined || !this.#deferEmpty) {
      state.deferred.clear();
      return { toStore: [response], ...(ask === undefined ? {} : { ask }) };
    }
    state.deferred.set(type, response);
    return { toStore: [], ask };
  }

  /** Records a rejected, non-empty response. Its version is selected, and stored resources stay. */
  recordRejected(kindName: string | undefined, type: string): void {
    if (kindName === undefined) return;
    const state = this.#state(kindName);
    if (state.selected === undefined) this.#select(state, type);
  }

  /**
   * Stops waiting for older versions and returns the deferred empty responses to store. Later empty
   * responses are not deferred.
   */
  flushDeferred(): AcceptedPush[] {
    this.#deferEmpty = false;
    return [...this.#kinds.values()].flatMap(({ deferred }) => {
      const newest = [...deferred.values()].slice(0, 1); // they are all equivalent
      deferred.clear();
      return newest;
    });
  }

  #state(kindName: string): KindState {
    let state = this.#kinds.get(kindName);
    if (state === undefined) {
      state = { selected: undefined, deferred: new Map() };
      this.#kinds.set(kindName, state);
    }
    return state;
  }

  #select(state: KindState, type: string): void {
    state.selected = type;
    state.deferred.clear();
    this.#capabilities.recordServed(type);
  }
}

/** Whether applying the response would leave the kind with no resources. */
function leavesKindEmpty(
  { head, resources, removed }: AcceptedPush,
  held: readonly string[],
): boolean {
  if (resources.length > 0) return false;
  if (!head.incremental) return true;
  const gone = new Set(removed);
  return held.every((name) => gone.has(name));
}
