/** Marks views in time slices, because the same thread carries the edge's tunnels. */
import { type Slices, systemSlices } from "../../../base/util/slices.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { ViewMarker } from "./view_marker.ts";
import type { MarkedView } from "../../../core/dialout/tunnel_hooks.ts";

export class SlicedMarker {
  readonly #marker: ViewMarker;
  readonly #signal: AbortSignal;
  readonly #onReady: () => void;
  readonly #slices: Slices;
  #isBusy = false;

  /** `signal` stops the work. */
  constructor(
    marker: ViewMarker,
    signal: AbortSignal,
    onReady: () => void,
    slices: Slices = systemSlices(),
  ) {
    this.#marker = marker;
    this.#signal = signal;
    this.#onReady = onReady;
    this.#slices = slices;
  }

  /** Returns undefined if one slice is not enough. Ask again when `onReady` is called. */
  apply(view: Snapshot): MarkedView | undefined {
    if (this.#isBusy || this.#signal.aborted) return undefined;
    let result: MarkedView | undefined;
    const task = this.#slices.run(this.#marker.mark(view), (marked) => {
      result = marked;
      if (!this.#isBusy) return;
      this.#isBusy = false;
      this.#signal.removeEventListener("abort", task.stop);
      this.#onReady();
    });
    this.#isBusy = !task.over;
    if (this.#isBusy) this.#signal.addEventListener("abort", task.stop);
    return result;
  }
}
