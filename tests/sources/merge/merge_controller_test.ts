import { assertEquals } from "@std/assert";
import { MergeController } from "../../../lib/sources/merge/merge_controller.ts";
import { anEntry, snapshotOf } from "../../core/view/istio_objects.ts";

function setOf(name, resolution) {
  const entry = { ...anEntry([`${name}.example.org`]), resolution };
  return snapshotOf({ ServiceEntry: { [`shop/${name}`]: entry } }).collections;
}

Deno.test("merge: only the notes of a source with DNS entries build the union", () => {
  using merge = new MergeController({ logger: () => ({}) });
  const merger = merge.createMerger(undefined);
  const { get } = Object.getOwnPropertyDescriptor(merger, "collections");
  let builds = 0;
  Object.defineProperty(merger, "collections", { get: () => (builds++, get()) });
  const buildsAfter = (source, collections) => {
    builds = 0;
    merger.set(source, collections);
    merge.notesOf(source);
    return builds;
  };
  assertEquals(buildsAfter("fra", setOf("pos", "STATIC")), 0);
  assertEquals(buildsAfter("fra", setOf("pos", "DNS")), 1);
  assertEquals(buildsAfter("ams", setOf("shop", "STATIC")), 0);
  assertEquals(buildsAfter("fra", undefined), 0);
});
