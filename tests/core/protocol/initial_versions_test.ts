import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  collectionFromVersions,
  hasPlaceholder,
} from "../../../lib/core/protocol/initial_versions.ts";
import { collectionOf } from "./fixtures.ts";

const EVERYTHING = { has: () => true };
const target = collectionOf({ a: "1", b: "1" });

Deno.test("initial versions: returns the target itself if all versions match", () => {
  assertStrictEquals(collectionFromVersions({ a: "1", b: "1" }, target, EVERYTHING), target);
});

Deno.test("initial versions: the diff shows changed, missing and removed resources", () => {
  const held = collectionFromVersions({ a: "0", gone: "1" }, target, EVERYTHING);
  const { changed, removed } = target.diff(held);
  assertEquals(changed.map(({ name, version }) => `${name}@${version}`), ["a@1", "b@1"]);
  assertEquals(removed, ["gone"]);
  assertEquals(hasPlaceholder(held), true);
  assertEquals(hasPlaceholder(target), false);
});

Deno.test("initial versions: ignores unsubscribed names", () => {
  const held = collectionFromVersions({ a: "1", b: "1", other: "1" }, target, {
    has: (n) => n !== "other",
  });
  assertStrictEquals(held, target);
});

Deno.test("initial versions: handles names of Object.prototype members", () => {
  const odd = collectionOf({ constructor: "1" });
  assertEquals(collectionFromVersions({}, odd, EVERYTHING).size, 0);
  const versions = Object.assign(Object.create(null), { constructor: "1" });
  assertStrictEquals(collectionFromVersions(versions, odd, EVERYTHING), odd);
});
