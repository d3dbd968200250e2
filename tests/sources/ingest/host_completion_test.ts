import { assert, assertEquals, assertNotEquals, assertStrictEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { HostCompletion } from "../../../lib/sources/ingest/host_completion.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { Collection, type Collections } from "../../../lib/core/snapshot/collection.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { mcpResourceCodec } from "../../../lib/base/wire/messages.ts";
import { Bench, push, RECEIVE, SIGNAL } from "./sources_bench.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

const KIND = "VirtualService";
const CODEC = specCodec(KIND);

function resourceOf(fullName: string, value: Uint8Array, seconds?: number): Resource {
  const [namespace, name] = fullName.split("/") as [string, string];
  const metadata = { namespace, name, labels: {}, annotations: {} };
  const time = seconds === undefined ? undefined : { seconds, nanos: 0 };
  return encodeResource(metadata, { ...CODEC.pack({}), value }, time, { timeCounts: true });
}

function rule(fullName: string, host: string, seconds?: number): Resource {
  const spec = { hosts: [host], http: [{ route: [{ destination: { host } }] }] };
  return resourceOf(fullName, CODEC.encode(spec), seconds);
}

function rules(...resources: Resource[]): Collections {
  return new Map([[KIND, Collection.of(MCP_RESOURCE_TYPE_URL, resources)]]);
}

function bodies(collections: Collections | undefined): Uint8Array[] {
  return Array.from(
    collections?.get(KIND) ?? [],
    ({ bytes }) => new Uint8Array(mcpResourceCodec.decode(bytes).body!.value),
  );
}

function hostsOf(collections: Collections | undefined): string[] {
  return bodies(collections).flatMap((body) => CODEC.decode(body).hosts);
}

function completion(): HostCompletion {
  const made = new HostCompletion();
  made.setDomain("svc.test");
  return made;
}

Deno.test("host completion: follows additions, edits and removals", () => {
  const hosts = completion();
  const full = rules(rule("shop/a", "a.example.org"));
  assertStrictEquals(hosts.complete(full), full);
  const after = (...resources: Resource[]) => hostsOf(hosts.complete(rules(...resources)));
  assertEquals(after(rule("bank/b", "b")), ["b.bank.svc.test"]);
  assertEquals(after(rule("bank/b", "c"), rule("shop/a", "*")), ["c.bank.svc.test", "*"]);
  assertEquals(after(rule("shop/a", "*")), ["*"]);
  assertEquals(after(rule("dev_1/a", "a")), ["a"], "istiod would reject the full host");
});

Deno.test("host completion: gives the version of a rule that was sent complete", () => {
  const version = (resource: Resource) =>
    completion().complete(rules(resource)).get(KIND)!.get("shop/a")!.version;
  for (const seconds of [undefined, 1_700_000_000]) {
    assertEquals(
      version(rule("shop/a", "a", seconds)),
      rule("shop/a", "a.shop.svc.test", seconds).version,
    );
  }
  assertNotEquals(version(rule("shop/a", "a", 1)), version(rule("shop/a", "a", 2)));
});

Deno.test("host completion: keeps the fields of a newer Istio at every depth", () => {
  const unknown = Uint8Array.of(0xc2, 0xa9, 0x07, 1, 65, 0xc8, 0xa9, 0x07, 7);
  const field = (number: number, ...parts: Uint8Array[]) => {
    const value = Buffer.concat(parts);
    return Uint8Array.of(number << 3 | 2, value.length, ...value);
  };
  const body = (host: string) => {
    const name = field(1, Buffer.from(host));
    const http = field(3, field(2, field(1, name, unknown), unknown), unknown);
    return new Uint8Array([...name, ...http, ...unknown]);
  };
  const completed = completion().complete(rules(resourceOf("shop/a", body("a"))));
  assertEquals(bodies(completed), [body("a.shop.svc.test")]);
});

Deno.test("host completion: a stored set follows the domain without its source", async () => {
  const configure = ({ sources }: Bench, domain: string) =>
    sources.configure({ receive: RECEIVE, pull: [], domain });
  await using first = new Bench();
  configure(first, "svc.one");
  {
    using source = first.connect("edge");
    const resources = [{ resource: rule("shop/a", "a"), upstreamVersion: "7" }];
    assert((await source.take([{ ...push(), kindName: KIND, resources }], SIGNAL)).ok);
    assertEquals(hostsOf(source.collections), ["a.shop.svc.one"]);
    assertEquals(source.initialVersions(`networking.istio.io/v1/${KIND}`), { "shop/a": "7" });
  }
  assertEquals(hostsOf(first.effect.get("edge")), ["a.shop.svc.one"]);
  configure(first, "svc.two");
  assertEquals(hostsOf(first.effect.get("edge")), ["a.shop.svc.two"]);

  await using restarted = new Bench(first.disk);
  configure(restarted, "svc.three");
  await restarted.sources.load({ served: new Map(), origins: new Map() });
  assertEquals(hostsOf(restarted.effect.get("edge")), ["a.shop.svc.three"]);
});
