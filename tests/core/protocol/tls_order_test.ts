/** No push lets a peer serve a host or a port without the TLS rule that its source has for it. */
import { assertEquals } from "@std/assert";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { kindByName, MCP_RESOURCE_TYPE_URL, shortTypeName } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { readIstioJson } from "../../../lib/base/wire/istio_json.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { handleMcpRequest } from "../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../lib/core/protocol/resolve.ts";
import { Subscriptions } from "../../../lib/core/protocol/subscriptions.ts";
import {
  encodeVerdicts,
  MORE_FOLLOWS,
  VERDICTS_TYPE,
} from "../../../lib/core/protocol/verdicts.ts";
import { referencesOfResource } from "../../../lib/core/safety/references.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { loadKeys } from "../config/services/load_service.ts";
import { objectsOf } from "../safety/stages/releases.ts";
import { snapshotOf } from "./fixtures.ts";

const ENTRY = "ServiceEntry";
const RULE = "DestinationRule";
const ROUTE = "VirtualService";
const KINDS = [ENTRY, RULE, ROUTE] as const;

type Kind = typeof KINDS[number];

/**
 * The services, by the kind of object that they have. Every rule has TLS. A name such as `pay:80:81`
 * gives an entry those ports, and limits a rule's TLS to them. `till=pay` has the host of `pay`.
 */
type Contents = Partial<Record<Kind, readonly string[]>>;

/** The port of an entry whose name has none. Pushes are shown without it. */
const IMPLIED_PORT = 8080;

function specOf(kind: Kind, host: string, ports: readonly { number: number }[]): object {
  if (kind === ROUTE) return { hosts: [host] };
  if (kind === ENTRY) {
    return { hosts: [host], ports: ports.length > 0 ? ports : [{ number: IMPLIED_PORT }] };
  }
  const tls = { mode: "SIMPLE" };
  const portLevelSettings = ports.map((port) => ({ port, tls }));
  return { host, trafficPolicy: ports.length === 0 ? { tls } : { portLevelSettings } };
}

function resourceOf(kind: Kind, service: string): Resource {
  const [title = "", ...numbers] = service.split(":");
  const [name = "", host = name] = title.split("=");
  const ports = numbers.map((number) => ({ number: Number(number) }));
  const codec = specCodec(kind);
  const { message } = readIstioJson(codec.typeName, specOf(kind, `${host}.test`, ports));
  const metadata = { namespace: "shop", name, labels: {}, annotations: {} };
  return encodeResource(metadata, codec.pack(message!));
}

function serviceOf(kind: string, resource: Resource): string {
  const { ports, encryptedPorts } = referencesOfResource(kind, resource);
  const named = ports.filter((port) => port !== IMPLIED_PORT);
  return [resource.name.replace("shop/", ""), ...named, ...encryptedPorts.exceptions].join(":");
}

