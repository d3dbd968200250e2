import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { XDS_TYPES, xdsType } from "../../../../lib/base/model/xds_type.ts";
import { oneTypeResolver } from "../../../../lib/core/protocol/xds/one_type_resolver.ts";
import type { Resolution, Resolver } from "../../../../lib/core/protocol/resolve.ts";

const INNER_RESOLUTION: Resolution = { kind: "unsupported", message: "as the other says" };

/** Records the types that it is asked to resolve. */
class RecordingResolver implements Resolver {
  readonly types: string[] = [];

  resolve(type: string): Resolution {
    this.types.push(type);
    return INNER_RESOLUTION;
  }
}

Deno.test("one type resolver: delegates its own type to the inner resolver", () => {
  for (const type of XDS_TYPES) {
    const inner = new RecordingResolver();
    assertEquals(oneTypeResolver(inner, type).resolve(type.typeUrl), INNER_RESOLUTION);
    assertEquals(inner.types, [type.typeUrl]);
  }
});

Deno.test("one type resolver: rejects other types and names the service to use", () => {
  const inner = new RecordingResolver();
  const resolver = oneTypeResolver(inner, xdsType("Cluster"));
  const refusal = (type: string) => {
    const resolution = resolver.resolve(type);
    assert(resolution.kind === "unsupported");
    assertStringIncludes(resolution.message, "envoy.service.cluster.v3.ClusterDiscoveryService");
    return resolution.message;
  };
  assertStringIncludes(
    refusal(xdsType("Listener").typeUrl),
    "use envoy.service.listener.v3.ListenerDiscoveryService or AggregatedDiscoveryService",
  );
  assertStringIncludes(
    refusal("networking.istio.io/v1/ServiceEntry"),
    "use AggregatedDiscoveryService for types other than CDS, EDS, LDS, RDS",
  );
  assert(refusal("x".repeat(10_000)).length < 600);
  assertEquals(inner.types, []);
});
