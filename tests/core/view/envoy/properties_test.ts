/** Properties that hold for every Envoy view, checked with generated services. */
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { XDS_TYPES } from "../../../../lib/base/model/xds_type.ts";
import type { Catalogue } from "../../../../lib/core/view/served_service.ts";
import type { XdsView } from "../../../../lib/core/view/view_builder.ts";
import type { Json, JsonObject } from "../../../../lib/base/wire/proto_json.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import { assertSameEndpoints } from "../endpoints_only.ts";
import { resourcesOf, viewOf } from "./envoy_world.ts";
import { catalogues } from "./random_catalogue.ts";
import { runs } from "../../../scale.ts";

/** Yields every object in a JSON value that has this key. */
function* having(json: Json, key: string): Generator<JsonObject> {
  if (typeof json !== "object" || json === null) return;
  if (!Array.isArray(json) && Object.hasOwn(json, key)) yield json as JsonObject;
  for (const item of Object.values(json)) yield* having(item, key);
}

/** Returns the names of all referenced clusters. */
function clustersIn(json: Json): string[] {
  const single = [...having(json, "cluster")].map(({ cluster }) => String(cluster));
  const weighted = [...having(json, "weightedClusters")].flatMap(({ weightedClusters }) =>
    [...having(weightedClusters!, "name")].map(({ name }) => String(name))
  );
  return [...single, ...weighted];
}

/** Expands a filter chain match into all its combinations, as Envoy does. */
function expanded(match: JsonObject): string[] {
  const listed = (key: string) => (match[key] as readonly Json[] | undefined) ?? [""];
  return listed("prefixRanges").flatMap((range) =>
    listed("serverNames").flatMap((name) =>
      listed("applicationProtocols").map((protocol) =>
        JSON.stringify([range, name, match["transportProtocol"], protocol])
      )
    )
  );
}

interface Generated {
  readonly view: XdsView;
  readonly catalogue: Catalogue;
  readonly resources: ReturnType<typeof resourcesOf>;
}

const PROPERTIES: Record<string, (generated: Generated) => void> = {
  "every resource decodes and matches its resource name": ({ resources }) => {
    for (const { shortName } of XDS_TYPES) {
      for (const [name, message] of Object.entries(resources[shortName]!)) {
        assertEquals(message["clusterName"] ?? message["name"], name);
        assert([...having(message, "error")].length === 0, JSON.stringify(message));
        assert([...having(message, "unknownBytes")].length === 0, JSON.stringify(message));
      }
    }
  },
  "domains are unique in a route configuration and every virtual host has one": ({ resources }) => {
    for (const { virtualHosts } of Object.values(resources["RDS"]!)) {
      const hosts = virtualHosts as readonly JsonObject[];
      const domains = hosts.flatMap((host) => host["domains"] as readonly string[]);
      assertEquals(new Set(domains.map((d) => d.toLowerCase())).size, domains.length);
      assert(hosts.every((host) => (host["domains"] as readonly string[]).length > 0));
    }
  },
  "a view of only endpoints has the same ones": ({ catalogue }) => {
    assertSameEndpoints("envoy", catalogue, NO_ADDRESSES);
  },
  "every referenced cluster exists": ({ resources }) => {
    const { CDS, LDS, RDS } = resources;
    for (const name of [...clustersIn(LDS!), ...clustersIn(RDS!)]) {
      assert(Object.hasOwn(CDS!, name), `${name} does not exist`);
    }
  },
  "endpoint resources correspond exactly to EDS clusters": (
    { resources },
  ) => {
    const { CDS, EDS } = resources;
    const asking = Object.entries(CDS!).filter(([, { type }]) => type === "EDS").map(([n]) => n);
    assertEquals(Object.keys(EDS!).sort(), asking.sort());
  },
  "every referenced route configuration exists and listener ports are unique": (
    { resources },
  ) => {
    const { LDS, RDS } = resources;
    const asked = [...having(LDS!, "routeConfigName")].map((rds) => String(rds["routeConfigName"]));
    assertEquals(asked.filter((name) => !Object.hasOwn(RDS!, name)), []);
    const ports = Object.values(LDS!).map(({ address }) =>
      ((address as JsonObject)["socketAddress"] as JsonObject)["portValue"] as number
    );
    assertEquals(new Set(ports).size, ports.length);
    assert(ports.every((port) => port > 0 && port < 65536));
  },
  "filter chain matches are unique within a listener": ({ resources }) => {
    for (const { filterChains } of Object.values(resources["LDS"]!)) {
      const matches = (filterChains as readonly JsonObject[]).flatMap(({ filterChainMatch }) =>
        expanded(filterChainMatch as JsonObject)
      );
      assertEquals(new Set(matches).size, matches.length, matches.join("\n"));
    }
  },
  "findings refer to services in the view": ({ view, catalogue: { services } }) => {
    for (const { key, rule, message } of view.findings) {
      assert(services.has(key) && rule.startsWith("view/") && message !== "");
    }
  },
};

// Building and decoding a view costs far more than the checks, so they all share each case.
Deno.test("envoy view: generated services satisfy every property", async () => {
  const property = fc.property(catalogues, (catalogue) => {
    const view = viewOf(catalogue);
    const generated = { view, catalogue, resources: resourcesOf(view) };
    for (const [name, check] of Object.entries(PROPERTIES)) {
      try {
        check(generated);
      } catch (cause) {
        throw new Error(`violated: ${name}`, { cause });
      }
    }
  });
  await fc.assert(property, { ...runs(1500), seed: 1 });
});
