/** A source that sends any objects to a receiver, also those that an edge would not load. */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import { assertEquals } from "@std/assert";
import { kindByCollection } from "../../../lib/base/model/kind.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import {
  type Partially,
  type RequestResources,
  requestResourcesCodec,
  type Resources,
  resourcesCodec,
} from "../../../lib/base/wire/messages.ts";
import { AbortWaitError, until } from "../lib/wait.ts";
import { KINDS, type SiteObject } from "./ordinary.ts";

const METHOD = "/istio.mcp.v1alpha1.ResourceSink/EstablishResourceStream";

export class Site implements Disposable {
  readonly #client: grpc.Client;
  readonly #stream: grpc.ClientDuplexStream<Partially<Resources>, RequestResources>;
  /** The collection that the receiver has requested for each kind. */
  readonly #collections = new Map<string, string>();
  readonly #unanswered = new Set<string>();
  #verdicts = { blocks: [] as { name: string }[], omitted: 0 };
  #pushes = 0;
  #error: Error | undefined;

  constructor(receiver: string, name: string) {
    const headers = new grpc.Metadata();
    headers.set("x-pinnace-instance", name);
    headers.set("x-pinnace-features", "verdicts");
    this.#client = new grpc.Client(receiver, grpc.credentials.createInsecure());
    this.#stream = this.#client.makeBidiStreamRequest(
      METHOD,
      (push: Partially<Resources>) => Buffer.from(resourcesCodec.encode(push)),
      (bytes) => requestResourcesCodec.decode(bytes),
      headers,
    );
    this.#stream.on("error", (error) => this.#error = error);
    this.#stream.on("data", (request) => this.#accept(request));
  }

  /** Replaces all objects, given by `namespace/name`, and returns the names of those admitted. */
  async push(objects: ReadonlyMap<string, SiteObject>): Promise<Set<string>> {
    await this.#until("requests", () => KINDS.every((kind) => this.#collections.has(kind)));
    for (const kind of KINDS) {
      const resources = [...objects].filter(([, one]) => one.kind === kind)
        .map(([name, { spec }]) => ({ metadata: { name }, body: specCodec(kind).pack(spec) }));
      const nonce = `${++this.#pushes}${kind === KINDS.at(-1) ? "" : "+"}`;
      this.#unanswered.add(nonce);
      this.#stream.write({ collection: this.#collections.get(kind)!, resources, nonce });
    }
    await this.#until("answers", () => this.#unanswered.size === 0);
    assertEquals(this.#verdicts.omitted, 0);
    const blocked = new Set(this.#verdicts.blocks.map(({ name }) => name));
    return new Set(objects.keys()).difference(blocked);
  }

  #accept({ collection, responseNonce, errorDetail }: RequestResources): void {
    if (collection === "$verdicts") {
      this.#verdicts = JSON.parse(new TextDecoder().decode(errorDetail!.details[0]!.value));
    }
    const kind = kindByCollection(collection)?.kind;
    if (kind !== undefined && !this.#collections.has(kind)) {
      this.#collections.set(kind, collection);
      // The receiver requests the next collection only after a response.
      this.#stream.write({ collection, nonce: kind });
    }
    this.#unanswered.delete(responseNonce);
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    await until(`the receiver's ${what}`, () => {
      if (this.#error !== undefined) throw new AbortWaitError(this.#error.message);
      return isDone();
    }, { every: 20 });
  }

  [Symbol.dispose](): void {
    this.#stream.cancel();
    this.#client.close();
  }
}
