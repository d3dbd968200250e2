import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import protobuf from "protobufjs/light.js";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { encode } from "../../../lib/base/wire/codec.ts";
import { readIstioJson } from "../../../lib/base/wire/istio_json.ts";
import { arbitraryMessage, root } from "../../base/wire/arbitrary.ts";
import { toJsonSafe } from "./json_safe.ts";
import { runs } from "../../scale.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

for (const { kind, message } of KINDS) {
  Deno.test(`render: a rendered ${kind} parses back to the same message`, async () => {
    const type = root.lookupType(message);
    const metadata = { name: "x", namespace: "y", labels: {}, annotations: {} };
    let size = 0;
    await fc.assert(
      fc.property(arbitraryMessage(type), (random) => {
        const value = encode(message, toJsonSafe(type, random));
        const body = { typeUrl: `type.googleapis.com/${message}`, value };
        const { spec } = renderResource(encodeResource(metadata, body));
        const { message: read, problems } = readIstioJson(
          message,
          JSON.parse(JSON.stringify(spec)),
        );
        assertEquals(problems, []);
        assertEquals(encode(message, read!).toHex(), value.toHex());
        size += value.length;
      }),
      runs(50),
    );
    assert(size > 50, `${size} bytes were rendered`);
  });
}

Deno.test("render: the test generator changes only values that JSON cannot represent", () => {
  const type = root.lookupType("istio.networking.v1alpha3.HTTPRoute");
  assert(type instanceof protobuf.Type);
  const timeout = { seconds: 10n ** 15n, nanos: -5 };
  const message = toJsonSafe(type, { name: "a", timeout }) as Record<string, unknown>;
  assertEquals(message.name, "a");
  assertEquals(message.timeout, { seconds: 1_000_000_000, nanos: 5 });
});
