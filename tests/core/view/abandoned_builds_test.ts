/** Tests the real translators with enough services that assembling their resources yields. */
import { assert, assertEquals } from "@std/assert";
import { sortedMapOf, withValues } from "../../../lib/base/util/sorted_map.ts";
import { PLAIN_TRAFFIC } from "../../../lib/core/view/rules/traffic_rules.ts";
import type { ServedService } from "../../../lib/core/view/served_service.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import type { XdsView } from "../../../lib/core/view/view_builder.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { anEndpoint, aService, CONTEXT } from "./services.ts";

const SERVICES = 250;

/** Returns a service, or undefined for revision 0. Its alias may be another service's too. */
function served(index: number, revision: number): ServedService | undefined {
  if (revision === 0) return undefined;
  const key = `shop/s${index}`;
  const service = aService(key, {
    hosts: [`s${index}-${revision % 2}.example`],
    aliases: [`alias-${(index * revision) % 200}.example`],
    ports: [{ name: "http", number: 80, protocol: "HTTP" }],
    endpoints: [anEndpoint(`192.0.2.${revision}`)],
  });
  return { key, service, traffic: PLAIN_TRAFFIC };
}

function summary({ collections, findings }: XdsView) {
  return {
    versions: Array.from(collections.values(), ({ version }) => version),
    findings: findings.map(({ key, message }) => `${key} ${message}`).sort(),
  };
}

/** Sets every `stride`th service to a revision, and then takes some steps of a build. */
const change = fc.record({
  stride: fc.constantFrom(1, 1, 3, 100),
  revision: fc.nat(4),
  steps: fc.integer({ min: 10, max: 16 }),
});

for (const kind of ["envoy", "grpc"] as const) {
  Deno.test(`${kind} view: equals a fresh build after builds abandoned at any step`, async () => {
    await fc.assert(
      fc.property(fc.array(change, { minLength: 2, maxLength: 3 }), (changes) => {
        const builder = VIEW_BUILDERS[kind]();
        let services = sortedMapOf<ServedService>();
        for (const { stride, revision, steps } of changes) {
          const edits = new Map<string, ServedService | undefined>();
          for (let i = 0; i < SERVICES; i += stride) edits.set(`shop/s${i}`, served(i, revision));
          services = withValues(services, edits);
          const building = builder.buildSteps({ services, context: CONTEXT }, NO_ADDRESSES);
          for (let step = 0; step < steps; step++) building.next();
        }
        const [resumed, fresh] = [builder, VIEW_BUILDERS[kind]()].map((one) =>
          summary(one.build({ services, context: CONTEXT }, NO_ADDRESSES))
        );
        assertEquals(resumed, fresh);
      }),
      runs(60),
    );
  });

  Deno.test(`${kind} view: yields while it assembles shared resources`, () => {
    const all = Array.from({ length: SERVICES }, (_, i) => served(i, 1)!);
    const catalogue = {
      services: sortedMapOf(all.map((one) => [one.key, one])),
      context: CONTEXT,
    };
    const [full, endpoints] = [false, true].map((endpointsOnly) =>
      [...VIEW_BUILDERS[kind](endpointsOnly).buildSteps(catalogue, NO_ADDRESSES)].length
    );
    assert(full! > endpoints!, `${full} steps, and ${endpoints} without shared resources`);
  });
}
