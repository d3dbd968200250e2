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

function primary(target: string, endpoint = target) {
  const permission = { mayBeLocal: false, primary: endpoint };
  return new Map([["ServiceEntry a/db", new Map([[target, permission]])]]);
}

function stateOf(permitted: PermittedTargets, target: string): string {
  if (permitted.isFormerPrimary(target)) return permitted.lookUp(target) ? "both" : "former";
  return permitted.lookUp(target)?.primary
    ? "primary"
    : permitted.lookUp(target)
    ? "plain"
    : "gone";
}

Deno.test("permitted targets: a former primary has no grace, also while its entry is blocked", () => {
  const permitted = new PermittedTargets();
  permitted.send(primary("a:1"));
  permitted.send(primary("b:1"));
  permitted.confirm(staging("a/db"), 0);
  assertEquals([stateOf(permitted, "a:1"), stateOf(permitted, "b:1")], ["former", "primary"]);
  permitted.send(primary("a:1"));
  assertEquals([stateOf(permitted, "a:1"), stateOf(permitted, "b:1")], ["primary", "former"]);

  const restarted = new PermittedTargets(permitted.all);
  restarted.send(primary("b:1"));
  assertEquals([stateOf(restarted, "a:1"), stateOf(restarted, "b:1")], ["former", "primary"]);
});

Deno.test("permitted targets: a former primary stays for another service that has it", () => {
  const permitted = new PermittedTargets();
  permitted.send(new Map([...primary("a:1"), ...entry("a/reads", "a:1")]));
  assertEquals(stateOf(permitted, "a:1"), "plain");
  permitted.send(new Map([...primary("b:1"), ...entry("a/reads", "a:1")]));
  assertEquals(stateOf(permitted, "a:1"), "plain");
});

Deno.test("permitted targets: another port, the key's removal and the service's are no switch", () => {
  for (const next of [primary("a:2", "a"), entry("a/db", "b:1"), new Map()]) {
    const permitted = new PermittedTargets();
    permitted.send(primary("a:1", "a"));
    permitted.send(next);
    assertEquals(stateOf(permitted, "a:1"), "primary");
  }
});

function named(name: string, target: string, host = name) {
  const permission = { mayBeLocal: false, primary: target, hosts: [host] };
  return new Map([[`ServiceEntry ${name}`, new Map([[target, permission]])]]);
}

Deno.test("permitted targets: the old name of a service does not keep its former primary", () => {
  const histories = {
    "a rename, then a switch": [named("db", "a:1"), named("new", "a:1"), named("new", "b:1")],
    "a switch, then a rename": [named("db", "a:1"), named("db", "b:1"), named("new", "b:1")],
    "both at once": [named("db", "a:1", "host"), named("new", "b:1", "host")],
    "two renames": [...["db", "next", "new"].map((one) => named(one, "a:1")), named("new", "b:1")],
    "a rename that adds the key": [entry("db", "a:1"), named("new", "a:1"), named("new", "b:1")],
    "both names for a while": [
      new Map([...named("db", "a:1"), ...named("new", "a:1")]),
      named("new", "a:1"),
      named("new", "b:1"),
    ],
  };
  for (const [title, [first, ...later]] of Object.entries(histories)) {
    for (const change of ["send", "followPrimaries"] as const) {
      const permitted = new PermittedTargets();
      permitted.send(first!);
      for (const next of later) {
        permitted[change](next);
        permitted.expire(0);
      }
      assertEquals(stateOf(permitted, "a:1"), "former", `${title}, by ${change}`);
    }
  }
});

Deno.test("permitted targets: a service that is renamed during a restart keeps its primary", () => {
  const before = new PermittedTargets();
  before.send(named("db", "a:1"));
  const after = new PermittedTargets(before.all);
  after.send(named("new", "a:1"));
  assertEquals(stateOf(after, "a:1"), "primary");
  after.send(named("new", "b:1"));
  assertEquals(stateOf(after, "a:1"), "former");
});

Deno.test("permitted targets: another service's removal is no rename, and keeps its grace", () => {
  const permitted = new PermittedTargets();
  permitted.send(new Map([...named("db", "a:1"), ...entry("reads", "a:1"), ...named("x", "x:1")]));
  permitted.send(new Map([...named("db", "a:1"), ...named("y", "y:1")]));
  permitted.send(new Map([...named("db", "b:1"), ...named("y", "y:1")]));
  assertEquals([stateOf(permitted, "a:1"), stateOf(permitted, "x:1")], ["plain", "primary"]);
});
