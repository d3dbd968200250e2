import { assertEquals } from "@std/assert";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";
import { entry, indexOf, names, stored } from "../objects.ts";

const at = (resourceVersion: string, uid = "1") =>
  stored(entry("shop/a"), "edge", { resourceVersion, uid });
const get = (index: ObjectIndex) => index.get("ServiceEntry", "shop/a");

Deno.test("object index: events and responses in any order leave the newest version", () => {
  const index = indexOf([at("100")]);
  index.observe(at("99"));
  assertEquals(get(index)!.resourceVersion, "100");
  index.observe(at("102"));
  index.written(at("101"));
  assertEquals(get(index)!.resourceVersion, "102");
});

Deno.test("object index: a late deletion does not remove the object's successor", () => {
  const index = indexOf([at("12", "2")]);
  index.deleted(at("11"));
  assertEquals(get(index)!.uid, "2");
});

Deno.test("object index: an own create has not appeared, even if its event comes first", () => {
  const index = new ObjectIndex();
  index.observe(at("10"));
  assertEquals(get(index)!.hasAppeared, true);
  index.written(at("10"));
  index.observe(at("11"));
  assertEquals(get(index)!.hasAppeared, undefined);
});

Deno.test("object index: a list replaces only its scope, even with older versions", () => {
  const index = indexOf([at("100"), stored(entry("shop/b")), stored(entry("lab/c"))]);
  index.listed({ kind: "ServiceEntry", namespace: "shop" }, [at("5")], false);
  assertEquals(names([...index.ownedBy("edge")]).sort(), ["lab/c", "shop/a"]);
  assertEquals([get(index)!.resourceVersion, index.find("b.example.org").size], ["5", 0]);
});

Deno.test("object index: a change of status alone wakes no listener", () => {
  let changes = 0;
  const index = new ObjectIndex(() => changes++);
  index.written(at("10"));
  index.observe(at("11"));
  assertEquals([changes, get(index)!.resourceVersion], [1, "11"]);
});
