import { assertEquals, assertRejects } from "@std/assert";
import { Reloader, type ReloadState } from "../../../../lib/app/daemon/config/reloader.ts";
import type { LoadResult } from "../../../../lib/core/config/worker/messages.ts";
import type { Finding } from "../../../../lib/base/model/finding.ts";

const finding = (line?: number): Finding => ({
  severity: "error",
  rule: "config/x",
  message: "bad",
  position: { file: "p.yaml", ...(line === undefined ? {} : { line }) },
});

function result(id: number, full: boolean): LoadResult {
  return {
    kind: "loaded",
    id,
    ok: false,
    usable: true,
    full,
    findings: [finding()],
    kept: [],
    changes: [],
    causes: [],
    watch: [],
    stats: { files: 1, filesParsed: 1, services: 0, manifests: 0, parseMs: 0, totalMs: 0 },
  };
}

/** A `Reloader` with a loader whose loads the test completes by hand. */
class Fixture {
  readonly loads: ((id: number) => void)[] = [];
  readonly applied: { full: boolean; changedAt: number }[] = [];
  readonly states: ReloadState[] = [];
  nextError: Error | undefined;
  readonly reloader = new Reloader({
    loader: {
      load: ({ full = false } = {}) =>
        new Promise((resolve) => this.loads.push((id) => resolve(result(id, full)))),
      loadEarly: () => Promise.resolve(undefined),
    },
    publisher: {
      takeInSlices: (_, { full = false, changedAt }) => {
        const nextError = this.nextError;
        this.nextError = undefined;
        if (nextError !== undefined) throw nextError;
        this.applied.push({ full, changedAt });
        return (function* () {})();
      },
    },
    now: () => 7,
    onLoaded: (_, state) => void this.states.push(state),
  });
}

Deno.test("reloader: applies late positions only to the latest load", async () => {
  const { reloader, loads, states } = new Fixture();
  const first = reloader.reload(1);
  loads[0]!(1);
  await first;
  assertEquals(states.map(({ findings }) => findings), [[finding()]]);
  assertEquals(reloader.setPositions(1, [finding(3)]), true);
  assertEquals(reloader.state?.findings, [finding(3)]);
  const second = reloader.reload(2);
  loads[1]!(2);
  await second;
  assertEquals(reloader.setPositions(1, [finding(3)]), false);
  assertEquals(reloader.state?.findings, [finding()]);
});

Deno.test("reloader: keeps positions that arrive before their load", async () => {
  const { reloader, loads, states } = new Fixture();
  const load = reloader.reload(1);
  loads[0]!(1);
  assertEquals(reloader.setPositions(1, [finding(3)]), false); // the load has not completed yet
  await load;
  assertEquals(states.map(({ findings }) => findings), [[finding(3)]]);
});

Deno.test("reloader: coalesces requests during a load and keeps the earliest time", async () => {
  const { reloader, loads, applied } = new Fixture();
  const all = [reloader.reload(5), reloader.reload(9), reloader.reload(8)];
  loads[0]!(1);
  while (loads.length < 2) await Promise.resolve();
  loads[1]!(2);
  await Promise.all(all);
  assertEquals(applied.map(({ changedAt }) => changedAt), [5, 8]);
  assertEquals(loads.length, 2);
});

Deno.test("reloader: does a full load if changes do not apply, and rethrows other errors", async () => {
  const fixture = new Fixture();
  const { reloader, loads, applied } = fixture;
  fixture.nextError = new RangeError("no such resource");
  const load = reloader.reload(5);
  loads[0]!(1);
  while (loads.length < 2) await Promise.resolve();
  loads[1]!(2);
  await load;
  assertEquals(applied, [{ full: true, changedAt: 5 }]);
  fixture.nextError = new Error("odd");
  const odd = reloader.reload(6);
  loads[2]!(3);
  await assertRejects(() => odd, Error, "odd");
});
