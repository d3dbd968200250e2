import { assert, assertEquals, assertThrows } from "@std/assert";
import * as messages from "../../../lib/base/wire/messages.ts";
import { nameOf, root } from "./arbitrary.ts";

const CODECS = Object.values(messages).filter((value): value is messages.MessageCodec<object> =>
  typeof value === "object"
);

Deno.test("messages: every codec names a known message and round-trips an empty message", () => {
  assert(CODECS.length >= 16);
  for (const codec of CODECS) {
    assertEquals(nameOf(root.lookupType(codec.typeName)), codec.typeName);
    assertEquals(codec.encode(codec.decode(new Uint8Array(0))).length, 0);
    assertEquals(codec.typeUrl, `type.googleapis.com/${codec.typeName}`);
  }
});

Deno.test("messages: a packed message has its type URL and decodes again", () => {
  const any = messages.serviceEntryCodec.pack({ hosts: ["a.example"], resolution: "DNS" });
  assertEquals(any.typeUrl, "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry");
  const entry = messages.serviceEntryCodec.decode(any.value);
  assertEquals([entry.hosts, entry.resolution], [["a.example"], "DNS"]);
});

Deno.test("messages: a codec passes its field limit to the decoder", () => {
  const bytes = messages.discoveryRequestCodec.encode({ resourceNames: ["a", "b"] });
  assertThrows(
    () => messages.discoveryRequestCodec.decode(bytes, { fields: 1 }),
    Error,
    "more than 1",
  );
});
