/**
 * Checks that the schedules in `transition_schedules.ts`, which `model_test.ts` runs, detect
 * injected faults.
 */
import { assert, assertRejects } from "@std/assert";
import fc from "../../fast_check.ts";
import { XDS_TYPES, xdsTypeByUrl } from "../../../lib/base/model/xds_type.ts";
import { xdsResolverOf } from "./fixtures.ts";
import {
  type ClientName,
  CLIENTS,
  FAULTS,
  transitionsHold,
} from "./models/transition_schedules.ts";

/**
 * Faults that cannot affect a client that subscribes by name: it needs neither delayed routes nor
 * resent endpoints.
 */
const HARMLESS: Readonly<Partial<Record<ClientName, readonly string[]>>> = {
  "gRPC": [
    "without transitions of endpoints",
    "without transitions of routes",
    "without transitions of listeners",
    "without renewed endpoints",
  ],
};

for (const name of Object.keys(CLIENTS) as ClientName[]) {
  for (const [fault, change] of Object.entries(FAULTS)) {
    if (HARMLESS[name]?.includes(fault)) continue;
    Deno.test(`transitions, ${name}: schedules detect an engine ${fault}`, async () => {
      const run = fc.assert(transitionsHold(name, "none", change), { numRuns: 1000 });
      await assertRejects(() => run, Error, "Property failed", "no schedule detected the fault");
    });
  }
}

Deno.test("transitions: every xDS type takes part", () => {
  for (const { typeUrl, name } of XDS_TYPES) {
    const found = xdsResolverOf("envoy").resolve(typeUrl);
    assert(found.kind === "served" && found.type.xds === name);
    assert(xdsTypeByUrl(typeUrl) !== undefined);
  }
});
