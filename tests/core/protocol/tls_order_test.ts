/** No push lets a peer apply a new entry before it has that entry's TLS rule. */
import { assertEquals } from "@std/assert";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { kindByName, MCP_RESOURCE_TYPE_URL, shortTypeName } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { readIstioJson } from "../../../lib/base/wire/istio_json.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { handleMcpRequest } from "../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../lib/core/protocol/resolve.ts";
import { Subscriptions } from "../../../lib/core/protocol/subscriptions.ts";
import {
  encodeVerdicts,
  MORE_FOLLOWS,
  VERDICTS_TYPE,
} from "../../../lib/core/protocol/verdicts.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { snapshotOf } from "./fixtures.ts";

const ENTRY = "ServiceEntry";
const RULE = "DestinationRule";
const ROUTE = "VirtualService";
const KINDS = [ENTRY, RULE, ROUTE] as const;

type Kind = typeof KINDS[number];

/** The names of the services, by the kind of object that they have. Every rule has TLS. */
type Contents = Partial<Record<Kind, readonly string[]>>;

function resourceOf(kind: Kind, name: string): Resource {
  const host = `${name}.test`;
  const spec = kind === RULE
    ? { host, trafficPolicy: { tls: { mode: "SIMPLE" } } }
    : { hosts: [host] };
  const codec = specCodec(kind);
  const body = codec.pack(readIstioJson(codec.typeName, spec).message!);
  return encodeResource({ namespace: "shop", name, labels: {}, annotations: {} }, body);
}

class Peer {
  readonly #subscriptions = new Subscriptions({
    prefix: "",
    resolver: collectionResolver({ unknownCollection: "empty" }),
    givesVerdicts: () => true,
  }, { partial: false });
  readonly #nonces = new Map<string, string>();

  constructor(kinds: readonly Kind[], givesVerdicts = false) {
    if (givesVerdicts) {
      this.#subscriptions.receiveVerdicts(VERDICTS_TYPE, encodeVerdicts(Blocks.NONE));
    }
    for (const kind of kinds) this.#request(kind);
  }

  /** Returns a peer that has acknowledged an empty push of each kind. */
  static synced(kinds: readonly Kind[], givesVerdicts = false): Peer {
    const peer = new Peer(kinds, givesVerdicts);
    peer.publish({});
    for (const kind of kinds) peer.answer(kind);
    return peer;
  }

  /** Returns the pushes that follow, each as its kind and names. A `+` announces another. */
  publish(contents: Contents): string[] {
    const collections = new Map(KINDS.map((kind) => {
      const resources = (contents[kind] ?? []).map((name) => resourceOf(kind, name));
      return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, resources)];
    }));
    this.#subscriptions.retarget({ ...snapshotOf({}), collections });
    return [...this.#pushes()];
  }

  answer(kind: Kind, error?: string): string[] {
    this.#request(kind, error);
    return [...this.#pushes()];
  }

  #request(kind: Kind, error?: string): void {
    const bytes = requestResourcesCodec.encode({
      collection: kindByName(kind)!.collection,
      responseNonce: this.#nonces.get(kind) ?? "",
      ...(error && { errorDetail: { code: 3, message: error, details: [] } }),
    });
    handleMcpRequest(requestResourcesCodec.decode(bytes), this.#subscriptions);
  }

  *#pushes(): Generator<string, void> {
    for (let push = this.#subscriptions.next(); push; push = this.#subscriptions.next()) {
      const { type, nonce, content } = push;
      this.#nonces.set(shortTypeName(type), nonce);
      const resources = content.kind === "full" ? [...content.collection] : content.diff.changed;
      const names = resources.map(({ name }) => name.replace("shop/", ""));
      yield [shortTypeName(type), ...names, ...nonce.endsWith(MORE_FOLLOWS) ? ["+"] : []].join(" ");
    }
  }
}

Deno.test("a new entry follows the ACK of its TLS rule, and other entries do not wait", () => {
  const peer = Peer.synced(KINDS);
  const pushes = peer.publish({ [ENTRY]: ["pay", "web"], [RULE]: ["pay"] });
  assertEquals(pushes, ["ServiceEntry web", "DestinationRule pay"]);
  assertEquals(peer.answer(ENTRY), []);
  assertEquals(peer.answer(RULE), ["ServiceEntry pay web"]);
});

Deno.test("a peer that rejects a TLS rule gets its entry only once that rule is gone", () => {
  const peer = Peer.synced(KINDS);
  assertEquals(peer.publish({ [ENTRY]: ["pay"], [RULE]: ["pay"] }), ["DestinationRule pay"]);
  assertEquals(peer.answer(RULE, "no"), []);
  assertEquals(peer.publish({ [ENTRY]: ["pay"] }), ["ServiceEntry pay"]);
});

Deno.test("an entry that the peer has, or may have from an earlier stream, is not withdrawn", () => {
  const peer = new Peer(KINDS);
  const contents = { [ENTRY]: ["pay"], [RULE]: ["pay"] };
  assertEquals(peer.publish(contents)[0], "ServiceEntry pay");
  assertEquals([...peer.answer(RULE, "no"), ...peer.answer(ENTRY)], []);
  assertEquals(peer.publish({ ...contents, [ENTRY]: ["pay", "web"] }), ["ServiceEntry pay web"]);
});

Deno.test("a peer that does not request DestinationRules gets every entry at once", () => {
  const pushes = Peer.synced([ENTRY]).publish({ [ENTRY]: ["pay"], [RULE]: ["pay"] });
  assertEquals(pushes, ["ServiceEntry pay"]);
});

Deno.test("a peer that gives verdicts gets a new entry in one change with its TLS rule", () => {
  const peer = Peer.synced(KINDS, true);
  const first = peer.publish({ [ENTRY]: ["pay"], [RULE]: ["pay"] });
  assertEquals(first, ["ServiceEntry pay +", "DestinationRule pay"]);
  assertEquals(peer.publish({ [ENTRY]: ["db", "pay"], [RULE]: ["db", "pay"] }), []);
  assertEquals(peer.answer(ENTRY), []);
  assertEquals(peer.answer(RULE), ["DestinationRule db pay +", "ServiceEntry db pay"]);
});

Deno.test("a new entry waits with a TLS rule that is queued behind an unanswered route", () => {
  const peer = Peer.synced(KINDS, true);
  assertEquals(peer.publish({ [ROUTE]: ["web"] }), ["VirtualService web"]);
  assertEquals(peer.publish({ [ENTRY]: ["pay"], [RULE]: ["pay"], [ROUTE]: ["pay", "web"] }), []);
  const pushes = peer.answer(ROUTE).map((one) => one.replace(/ .*?(\+?)$/, "$1"));
  assertEquals(pushes.slice(0, 2).sort(), ["DestinationRule+", "ServiceEntry+"]);
  assertEquals(pushes.slice(2), [ROUTE]);
});
