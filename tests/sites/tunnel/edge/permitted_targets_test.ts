import { assertEquals } from "@std/assert";
import { Blocks, stagedCause } from "../../../../lib/base/model/blocks.ts";
import {
  PermittedTargets,
  REMOVAL_GRACE,
} from "../../../../lib/sites/tunnel/edge/permitted_targets.ts";

function entry(name: string, target: string) {
  return new Map([[`ServiceEntry ${name}`, new Map([[target, { mayBeLocal: false }]])]]);
}

function staging(name: string): Blocks {
  return Blocks.NONE.next([{ kind: "ServiceEntry", name, ...stagedCause("draining") }], 0);
}

Deno.test("permitted targets: a stage keeps a removed target, also under a new name", () => {
  for (const name of ["a/web", "a/renamed"]) {
    const permitted = new PermittedTargets();
    permitted.send(entry("a/web", "old:1"));
    permitted.send(entry(name, "new:1"));
    const isPermittedAt = (now: number, blocks: Blocks): boolean => {
      permitted.confirm(blocks, now);
      permitted.expire(now);
      return permitted.lookUp("old:1") !== undefined;
    };
    assertEquals(isPermittedAt(0, staging(name)), true);
    assertEquals(isPermittedAt(5 * REMOVAL_GRACE, staging(name)), true);
    assertEquals(isPermittedAt(6 * REMOVAL_GRACE, staging("a/other")), true);
    assertEquals(isPermittedAt(7 * REMOVAL_GRACE, staging("a/other")), false);
  }
});

Deno.test("permitted targets: only those that a stage keeps outlast a restart", () => {
  const before = new PermittedTargets();
  before.send(new Map([...entry("a/web", "old:1"), ...entry("a/db", "gone:1")]));
  before.send(new Map([...entry("a/renamed", "new:1"), ...entry("a/db", "new:2")]));
  before.confirm(staging("a/renamed"), 0);

  const after = new PermittedTargets(before.retained);
  after.send(entry("a/renamed", "new:1"));
  after.confirm(staging("a/renamed"), 0);
  after.expire(REMOVAL_GRACE);
  assertEquals([after.lookUp("old:1"), after.lookUp("gone:1")], [{ mayBeLocal: false }, undefined]);

  after.confirm(Blocks.NONE, REMOVAL_GRACE);
  after.expire(2 * REMOVAL_GRACE);
  assertEquals([after.lookUp("old:1"), after.retained], [undefined, []]);
});

Deno.test("permitted targets: an edit during a restart counts as a removal, also with a new name", () => {
  const before = new PermittedTargets();
  before.send(new Map([...entry("a/web", "old:1"), ...entry("a/db", "gone:1")]));

  const after = new PermittedTargets(before.all);
  after.send(new Map([...entry("a/renamed", "new:1"), ...entry("a/db", "new:2")]));
  after.confirm(staging("a/renamed"), 0);
  after.expire(REMOVAL_GRACE);
  assertEquals([after.lookUp("old:1"), after.lookUp("gone:1")], [{ mayBeLocal: false }, undefined]);
  assertEquals(after.all.map(({ target }) => target), ["new:1", "new:2", "old:1"]);
});
