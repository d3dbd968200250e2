import { assert, assertEquals } from "@std/assert";
import protobuf from "protobufjs/light.js";
import { descriptorRoot, messageType } from "../../../lib/base/wire/descriptor_root.ts";

function* messagesIn(scope: protobuf.NamespaceBase): Iterable<protobuf.Type> {
  for (const item of scope.nestedArray) {
    if (item instanceof protobuf.Type) yield item;
    if (item instanceof protobuf.Namespace) yield* messagesIn(item);
  }
}

Deno.test("descriptor: a type built on its own matches the full descriptor", () => {
  const outline = (type: protobuf.Type) => [
    JSON.stringify(type.toJSON()),
    type.fieldsArray.map((one) => [one.resolvedType?.fullName, one.packed, !!one.hasPresence]),
  ];
  const all = [...messagesIn(descriptorRoot())];
  assert(all.length > 200);
  for (const type of all) {
    assertEquals(outline(messageType(type.fullName.slice(1))!), outline(type));
  }
});

Deno.test("descriptor: packages, enums and partial names are not message types", () => {
  const names = ["", "google", "Any", ".google.protobuf.Any", "google.protobuf.NullValue"];
  for (const name of [...names, "constructor", "google.__proto__"]) {
    assertEquals(messageType(name), undefined, name);
  }
});
