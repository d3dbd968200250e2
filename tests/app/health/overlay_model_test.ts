import { assertEquals } from "@std/assert";
import { entriesOf } from "../../../lib/core/rollout/overlay.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import fc from "../../fast_check.ts";
import { wavesOf } from "../../core/rollout/site.ts";
import { runs } from "../../scale.ts";
import { checked, HealthSite, plain } from "./site.ts";

/** Endpoint 1 never fails, so no service fails open. */
const endpoints = fc.subarray([2, 3, 4]).map((some) => [1, ...some]);

const step = fc.oneof(
  fc.record({
    name: fc.constantFrom("a", "b", "r", "s"),
    endpoints: fc.option(endpoints, { nil: undefined }),
    hasCheck: fc.boolean(),
  }),
  fc.record({ dead: fc.subarray([2, 3, 4]) }),
  fc.record({ pin: fc.nat() }),
  fc.constantFrom("unpin", "promote", "nack", "restart"),
);

const isRemote = (name: string) => name > "q";

function addressesOf(snapshot: Snapshot, name: string): number[] | undefined {
  const entry = entriesOf(snapshot).get(`default/${name}`);
  return entry && decodeEntry(entry)!.entry.endpoints.map(({ address }) => Number(address.at(-1)));
}

/** Compares the overlay's incremental result with one that is computed from nothing. */
function verify(site: HealthSite): void {
  const given = site.rollout.waves.flatMap((wave) => {
    const { snapshot, variant } = site.rollout.of(wave)!;
    return [[wave, snapshot] as const, ...variant ? [[-wave, variant.snapshot] as const] : []];
  });
  for (const [wave, snapshot] of given) {
    for (const name of "abrs") {
      const own = addressesOf(snapshot, name);
      const hasCheck = ({ services }: Snapshot) =>
        new TextDecoder().decode(services.get(`default/${name}`)?.bytes).includes("healthCheck");
      const isChecked = (n: number) =>
        hasCheck(snapshot) ||
        (hasCheck(site.newest) && addressesOf(site.newest, name)!.includes(n));
      const expected = isRemote(name)
        ? own && addressesOf(site.newest, name)
        : own?.filter((n) => !isChecked(n) || !site.dead.has(n));
      const isRemoved = own !== undefined && expected === undefined;
      if (!isRemoved) assertEquals(site.served(name, wave), expected, `${name} in wave ${wave}`);
    }
  }
}

Deno.test("overlay: any sequence of edits, failures and rollout actions gives live endpoints", async () => {
  const property = fc.property(
    fc.array(step, { minLength: 10, maxLength: 25 }),
    async (steps) => {
      await using site = await HealthSite.start(
        wavesOf([1, 2, 3], { waves: { advance: "manual", hold: 0 } }),
      );
      const services = new Map([["a", checked("a", [1, 2])], ["r", plain("r", [1])]]);
      const publish = () => {
        const { local = [], remote = [] } = Object.groupBy(
          services.values(),
          ({ name }) => isRemote(name) ? "remote" : "local",
        );
        return site.publish(local, remote);
      };
      const ids = [await publish()];
      for (const [key, one] of steps.entries()) {
        if (one === "unpin") await site.rollout.unpin();
        else if (one === "promote") await site.rollout.promote({});
        else if (one === "restart") await site.restart();
        else if (one === "nack") {
          const refusal = {
            step: site.rollout.of(1)!.step!,
            count: 1,
            total: false,
            message: "no",
          };
          site.rollout.refused({ key, name: "peer", wave: 1, answered: 0, refusal });
        } else if ("pin" in one) await site.rollout.pin(ids[one.pin % ids.length]!);
        else if ("name" in one) {
          const make = one.hasCheck && !isRemote(one.name) ? checked : plain;
          if (one.endpoints === undefined) services.delete(one.name);
          else services.set(one.name, make(one.name, one.endpoints));
          ids.push(await publish());
        }
        await site.fail(...typeof one === "object" && "dead" in one ? one.dead : site.dead);
        verify(site);
      }
    },
  );
  await fc.assert(property, runs(100));
});
