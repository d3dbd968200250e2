import { assertEquals, assertStrictEquals } from "@std/assert";
import { findingSummarizer } from "../../../lib/core/view/finding_summary.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";

Deno.test("finding summary: lists the first distinct findings, whatever came before", async () => {
  const text = fc.constantFrom("a", "b");
  const finding = fc.record({ key: text, rule: text, message: text }, { noNullPrototype: true });
  const property = fc.property(fc.array(fc.array(finding, { maxLength: 5 })), (lists) => {
    const summarize = findingSummarizer(2);
    for (const all of lists) {
      const distinct = [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
      const summary = summarize(all);
      assertEquals(summary, { listed: distinct.slice(0, 2), omitted: distinct.slice(2).length });
      assertStrictEquals(summarize(structuredClone(all)), summary);
    }
  });
  await fc.assert(property, runs(500));
});
