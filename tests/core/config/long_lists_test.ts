import { assert, assertEquals } from "@std/assert";
import { z } from "zod";
import { check, checkInput } from "../../../lib/core/config/check.ts";

const repeated = (count: number, item: unknown) => new Array(count).fill(item);

Deno.test("long lists: validation stops after 1,000 invalid items, wherever they begin", () => {
  const seen = new Set();
  const item = z.number().refine((number) => seen.add(number) && number < 2000, "is too large");
  const schema = z.object({ groups: z.array(z.object({ items: z.array(item) })), last: z.int() });
  const items = Array.from({ length: 5000 }, (_, index) => index);
  for (const validate of [check, checkInput]) {
    const checked = validate(schema, { groups: [{ items: [] }, { items }], last: "x" });
    assert(!checked.ok);
    assertEquals(checked.problems[0]!.path, ["groups", 1, "items", 2000]);
    assertEquals(checked.problems.slice(999).map(({ rule, path }) => `${rule} ${path}`), [
      "config/value groups,1,items,2999",
      "config/type last",
      "config/too-many-errors groups,1,items",
    ]);
  }
  assertEquals([seen.size, items.length], [3000, 5000]);
});

Deno.test("long lists: valid items are all kept, also in a lenient spelling", () => {
  const checked = check(z.array(z.enum(["HTTP"])), repeated(1500, "http"));
  assertEquals(checked, { ok: true, value: repeated(1500, "HTTP") });
});

Deno.test("long lists: a list that another alternative accepts is kept whole", () => {
  const checked = check(z.union([z.array(z.int()), z.unknown()]), repeated(1500, "a"));
  assertEquals(checked, { ok: true, value: repeated(1500, "a") });
});
