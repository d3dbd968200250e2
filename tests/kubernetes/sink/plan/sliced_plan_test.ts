import { assertEquals } from "@std/assert";
import { planInSlices, STEPS_PER_SLICE } from "../../../../lib/kubernetes/sink/plan/sliced_plan.ts";

Deno.test("a large plan pauses, but sees one state of a cluster that keeps changing", async () => {
  for (const [changes, expectedPauses] of [[0, 1], [1, 2], [Infinity, 3]] as const) {
    let version = 0;
    let pauses = 0;
    let notify = (_live: object, _keys: string[]): void => {};
    const sleep = (): void => {
      if (pauses++ >= changes) return;
      version++;
      notify({}, ["read"]);
    };
    const subscribe = (listener: typeof notify): void => void (notify = listener);
    const start = function* () {
      const first = version;
      for (let step = 0; step < STEPS_PER_SLICE; step++) yield;
      return { seen: [first, version], reads: new Set(["read"]), dependsOn: () => true };
    };
    const cluster = { clock: { sleep }, subscribe } as never;
    const { seen } = await planInSlices(cluster, start, new AbortController().signal);
    assertEquals([seen, pauses], [[version, version], expectedPauses]);
  }
});
