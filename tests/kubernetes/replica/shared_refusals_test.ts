import { assertEquals, assertLess } from "@std/assert";
import { refusalsIn } from "../../../lib/kubernetes/replica/lease_records.ts";
import { ANNOTATIONS, type LeaseObject } from "../../../lib/kubernetes/replica/lease_rules.ts";
import { SharedRefusals } from "../../../lib/kubernetes/replica/shared_refusals.ts";

const { signal } = new AbortController();

class OneLease {
  stored: LeaseObject | undefined;
  writes = 0;
  conflicts = false;

  get(): Promise<LeaseObject | undefined> {
    return Promise.resolve(this.stored);
  }

  store(lease: LeaseObject): Promise<LeaseObject | undefined> {
    this.writes++;
    if (this.conflicts) return Promise.resolve(undefined);
    this.stored = lease;
    return Promise.resolve(lease);
  }
}

function dial(source: string) {
  return { source, cause: "access", reason: "é".repeat(400), address: "192.0.2.1" } as const;
}

Deno.test("shared refusals: 1,000 refused sites cost one bounded write in 5 s, and none once they stop", async () => {
  const lease = new OneLease();
  const shared = new SharedRefusals(lease);
  for (let now = 0; now < 600_000; now += 2500) {
    const dials = now <= 10_000 ? 1000 : 0;
    for (let site = 0; site < dials; site++) shared.add(dial(`site-${site}`), now);
    await shared.flush(now, signal);
  }
  assertEquals(lease.writes, 3);
  assertLess(new Blob([lease.stored!.metadata.annotations![ANNOTATIONS.refusals]!]).size, 256_000);
});

Deno.test("shared refusals: replicas keep each other's entries, also after a conflict", async () => {
  const lease = new OneLease();
  const [one, two] = [new SharedRefusals(lease), new SharedRefusals(lease)];
  one.add(dial("fra"), 0);
  two.add(dial("lis"), 1);
  await one.flush(1, signal);
  lease.conflicts = true;
  await two.flush(1, signal);
  lease.conflicts = false;
  await two.flush(6000, signal);
  assertEquals([...refusalsIn(lease.stored)!.keys()], ["lis", "fra"]);
});
