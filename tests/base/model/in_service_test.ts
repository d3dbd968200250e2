import { assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import {
  hasLabels,
  honoursDrain,
  isWithin,
  prioritiesOf,
} from "../../../lib/base/model/in_service.ts";
import type { Endpoint } from "../../../lib/base/model/service.ts";

const endpoint = (parts: Partial<Endpoint> = {}): Endpoint => ({
  address: "10.0.0.1",
  ports: {},
  labels: {},
  network: "",
  locality: "",
  serviceAccount: "",
  ...parts,
});

Deno.test("honoursDrain: drains only while enough endpoints remain", () => {
  const of = (staying: number, draining: number, minHealthy?: number) =>
    honoursDrain({
      endpoints: [
        ...Array.from({ length: staying }, () => endpoint()),
        ...Array.from({ length: draining }, () => endpoint({ drain: true })),
      ],
      ...(minHealthy === undefined ? {} : { minHealthy }),
    });
  assertEquals([of(1, 9), of(0, 1), of(0, 0)], [true, false, false]);
  assertEquals(
    [of(1, 1, 0.5), of(1, 2, 0.5), of(2, 0, 1), of(9, 1, 1)],
    [true, false, true, false],
  );
  assertEquals(of(0, 2, 0), false);
});

Deno.test("isWithin: compares localities by whole segments", () => {
  assertEquals(isWithin("eu/fra/a", "eu/fra"), true);
  assertEquals(isWithin("eu/fra", "eu/fra"), true);
  assertEquals(isWithin("eu", "eu/fra"), false);
  assertEquals(isWithin("eu/frankfurt", "eu/fra"), false);
  assertEquals(isWithin("europe", "eu"), false);
  assertEquals(isWithin("", "eu"), false);
});

Deno.test("prioritiesOf: ranks by the first matching locality, without gaps", async () => {
  const of = (localities: readonly string[], failover?: readonly string[]) =>
    prioritiesOf(localities.map((locality) => ({ locality })), failover);
  assertEquals(of(["eu/fra/a", "eu/ams", "us", ""], ["eu/fra", "eu"]), [0, 1, 2, 2]);
  assertEquals(of(["us", "eu/ams"], ["eu/fra", "ap", "eu"]), [1, 0]);
  assertEquals(of(["us", "eu"]), [0, 0]);
  assertEquals(of([], ["eu"]), []);
  const locality = fc.constantFrom("eu", "eu/fra", "eu/fra/a", "us", "us/nyc", "ap", "");
  await fc.assert(
    fc.property(fc.array(locality), fc.uniqueArray(locality), (localities, failover) => {
      const found = of(localities, failover.filter(Boolean));
      const distinct = [...new Set(found)].sort((a, b) => a - b);
      assertEquals(distinct, distinct.map((_, index) => index));
    }),
  );
});

Deno.test("hasLabels: requires every label to match", () => {
  const one = endpoint({ labels: { a: "1", b: "2" } });
  assertEquals([{}, { a: "1" }, { b: "2", a: "1" }].map((l) => hasLabels(one, l)), [
    true,
    true,
    true,
  ]);
  assertEquals([{ a: "2" }, { c: "" }, { a: "1", c: "3" }].map((l) => hasLabels(one, l)), [
    false,
    false,
    false,
  ]);
});
