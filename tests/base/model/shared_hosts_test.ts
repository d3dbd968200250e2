import { assert } from "@std/assert";
import { scaleWeights } from "../../../lib/base/model/shared_hosts.ts";
import fc from "../../fast_check.ts";

Deno.test("weights: a site's total depends only on its number of endpoints", async () => {
  const [mean] = scaleWeights([0]);
  await fc.assert(fc.property(fc.array(fc.nat(2 ** 32 - 1)), (weights) => {
    const scaled = scaleWeights(weights);
    const total = scaled.reduce((sum, one) => sum + one, 0);
    assert(scaled.every((one) => one >= 1));
    assert(Math.abs(total - mean! * weights.length) <= weights.length);
  }));
});
