/**
 * `route-keys-lost` warns exactly if the user's VirtualService loses a key or a request.
 *
 * @module
 */
import { assertEquals, assertNotMatch } from "@std/assert";
import { GATEWAY_LABELS } from "./cases.ts";
import { fileOf, hostOf, manifest, type Mesh } from "./mesh.ts";
import {
  answeredBy,
  at,
  backend,
  eventually,
  HTTPS_API,
  type Scenarios,
  vendor,
  versioned,
} from "./scenario.ts";

const EGRESS_PORT = 8089;

/** Validates one file without those of the other scenarios. */
async function validate(mesh: Mesh, name: string): Promise<string> {
  const text = `defaults: { namespace: shop }\ninclude: [fra/services/${name}.yaml]\n`;
  const config = await mesh.machine.folder.write(`only-${name}.yaml`, text);
  return `pinnace validate ${config}`;
}

export const OWN_ROUTES: Scenarios = {
  "with only a header route, other requests get the 404 that the warning names": {
    async run(mesh, fixtures) {
      await fixtures.providers([backend(150), backend(151)]);
      const host = hostOf("canary");
      const service = {
        name: "canary",
        ports: ["80:8080/HTTP"],
        endpoints: [versioned(150, "blue"), versioned(151, "green")],
        split: { blue: 100, green: 0 },
      };
      const save = (...http: object[]) => {
        const route = manifest("VirtualService", "canary", { hosts: [host], http });
        return mesh.save("canary", fileOf([service], route));
      };
      const byHeader = {
        match: [{ headers: { canary: { exact: "yes" } } }],
        route: [{ destination: { host, subset: "green" } }],
      };
      await save(byHeader);
      await eventually("only the header route works", async () => {
        const headers = { canary: "yes" };
        assertEquals((await mesh.caller.get(host, "/", { headers })).from, at(151));
        assertEquals((await mesh.caller.request(host)).status, 404);
      });
      await mesh.shows(await validate(mesh, "canary"), /\b404\b.*route-keys-lost/);
      await save(byHeader, { route: [{ destination: { host } }] });
      await answeredBy(mesh.caller, host, at(150));
    },
  },
};

/** A gateway with {@link GATEWAY_LABELS} must run. */
export const EGRESS: Scenarios = {
  "a route through an egress gateway keeps the keys, and gets no warning": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(152));
      const host = hostOf("outbound");
      const services = [
        { ...HTTPS_API, name: "outbound", endpoints: [at(152)], timeout: "1s" },
        { name: "egress", ports: [`80:${EGRESS_PORT}/HTTP`], endpoints: [at(153)] },
      ];
      const gateway = manifest("Gateway", "egress", {
        selector: GATEWAY_LABELS,
        servers: [{ port: { number: EGRESS_PORT, name: "http", protocol: "HTTP" }, hosts: [host] }],
      });
      const leg = (from: string, to: string) => ({
        match: [{ gateways: [from] }],
        route: [{ destination: { host: to } }],
      });
      // Only the gateway sets this header, so it shows which way a request took.
      const headers = { request: { set: { "x-forwarded-proto": "https" } } };
      const route = manifest("VirtualService", "outbound", {
        hosts: [host],
        gateways: ["mesh", "egress"],
        http: [leg("mesh", hostOf("egress")), { ...leg("egress", host), headers }],
      });
      await mesh.save("outbound", fileOf(services, gateway, route));
      await eventually("the gateway applies `tls` and `timeout`", async () => {
        assertEquals((await mesh.caller.get(host)).forwardedProto, "https");
        assertEquals((await mesh.caller.request(host, "/slow")).status, 504);
      });
      const output = await mesh.shows(await validate(mesh, "outbound"), /2 services/);
      assertNotMatch(output, /route-keys-lost/);
    },
  },
};
