import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { xdsType } from "../../../lib/base/model/xds_type.ts";
import {
  collectionResolver,
  type Resolution,
  typeUrlResolver,
} from "../../../lib/core/protocol/resolve.ts";
import { xdsResolvers } from "../../../lib/core/protocol/xds/resolver.ts";
import { DUBBO_ANSWERS, snapshotOf } from "./fixtures.ts";

const everyKind = snapshotOf(
  Object.fromEntries(KINDS.map(({ kind }) => [kind, { [`shop/${kind.toLowerCase()}`]: "1" }])),
);

function served(resolution: Resolution) {
  assert(resolution.kind === "served", JSON.stringify(resolution));
  return [...resolution.type.collection(everyKind)!].map(({ name }) => name);
}

function message(resolution: Resolution): string {
  assert(resolution.kind === "unsupported");
  return resolution.message;
}

Deno.test("resolver: serves every kind under the type URL of each of its versions", () => {
  const resolver = typeUrlResolver();
  for (const { kind, group, versions } of KINDS) {
    for (const version of versions) {
      const names = served(resolver.resolve(`${group}/${version}/${kind}`));
      assertEquals(names, [`shop/${kind.toLowerCase()}`]);
    }
  }
});

Deno.test("resolver: serves every kind under its MCP collection", () => {
  const resolver = collectionResolver({ unknownCollection: "error" });
  for (const { kind, collection } of KINDS) {
    assertEquals(served(resolver.resolve(collection)), [`shop/${kind.toLowerCase()}`]);
  }
});

Deno.test("resolver: serves MeshConfig and unknown Istio types as empty", () => {
  const resolver = typeUrlResolver();
  for (const type of ["core/v1alpha1/MeshConfig", "new.istio.io/v1/Thing"]) {
    assertEquals(served(resolver.resolve(type)), []);
  }
});

Deno.test("resolver: names an unsupported type and lists the supported ones", () => {
  const text = message(typeUrlResolver().resolve("type.googleapis.com/x.Y"));
  assertStringIncludes(text, '"type.googleapis.com/x.Y" is not served');
  assertStringIncludes(text, "networking.istio.io/v1alpha3/ServiceEntry");
  assertStringIncludes(message(typeUrlResolver().resolve("")), "type_url");
});

Deno.test("resolver: truncates a very long name in the message", () => {
  const text = message(typeUrlResolver().resolve("x".repeat(100_000)));
  assert(text.length < 5000);
});

Deno.test("resolver: handles an unknown collection as configured and rejects an empty name", () => {
  const unknown = "istio/config/v1alpha2/adapters";
  assertEquals(served(collectionResolver({ unknownCollection: "empty" }).resolve(unknown)), []);
  const refused = collectionResolver({ unknownCollection: "error" }).resolve(unknown);
  assertStringIncludes(message(refused), '"istio/config/v1alpha2/adapters" is not served');
  const none = collectionResolver({ unknownCollection: "empty" }).resolve("");
  assertStringIncludes(message(none), "collection is required");
});

Deno.test("resolver: varies Dubbo's routes between streams", () => {
  const resolvers = xdsResolvers(DUBBO_ANSWERS);
  const { typeUrl } = xdsType("RouteConfiguration");
  const earlier = [1, 2, 3].map(() => {
    const resolution = resolvers(() => "dubbo").resolve(typeUrl);
    return resolution.kind === "served" ? resolution.type.earlierSubscriptions : undefined;
  });
  assertEquals(earlier, [0, 3, 6]);
});
