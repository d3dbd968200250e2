/**
 * Selects which API version of each kind to use on one stream. Performs no I/O.
 *
 * Some servers serve a kind under only one type URL and return empty responses for the others. An
 * empty response is therefore deferred until the older versions have been requested. If several
 * versions have resources, only the first is used, because they hold the same objects.
 *
 * @module
 */
import type { ValidationResult } from "../../ingest/received.ts";
import type { ServerCapabilities } from "./server_capabilities.ts";

type Accepted = Extract<ValidationResult, { kind: "accepted" }>;

/** The actions to take for a valid response. */
export interface VersionVerdict {
  /** The responses to store, in order. If empty, the response is only ACKed. */
  readonly take: readonly Accepted[];
  /** An additional type URL to request. */
  readonly ask?: string;
}

/** The state of one kind on one stream. */
interface KindState {
  /** The type URL whose responses are used. Undefined until one has resources. */
  counts: string | undefined;
  /** Deferred empty responses, by type URL. */
  readonly doubted: Map<string, Accepted>;
}

/** Tracks the selected API version of every kind on one stream. */
export class PullVersions {
  readonly #knowledge: ServerCapabilities;
  readonly #kinds = new Map<string, KindState>();
  #patient = true;

  constructor(knowledge: ServerCapabilities) {
    this.#knowledge = knowledge;
  }

  /** Decides how to handle a response. `held` lists the stored names of its kind. */
  decide(response: Accepted, held: readonly string[]): VersionVerdict {
    const { head: { type }, kindName } = response;
    if (kindName === undefined) return { take: [] };
    const state = this.#state(kindName);
    if (state.counts !== undefined) return { take: state.counts === type ? [response] : [] };
    if (!empties(response, held)) {
      // A delta builds on the previous response, so that must be stored first.
      const before = response.head.incremental ? state.doubted.get(type) : undefined;
      this.#count(state, type);
      return { take: before === undefined ? [response] : [before, response] };
    }
    const ask = this.#knowledge.after(type);
    if (ask === undefined || !this.#patient) {
      state.doubted.clear();
      return { take: [response], ...(ask === undefined ? {} : { ask }) };
    }
    state.doubted.set(type, response);
    return { take: [], ask };
  }

  /** Records a rejected, non-empty response. Its version is selected, and stored resources stay. */
  refused(kindName: string | undefined, type: string): void {
    if (kindName === undefined) return;
    const state = this.#state(kindName);
    if (state.counts === undefined) this.#count(state, type);
  }

  /**
   * Stops waiting for older versions and returns the deferred empty responses to store. Later empty
   * responses are not deferred.
   */
  believe(): Accepted[] {
    this.#patient = false;
    return [...this.#kinds.values()].flatMap(({ doubted }) => {
      const newest = [...doubted.values()].slice(0, 1); // they are all equivalent
      doubted.clear();
      return newest;
    });
  }

  #state(kindName: string): KindState {
    let state = this.#kinds.get(kindName);
    if (state === undefined) {
      state = { counts: undefined, doubted: new Map() };
      this.#kinds.set(kindName, state);
    }
    return state;
  }

  #count(state: KindState, type: string): void {
    state.counts = type;
    state.doubted.clear();
    this.#knowledge.serves(type);
  }
}

/** Whether applying the response would leave the kind with no resources. */
function empties({ head, resources, removed }: Accepted, held: readonly string[]): boolean {
  if (resources.length > 0) return false;
  if (!head.incremental) return true;
  const gone = new Set(removed);
  return held.every((name) => gone.has(name));
}
