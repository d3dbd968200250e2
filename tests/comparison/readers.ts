/**
 * The clients that subscribe to what a single receiver serves.
 *
 * @module
 */
import { renderResource } from "../../lib/core/convert/render.ts";
import { kindByCollection, kindByName, kindByTypeUrl } from "../../lib/base/model/kind.ts";
import { ADS_PATHS, RESOURCE_SOURCE_PATH } from "../../lib/core/server/services/method_paths.ts";
import { flatten, type Message } from "../../lib/base/wire/compose.ts";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
  requestResourcesCodec,
  resourcesCodec,
} from "../../lib/base/wire/messages.ts";
import { FakeStream } from "../core/net/fakes.ts";
import type { ServedKind, ServedObject } from "./streams.ts";

interface Push {
  readonly kind: string;
  readonly nonce: string;
  readonly version: string;
  /** Encoded MCP resources. */
  readonly resources: readonly Uint8Array[];
}

/** Acknowledges every push. It does not learn the owners of objects. */
export abstract class Reader extends FakeStream {
  /** The number of responses so far. */
  responses = 0;
  readonly #kinds: readonly ServedKind[];
  readonly #onPush: (kind: string) => void;
  readonly #objects = new Map<string, ServedObject[]>();

  constructor(kinds: readonly ServedKind[], onPush: (kind: string) => void) {
    super({ address: "127.0.0.1" });
    this.#kinds = kinds;
    this.#onPush = onPush;
  }

  get objects(): ServedObject[] {
    return [...this.#objects.values()].flat();
  }

  get hasAllKinds(): boolean {
    return this.#objects.size === this.#kinds.length;
  }

  subscribe(): void {
    for (const kind of this.#kinds) this.request(this.encode({ kind, nonce: "", version: "" }));
  }

  override write(message: Message): Promise<void> {
    const push = this.decode(flatten(message));
    this.#objects.set(push.kind, push.resources.map((bytes) => this.#read(push.kind, bytes)));
    this.responses++;
    this.#onPush(push.kind);
    queueMicrotask(() => this.request(this.encode(push)));
    return Promise.resolve();
  }

  #read(kind: string, bytes: Uint8Array): ServedObject {
    const { name, version } = mcpResourceCodec.decode(bytes).metadata!;
    const known = this.#objects.get(kind)?.find((one) => one.name === name);
    if (known?.version === version) return known;
    const { spec } = renderResource({ name, version, bytes });
    return { kind: kind as ServedKind, name, version, owner: undefined, spec };
  }

  protected abstract decode(response: Uint8Array): Push;

  /** Returns the request that follows a push. */
  protected abstract encode(last: Omit<Push, "resources">): Uint8Array;
}

/** Speaks MCP v1alpha1. */
export class McpReader extends Reader {
  override readonly path = RESOURCE_SOURCE_PATH;

  protected decode(response: Uint8Array): Push {
    const { collection, nonce, resources } = resourcesCodec.decode(response);
    const { kind } = kindByCollection(collection)!;
    const encoded = resources.map((one) => mcpResourceCodec.encode(one));
    return { kind, nonce, version: "", resources: encoded };
  }

  protected encode({ kind, nonce }: Omit<Push, "resources">): Uint8Array {
    const { collection } = kindByName(kind)!;
    const sinkNode = { id: "istiod" };
    return requestResourcesCodec.encode({ sinkNode, collection, responseNonce: nonce });
  }
}

/** Connects as istiod does to a config source with `xds://`. */
export class IstiodReader extends Reader {
  override readonly path = ADS_PATHS.sotw;

  protected decode(response: Uint8Array): Push {
    const { typeUrl, nonce, versionInfo, resources } = discoveryResponseCodec.decode(response);
    const { kind } = kindByTypeUrl(typeUrl)!;
    return { kind, nonce, version: versionInfo, resources: resources.map(({ value }) => value) };
  }

  protected encode({ kind, nonce, version }: Omit<Push, "resources">): Uint8Array {
    const { group, versions } = kindByName(kind)!;
    return discoveryRequestCodec.encode({
      node: { id: "istiod", metadata: { fields: { GENERATOR: { stringValue: "api" } } } },
      typeUrl: `${group}/${versions[0]}/${kind}`,
      versionInfo: version,
      responseNonce: nonce,
    });
  }
}
