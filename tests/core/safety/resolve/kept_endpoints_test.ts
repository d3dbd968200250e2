import { assertEquals } from "@std/assert";
import { REGISTRY_ANNOTATION } from "../../../../lib/base/model/registry_annotation.ts";
import { keepEndpoints } from "../../../../lib/core/safety/resolve/kept_endpoints.ts";
import { hasStaleEndpoints } from "../../../../lib/core/safety/resolve/listed_endpoints.ts";
import { entryResource, keptEndpoints } from "./entries.ts";

const PORTS = [{ name: "http", number: 80 }];

/** Each word of `text` is an address, or `address=version`. */
function entry(text, fields = {}, annotations = {}) {
  const endpoints = text.split(" ").filter(Boolean).map((word) => {
    const [address, version] = word.split("=");
    return { address, labels: version ? { version } : {} };
  });
  const spec = { hosts: ["h"], ports: PORTS, resolution: "STATIC", endpoints, ...fields };
  return entryResource(spec, "shop/x", annotations);
}

function kept(served, newest, options) {
  return keptEndpoints(served, newest, options)
    .map(({ address, labels: { version } }) => version ? `${address}=${version}` : address)
    .join(" ");
}

const needing = (...versions) => ({ needed: versions.map((version) => ({ version })) });

Deno.test("kept endpoints: an empty service gets some only if it has no other backends", () => {
  assertEquals(kept(entry(""), entry("a")), "a");
  assertEquals(kept(entry("", { workloadSelector: { labels: {} } }), entry("a")), "");
  assertEquals(kept(entry("", { resolution: "DNS" }), entry("a", { resolution: "DNS" })), "");
});

Deno.test("kept endpoints: a service gets only those that can be its own", () => {
  const served = entry("a b");
  const moved = { ports: [{ name: "other", number: 81 }] };
  assertEquals(kept(served, entry("c")), "c");
  assertEquals(kept(served, entry("a", moved)), "a");
  assertEquals(kept(served, entry("c", moved)), "a b");
  assertEquals(kept(served, entry("a c", { resolution: "DNS" })), "a");
  assertEquals(kept(served, entry("c", { hosts: ["g"] })), "c");
  const retargeted = entry("", {
    ports: [{ name: "http", number: 80, targetPort: 81 }],
    endpoints: [{ address: "a", ports: { http: 81 } }],
  });
  assertEquals(keptEndpoints(served, retargeted).map(({ ports }) => ports), [{ http: 80 }]);
});

Deno.test("kept endpoints: only a registry can empty a service, and not during a hold", () => {
  const ofRegistry = entry("", {}, { [REGISTRY_ANNOTATION]: "{}" });
  assertEquals(kept(entry("a b"), entry(""), { mayEmpty: true }), "a b");
  assertEquals(kept(entry("a b"), ofRegistry, { mayEmpty: false }), "a b");
  assertEquals(kept(entry("a b"), ofRegistry, { mayEmpty: true }), "");
});

Deno.test("kept endpoints: labels change only for a subset that would be empty", () => {
  assertEquals(kept(entry("a=v1"), entry("a=v3")), "a=v1");
  assertEquals(kept(entry("a=v1 b=v3"), entry("b=v1"), needing("v1")), "b=v1");
  assertEquals(kept(entry("a=v1 b=v3"), entry("b=v1"), needing("v1", "v3")), "a=v1 b=v3");
});

Deno.test("kept endpoints: the result follows the needed subsets from one call to the next", () => {
  const served = entry("a=v1 b=v2");
  const newest = entry("a=v1");
  const retained = keepEndpoints(served, newest, needing("v2"));
  assertEquals(retained, served);
  assertEquals(hasStaleEndpoints(retained, newest), true);
  assertEquals(kept(served, newest), "a=v1");
});

Deno.test("kept endpoints: a retained one does not make the entry invalid", () => {
  const single = { resolution: "DNS_ROUND_ROBIN" };
  assertEquals(kept(entry("a=v1", single), entry("b=v2", single), needing("v1")), "a=v1");
  const heavy = (address, version) =>
    entry("", { endpoints: [{ address, labels: { version }, weight: 2 ** 31 }] });
  assertEquals(kept(heavy("a", "v1"), heavy("b", "v2"), needing("v1")), "a=v1");
});

Deno.test("kept endpoints: one that is refused withholds no other", () => {
  const mayGain = (resource) => !new TextDecoder().decode(resource.bytes).includes("forbidden");
  const newest = entry("b c forbidden d e");
  assertEquals(kept(entry("a"), newest, { limits: () => ({ mayGain }) }), "b c d e");
});
