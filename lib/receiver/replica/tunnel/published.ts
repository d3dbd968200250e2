/** Follows the sources that have an endpoint with one replica's address. */
import { type TunnelContext, tunnelledObjects } from "./context.ts";

export class PublishedSources {
  readonly #context: TunnelContext;
  readonly #address: string;
  /** Built at the first use after a change. */
  #sources: ReadonlySet<string> | undefined;

  constructor(context: TunnelContext, address: string) {
    this.#context = context;
    this.#address = address;
    context.cluster.subscribe(({ tunnel }) => {
      if (tunnel !== undefined) this.#sources = undefined;
    });
  }

  get all(): ReadonlySet<string> {
    this.#sources ??= new Set(
      tunnelledObjects(this.#context).values()
        .filter(({ tunnel }) => tunnel!.address === this.#address)
        .map(({ tunnel }) => tunnel!.source),
    );
    return this.#sources;
  }
}
