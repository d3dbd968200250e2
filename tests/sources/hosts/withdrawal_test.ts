import { assertEquals } from "@std/assert";
import { findAbsences, findWithdrawn } from "../../../lib/sources/hosts/withdrawal.ts";
import fc from "../../fast_check.ts";

const AFTER = 10;
const UP = undefined;

/** Each site is named by its index. */
function absences(times: readonly (number | undefined)[], now: number): string[] {
  const sites = times.map((disconnectedAt, index) => ({ name: `${index}`, disconnectedAt }));
  const { absent, spared } = findAbsences(sites, now, AFTER);
  return [absent, spared].map((names) => [...names].sort().join(""));
}

Deno.test("absences: a site is absent after the limit, unless most left with it", () => {
  assertEquals(absences([0, UP], 9), ["", ""]);
  assertEquals(absences([0, UP], 10), ["0", ""]);
  assertEquals(absences([0, 9, UP], 10), ["", "0"]);
  assertEquals(absences([0, 10, UP], 20), ["01", ""]);
  assertEquals(absences([0, 20, 40, 60, 60, UP], 70), ["012", "34"]);
});

Deno.test("absences: agree with the definition, in any order of sites", async () => {
  const time = fc.option(fc.nat(50), { nil: UP });
  await fc.assert(fc.property(fc.array(time, { maxLength: 10 }), (times) => {
    const expected = ["", ""];
    for (const [index, at] of times.entries()) {
      if (at === UP || 50 - at < AFTER) continue;
      const counted = times.filter((one) => one === UP || one > at - AFTER);
      const together = counted.filter((one) => one !== UP && one < at + AFTER);
      expected[2 * together.length > counted.length ? 1 : 0] += index;
    }
    assertEquals(absences(times, 50), expected);
  }));
});

Deno.test("withdrawal: leaves exactly the present sites, or all if none is present", async () => {
  const sites = fc.subarray([..."abcd"]).map((names) => new Set(names));
  await fc.assert(fc.property(sites, sites, (serving, absent) => {
    const present = serving.difference(absent);
    const offers = [...serving].map((site) => {
      return { site, endpoints: "healthy", presence: absent.has(site) ? "absent" : "connected" };
    });
    const left = serving.difference(findWithdrawn(offers));
    assertEquals(left, present.size > 0 ? present : serving);
  }));
});

Deno.test("withdrawal: an absent site stays if all present ones fail", () => {
  const absent = { site: "a", endpoints: "healthy", presence: "absent" };
  const failing = { site: "b", endpoints: "failing", presence: "connected" };
  const healthy = { site: "c", endpoints: "healthy", presence: "connected" };
  assertEquals([...findWithdrawn([absent, failing])], [["b", "failing"]]);
  assertEquals([...findWithdrawn([absent, failing, healthy]).keys()], ["a", "b"]);
});

Deno.test("withdrawal: a leaving site gives way only to one that is connected and healthy", () => {
  const leaving = { site: "a", endpoints: "healthy", presence: "leaving" };
  const withdrawnBeside = (endpoints, presence) =>
    findWithdrawn([leaving, { site: "b", endpoints, presence }]).has("a");
  assertEquals(withdrawnBeside("healthy", "connected"), true);
  for (const presence of ["leaving", "disconnected", "absent"]) {
    assertEquals(withdrawnBeside("healthy", presence), false, presence);
  }
  for (const endpoints of ["failing", "unreachable", "none"]) {
    assertEquals(withdrawnBeside(endpoints, "connected"), false, endpoints);
  }
});
