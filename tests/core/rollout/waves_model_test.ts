import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { HOLD, Site } from "./site.ts";
import { runs } from "../../scale.ts";

const edit = fc.tuple(
  fc.constantFrom("a", "b", "c"),
  fc.constantFrom("1", "2", "3", "bad1", "bad2"),
);
const step = fc.tuple(
  fc.oneof(edit, edit, fc.constantFrom("freeze", "reconnect", "restart")),
  fc.constantFrom(100, 300, 600, 1500),
);

Deno.test("waves: no schedule of edits, reconnects and restarts passes a NACK or stalls", async () => {
  const steps = fc.array(step, { maxLength: 25, size: "max" });
  await fc.assert(
    fc.property(fc.boolean(), steps, async (rollback, all) => {
      await using site = await Site.start(rollback ? { rollback: "auto" } : {});
      const strict = Object.assign(site.sink("2c"), { strict: true });
      const entries: Record<string, string> = { a: "1" };
      for (const [what, ms] of all) {
        if (what === "freeze") strict.frozen = !strict.frozen;
        else if (what === "reconnect") strict.reconnect();
        else if (what === "restart") await site.restart();
        else await site.publish(Object.assign(entries, { [what[0]]: what[1] }));
        await site.run(ms);
        assert(!site.served[2]!.includes("bad"));
      }
      strict.frozen = false;
      await site.publish({ a: "9", b: "9", c: "9" });
      await site.run(9 * HOLD);
      assertEquals(site.served[2], "a=9 b=9 c=9");
    }),
    runs(150),
  );
});
