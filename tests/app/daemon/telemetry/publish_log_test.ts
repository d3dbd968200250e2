import { assertEquals, assertMatch } from "@std/assert";
import { STATE_CHANGES, Throttle } from "../../../../lib/base/log/throttle.ts";
import { logPublisher } from "../../../../lib/app/daemon/telemetry/publish_log.ts";
import type { Cause } from "../../../../lib/base/model/cause.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { snapshotOf } from "../../../core/snapshot/snapshots.ts";
import { bench } from "../../../base/log/log_bench.ts";

Deno.test("publish log: includes the files, sources and names of a change", () => {
  const { log, lines } = bench();
  using changes = new Throttle(STATE_CHANGES);
  const report = logPublisher(log, changes);
  const before = snapshotOf({ "a/1": "x", "a/2": "x", "a/3": "x", "a/4": "x" });
  const snapshot = snapshotOf({ "a/1": "y", "a/5": "x" });
  const files = ["p.yaml", "q.yaml", "r.yaml", "s.yaml", "t.yaml"].map((name): Cause => ({
    kind: "file",
    name,
    what: name === "q.yaml" ? "removed" : "changed",
  }));
  const causes: Cause[] = [...files, { kind: "source", name: "edge-2" }, { kind: "settings" }];
  const publication = { snapshot, changedAt: 0, causes };
  report({ kind: "published", publication, before, save: "saved" });
  assertMatch(lines[0]!, /services=2 changed="\+1 ~1 -3: a\/1, a\/5, a\/2 and 2 more"/);
  assertMatch(lines[0]!, /files="p\.yaml, q\.yaml \(removed\), r\.yaml and 2 more"/);
  assertMatch(lines[0]!, /sources=edge-2 why=settings save=saved$/);
  report({ kind: "published", publication: { ...publication, causes: [] }, save: "saved" });
  assertMatch(lines[1]!, /services=2 save=saved$/);
});

Deno.test("publish log: throttles repeated holds but always logs the last one", async () => {
  const { log, lines } = bench();
  const clock = new FakeClock();
  using changes = new Throttle({ ...STATE_CHANGES, clock });
  const report = logPublisher(log, changes);
  const verdict = { pass: false, removed: 20, of: 30, limit: 0.5 } as const;
  report({ kind: "held", id: "own", verdict });
  for (let i = 0; i < 100; i++) {
    report({ kind: "held", id: `h${i}`, part: "edge", verdict });
    if (i < 99) report({ kind: "released", id: `h${i}`, part: "edge", why: "replaced" });
  }
  report({ kind: "held", id: "own", verdict });
  assertEquals(lines.length, 6);
  await clock.advance(10_000);
  assertEquals(lines.length, 7);
  assertMatch(
    lines[6]!,
    /update needs confirmation: .*id=h99 source=edge .*snapshots confirm h99" unsaid=194$/,
  );
});
