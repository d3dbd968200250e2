/** No push gives a peer the weight for a new primary while it may have the old endpoint. */
import { assertEquals } from "@std/assert";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { kindByName, MCP_RESOURCE_TYPE_URL, shortTypeName } from "../../../lib/base/model/kind.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { handleMcpRequest } from "../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../lib/core/protocol/resolve.ts";
import { Subscriptions } from "../../../lib/core/protocol/subscriptions.ts";
import { encodeVerdicts, VERDICTS_TYPE } from "../../../lib/core/protocol/verdicts.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import type { IstioObject } from "../../comparison/streams.ts";
import {
  describeServed,
  plainEntry,
  primaryService,
  resourceOf,
  switchRoute,
} from "../../primary_objects.ts";
import { snapshotOf } from "./fixtures.ts";

const ENTRY = "ServiceEntry";
const ROUTE = "VirtualService";
const KINDS = [ROUTE, ENTRY];
const [A, B] = ["10.0.0.1", "10.0.0.2"];

/** Starts with A at the weight 1. Its methods return the pushes that follow, as addresses or weights. */
class Peer {
  readonly #subscriptions = new Subscriptions(
    {
      prefix: "",
      resolver: collectionResolver({ unknownCollection: "empty" }),
      givesVerdicts: () => true,
    },
    { partial: false },
  );
  readonly #nonces = new Map<string, string>();

  constructor(givesVerdicts: boolean) {
    if (givesVerdicts) {
      this.#subscriptions.receiveVerdicts(VERDICTS_TYPE, encodeVerdicts(Blocks.NONE));
    }
    for (const kind of KINDS) this.answer(kind);
    assertEquals(this.publish(primaryService(A, 1)), [A, "at 1"]);
    for (const kind of KINDS) this.answer(kind);
  }

  publish(objects: readonly IstioObject[]): string[] {
    const collections = new Map(KINDS.map((kind) => {
      const resources = objects.filter((one) => one.kind === kind).map(resourceOf);
      return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, resources)];
    }));
    this.#subscriptions.retarget({ ...snapshotOf({}), collections });
    return [...this.#pushes()];
  }

  answer(kind: string, error?: string): string[] {
    const bytes = requestResourcesCodec.encode({
      collection: kindByName(kind)!.collection,
      responseNonce: this.#nonces.get(kind) ?? "",
      ...(error && { errorDetail: { code: 3, message: error, details: [] } }),
    });
    handleMcpRequest(requestResourcesCodec.decode(bytes), this.#subscriptions);
    return [...this.#pushes()];
  }

  *#pushes(): Generator<string, void> {
    for (let push = this.#subscriptions.next(); push; push = this.#subscriptions.next()) {
      const { type, nonce, content } = push;
      this.#nonces.set(shortTypeName(type), nonce);
      const resources = content.kind === "full" ? [...content.collection] : content.diff.changed;
      yield describeServed(resources.map(renderResource) as object[] as IstioObject[]).trim();
    }
  }
}

for (const givesVerdicts of [false, true]) {
  const title = `primary order: ${givesVerdicts ? "a receiver" : "istiod"}`;

  Deno.test(`${title} gets the weight when it has accepted the endpoint`, () => {
    const peer = new Peer(givesVerdicts);
    assertEquals(peer.publish(primaryService(B, 2)), [B]);
    assertEquals(peer.answer(ENTRY), ["at 2"]);
  });

  Deno.test(`${title} gets no weight for an endpoint that it has rejected`, () => {
    const peer = new Peer(givesVerdicts);
    peer.publish(primaryService(B, 2));
    assertEquals(peer.answer(ENTRY, "invalid").includes("at 2"), false);
  });

  Deno.test(`${title} gets the weight of a switch there and back after both endpoints`, () => {
    const peer = new Peer(givesVerdicts);
    assertEquals(peer.publish(primaryService(B, 2)), [B]);
    assertEquals(peer.publish(primaryService(A, 3)), []);
    assertEquals(peer.answer(ENTRY), [A]);
    assertEquals(peer.answer(ENTRY), ["at 3"]);
  });

  Deno.test(`${title} gets the route of a replaced endpoint after the new one`, () => {
    const peer = new Peer(givesVerdicts);
    peer.publish([plainEntry(A)]);
    for (const kind of KINDS) peer.answer(kind);
    assertEquals(peer.publish([plainEntry(B), switchRoute(99)]), [B]);
    assertEquals(peer.answer(ENTRY), ["at 99"]);
    peer.answer(ROUTE);
    assertEquals(peer.publish([plainEntry(A), switchRoute(98)]), [A]);
    assertEquals(peer.answer(ENTRY), ["at 98"]);
  });
}
