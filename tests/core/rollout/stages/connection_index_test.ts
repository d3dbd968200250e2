import { assertEquals } from "@std/assert";
import { runToCompletion } from "../../../../lib/base/util/run_to_completion.ts";
import { ConnectionIndex } from "../../../../lib/core/rollout/stages/connection_index.ts";
import {
  hostsOf,
  STAGED_KINDS,
  type StagedObject,
  versionOf,
} from "../../../../lib/core/safety/stages/objects.ts";
import type { Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { histories } from "../../view/random_objects.ts";

function objectsOf({ collections }: Snapshot): StagedObject[] {
  return STAGED_KINDS.flatMap((kind) =>
    Array.from(collections.get(kind)!, (resource) => ({ kind, resource }))
  );
}

Deno.test("connection index: finds what a scan finds, also in a snapshot that it does not follow", async () => {
  const property = fc.property(histories, (all) => {
    const index = new ConnectionIndex();
    const hosts = new Set(all.flatMap(objectsOf).flatMap(hostsOf));
    all.forEach((followed, at) => {
      runToCompletion(index.follow(followed.collections));
      for (const snapshot of [followed, all[0]!, all[at + 1] ?? followed]) {
        const find = runToCompletion(index.finderIn(snapshot.collections));
        const objects = objectsOf(snapshot);
        for (const host of hosts) {
          const expected = objects.filter((one) => hostsOf(one).includes(host));
          assertEquals(find(host).map(versionOf).sort(), expected.map(versionOf).sort());
        }
      }
    });
  });
  await fc.assert(property, runs(200));
});
