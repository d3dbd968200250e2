import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { type PortLease, PortTable, QUARANTINE } from "../../../lib/sites/tunnel/port_table.ts";
import fc from "../../fast_check.ts";

const RULES = { ports: { first: 1, last: 8 }, portsPerSite: 3, now: 0 };
const singly = (...targets: string[]) => new Map(targets.map((one) => [one, [one]]));

const step = fc.record({
  site: fc.constantFrom("fra", "ams", "lon"),
  groups: fc.array(fc.subarray([..."abcdefghij"], { minLength: 1, maxLength: 2 }), {
    maxLength: 3,
  }),
  wait: fc.constantFrom(0, 1, QUARANTINE / 2, QUARANTINE - 1),
  last: fc.constantFrom(8, 8, 8, 6, 12),
  unusable: fc.subarray([2, 5], { maxLength: 1 }),
});

Deno.test("ports are stable, within the limits, and never reused during their quarantine", async () => {
  await fc.assert(fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
    let leases: PortLease[] = [];
    let now = 0;
    const lastUse = new Map<number, { backend: string; at: number }>();
    for (const { site, groups, wait, last, unusable } of steps) {
      now += wait;
      for (const { port, releasedAt } of leases) {
        if (releasedAt === undefined) lastUse.get(port)!.at = now;
      }
      const rules = { ...RULES, now, ports: { first: 1, last }, unusable: new Set(unusable) };
      const before = new PortTable(leases, rules);
      const table = new PortTable(leases, rules);
      const refused = table.assign(site, new Map(groups.entries()));
      const targets = [...new Set(groups.flat())];
      table.release((one) =>
        one.site === site && !(targets.includes(one.target) && table.portOf(site, one.target))
      );
      leases = table.leases;

      for (const target of groups.filter((_, index) => !refused.has(index)).flat()) {
        const port = table.portOf(site, target)!;
        assert(port >= 1 && port <= last && !unusable.includes(port));
      }
      for (const target of targets.filter((one) => before.portOf(site, one))) {
        assertEquals(table.portOf(site, target), before.portOf(site, target));
      }
      for (const lease of leases.filter(({ releasedAt }) => releasedAt === undefined)) {
        const backend = `${lease.site} ${lease.target}`;
        const previous = lastUse.get(lease.port);
        assert(!previous || previous.backend === backend || now - previous.at >= QUARANTINE);
        lastUse.set(lease.port, { backend, at: now });
      }
      const own = leases.filter((one) => one.site === site);
      assert(own.filter(({ releasedAt }) => releasedAt === undefined).length <= 3);
      assert(own.filter(({ releasedAt = now }) => now - releasedAt < QUARANTINE).length <= 6);
      assertEquals(new Set(own.map(({ target }) => target)).size, own.length);
    }
  }));
});

Deno.test("a site whose endpoints keep changing leaves ports for the others", () => {
  const table = new PortTable([], RULES);
  for (const target of "abcdef") {
    assertEquals(table.assign("fra", singly(target)).size, 0);
    table.release(() => true);
  }
  assertStringIncludes(table.assign("fra", singly("g")).get("g")!.reason, "twice its quota");
  assertEquals(table.assign("fra", singly("a")).size, 0);
  const refused = table.assign("ams", singly("a", "b", "c"));
  assertEquals([...refused.keys()], ["c"]);
  assertStringIncludes(refused.get("c")!.reason, "1-8 are exhausted");
});

Deno.test("unused ports go first, and then those that were released longest ago", () => {
  const leases = [20, 10].map((releasedAt, at) => ({
    port: at + 1,
    site: "ams",
    target: `${at}`,
    releasedAt,
  }));
  const table = new PortTable(leases, {
    ...RULES,
    ports: { first: 1, last: 3 },
    now: 2 * QUARANTINE,
  });
  table.assign("fra", singly(..."abc"));
  assertEquals([..."abc"].map((one) => table.portOf("fra", one)), [3, 2, 1]);
});

Deno.test("retired ports go early only when none is free, oldest first", () => {
  const table = new PortTable([], { ...RULES, roleOf: () => "web" });
  const ports = ["abc", "def", "ghi"].map((targets) => {
    assertEquals(table.assign("fra", singly(...targets)).size, 0);
    table.release(({ target }) => !targets.includes(target));
    return new Set(Array.from(targets, (one) => table.portOf("fra", one)));
  });
  assert(ports[1]!.isDisjointFrom(ports[0]!));
  assertEquals(ports[2], ports[0]);
});

Deno.test("a port that goes early has had no other site or role for a whole quarantine", async () => {
  const steps = fc.array(fc.tuple(step, fc.subarray([..."abcd"]), fc.boolean()), { minLength: 40 });
  await fc.assert(fc.property(steps, (steps) => {
    let leases: PortLease[] = [];
    let now = 0;
    const history: (PortLease & { at: number })[] = [];
    for (const [{ site, groups, wait }, canaries, isDelivered] of steps) {
      now += wait / 4;
      const targets = groups.flat();
      const roleOf = (owner: string, target: string) =>
        owner === site && targets.includes(target) ? `${canaries.includes(target)}` : undefined;
      const table = new PortTable(leases, { ...RULES, now, roleOf });
      const before = targets.map((one) => table.portOf(site, one));
      table.dropChangedRoles();
      const refused = table.assign(site, new Map(groups.entries()));
      table.release((one) => isDelivered && one.site === site && !targets.includes(one.target));
      const granted = groups.filter((_, index) => !refused.has(index)).flat();
      assert(granted.every((one) => table.portOf(site, one)));
      for (const [index, target] of targets.entries()) {
        const port = table.portOf(site, target);
        assertEquals(port, before[index] ?? port);
        if (port === undefined) continue;
        const role = roleOf(site, target);
        const previous = leases.find((one) => one.port === port);
        if (previous?.site !== site || previous.target !== target) {
          const recent = history.filter((one) => one.port === port && now - one.at < QUARANTINE);
          assert(recent.every((one) => one.site === site && one.role === role));
        }
        history.push({ port, site, target, role, at: now });
      }
      leases = table.leases;
    }
  }));
});

Deno.test("detours leave a tenth of the range free, and count towards a site's held ports", () => {
  const table = new PortTable([], { ports: { first: 1, last: 10 }, portsPerSite: 5, now: 0 });
  table.assign("fra", singly(..."abcde"));
  const causes = Array.from("abcde", (target) => table.assignDetour("fra", target)?.reason);
  assertEquals(causes.filter(Boolean), ["the tunnel ports 1-10 are exhausted"]);
  assertEquals(table.assign("ams", singly("a")).size, 0);

  const wide = new PortTable([], { ports: { first: 1, last: 100 }, portsPerSite: 1, now: 0 });
  wide.assign("fra", singly("a"));
  wide.assign("fra", singly("b"));
  assertStringIncludes(wide.assignDetour("fra", "b")!.reason, "twice its quota");
});
