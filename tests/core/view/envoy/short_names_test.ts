import { assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import { SidecarScopes } from "../../../../lib/core/view/rules/sidecar_scopes.ts";
import type { JsonObject } from "../../../../lib/base/wire/proto_json.ts";
import { snapshotOf } from "../world.ts";
import { resourcesOf, viewOf } from "./envoy_world.ts";

Deno.test("envoy view: a bare name means the service in the client's namespace", () => {
  const snapshot = snapshotOf({
    services: ["default", "lab", "shop"].map((namespace) => (
      { name: "till", namespace, ports: ["80/HTTP"], endpoints: ["192.0.2.1"] }
    )),
  });
  const scopes = new SidecarScopes();
  scopes.update(snapshot);
  const meant = ["shop", "lab", "elsewhere"].map((namespace) => {
    const scope = scopes.scopeOf({ namespace, labels: {} });
    const { RDS } = resourcesOf(viewOf(new CatalogueBuilder(scope).build(snapshot)));
    const hosts = RDS!["80"]!["virtualHosts"] as JsonObject[];
    return hosts.find(({ domains }) => (domains as string[]).includes("till"))!["name"];
  });
  assertEquals(meant, ["shop", "lab", "default"].map((ns) => `till.${ns}.svc.cluster.local:80`));
});