function withTls(...services: string[]): Contents {
  return { [ENTRY]: services, [RULE]: services };
}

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
  /** The names and specs of the last push of entries. */
  entries = "";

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

  /** Returns a peer that has acknowledged the entry and the rule of one service. */
  static serving(service: string, givesVerdicts = false): Peer {
    const peer = Peer.synced(KINDS, givesVerdicts);
    peer.publish(withTls(service));
    peer.answer(RULE);
    peer.answer(ENTRY);
    return peer;
  }

  /** Returns the pushes that follow, each as its kind and names. A `+` announces another. */
  publish(contents: Contents): string[] {
    return this.publishObjects(KINDS.flatMap((kind) => {
      return (contents[kind] ?? []).map((name) => ({ kind, resource: resourceOf(kind, name) }));
    }));
  }

  publishObjects(objects: readonly { kind: string; resource: Resource }[]): string[] {
    const collections = new Map(KINDS.map((kind) => {
      const resources = objects.filter((one) => one.kind === kind).map((one) => one.resource);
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
      if (shortTypeName(type) === ENTRY) {
        this.entries = JSON.stringify(resources.map((one) => [one.name, renderResource(one).spec]));
      }
      const names = resources.map((one) => serviceOf(shortTypeName(type), one));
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

Deno.test("a new port follows the ACK of the rule that encrypts it", () => {
  const peer = Peer.serving("pay:80");
  assertEquals(peer.publish(withTls("pay:80:81")), ["DestinationRule pay:80:81"]);
  assertEquals(peer.answer(RULE), ["ServiceEntry pay:80:81"]);
});

Deno.test("a new port does not wait for a rule that leaves its TLS as it is", () => {
  const unencrypted = { [ENTRY]: ["pay:80:443"], [RULE]: ["pay:80:81"] };
  assertEquals(Peer.serving("pay:80").publish(unencrypted)[0], "ServiceEntry pay:80:443");
  const encrypted = { [ENTRY]: ["pay:80"], [RULE]: ["pay:80"] };
  assertEquals(Peer.serving("pay").publish(encrypted)[0], "ServiceEntry pay:80");
});

Deno.test("a removed port keeps its TLS until the peer has lost it", () => {
  const peer = Peer.serving("pay:80:81");
  assertEquals(peer.publish(withTls("pay:80")), ["ServiceEntry pay:80"]);
  assertEquals(peer.answer(ENTRY), ["DestinationRule pay:80"]);
});

Deno.test("a peer that rejects the removal of a port keeps its TLS, and gets other rules", () => {
  const peer = Peer.serving("pay:80:81");
  peer.publish(withTls("pay:80"));
  assertEquals(peer.answer(ENTRY, "no"), []);
  assertEquals(peer.publish(withTls("pay:80", "web")), ["DestinationRule pay:80:81 web"]);
});

Deno.test("a rule is removed after the last port that it encrypts", () => {
  const peer = Peer.serving("pay:80");
  assertEquals(peer.publish({ [ENTRY]: ["pay:443"] }), ["ServiceEntry pay:443"]);
  assertEquals(peer.answer(ENTRY), [RULE]);
});

Deno.test("a rule that goes with its entry is removed after it", () => {
  const peer = Peer.serving("pay:80");
  assertEquals(peer.publish({}), [ENTRY]);
  assertEquals(peer.answer(ENTRY), [RULE]);
});

Deno.test("while one port replaces another, the rule encrypts both", () => {
  const peer = Peer.serving("pay:80");
  assertEquals(peer.publish(withTls("pay:81")), ["DestinationRule pay:81:80"]);
  assertEquals(peer.answer(RULE), ["ServiceEntry pay:81"]);
  assertEquals(peer.answer(ENTRY), ["DestinationRule pay:81"]);
  assertEquals(peer.answer(RULE), []);
});

Deno.test("a peer that gives verdicts gets new ports with their rule, also behind a push", () => {
  const peer = Peer.serving("pay:80", true);
  const earlier = { [ENTRY]: ["pay:80"], [RULE]: ["pay:80", "web"] };
  assertEquals(peer.publish(earlier), ["DestinationRule pay:80 web"]);
  assertEquals(peer.publish(withTls("pay:81")), []);
  assertEquals(peer.answer(RULE), ["DestinationRule pay:81 +", "ServiceEntry pay:81"]);
});

Deno.test("a host that moves back reaches a receiver together with its rules", () => {
  for (const kind of [RULE, ROUTE]) {
    const peer = Peer.synced(KINDS, true);
    const save = (service, ...others) =>
      peer.publish({ [ENTRY]: [service, ...others], [kind]: [service] });
    save("pay");
    for (const answered of [ENTRY, kind]) peer.answer(answered);
    save("till=pay");
    assertEquals(peer.answer(ENTRY), []);
    // The receiver is still writing the rule of the first save.
    assertEquals(save("pay", "web"), ["ServiceEntry till web"]);
    assertEquals(peer.answer(ENTRY), []);
    const together = kind === RULE
      ? ["DestinationRule pay +", "ServiceEntry pay web"]
      : ["ServiceEntry pay web +", "VirtualService pay"];
    assertEquals(peer.answer(kind), together);
  }
});

Deno.test("an entry keeps what a route needs while its change waits behind another", () => {
  const service = (keys) => loadKeys(`endpoints: [192.0.2.1]\n${keys}`).loaded.resources;
  const canary = { endpoints: { 1: "v1", 2: "v2" }, split: { v1: 90, v2: 10 } };
  const plain = { endpoints: { 1: "v1" } };
  const edits = {
    "toCluster goes": [service("toCluster: 0"), service(""), ["default/a-pinnace-machines"]],
    "a canary and its split go": [objectsOf(canary), objectsOf(plain), ["10.0.0.2"]],
    "a canary and its split come": [objectsOf(plain), objectsOf(canary), []],
  };
  const other = { kind: ROUTE, resource: resourceOf(ROUTE, "web") };
  for (const [edit, [before, after, kept]] of Object.entries(edits)) {
    const peer = Peer.synced(KINDS, true);
    peer.publishObjects(before);
    for (const kind of KINDS) peer.answer(kind);
    assertEquals(peer.publishObjects([...before, other]).length, 1, edit);
    peer.publishObjects([...after, other]);
    peer.answer(ENTRY);
    const extras = () => peer.entries.match(/default\/a-pinnace-machines|10\.0\.0\.2/g) ?? [];
    assertEquals(extras(), kept, edit);
    const together = peer.answer(ROUTE);
    assertEquals(together.filter((one) => !one.endsWith("+")), together.slice(-1), edit);
    assertEquals(extras().length, 1 - kept.length, edit);
  }
});
