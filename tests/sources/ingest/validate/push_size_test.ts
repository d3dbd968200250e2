import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { BlockedChanges } from "../../../../lib/sources/ingest/blocked_changes.ts";
import { applyPush, emptySet } from "../../../../lib/sources/ingest/source_set.ts";
import { MAX_RESOURCES, PushSize } from "../../../../lib/sources/ingest/validate/push_size.ts";
import { readPush } from "../../../../lib/sources/ingest/validate/read_push.ts";
import { validatePush } from "../../../../lib/sources/ingest/validate/validate_push.ts";
import { LIMITS } from "../../../../lib/sources/registries/common/catalogue.ts";
import { MAX_LABELS } from "../../../../lib/sources/registries/common/instances.ts";
import { mcpResourceCodec, serviceEntryCodec } from "../../../../lib/base/wire/messages.ts";
import { deltaPush, ENTRY, mcpPush, mcpResource, sotwPush } from "../pushes.ts";

const ENCODERS = [["mcp", mcpPush], ["sotw", sotwPush], ["delta", deltaPush]] as const;

/** Returns an entry whose body is `part`, repeated. The default is an empty endpoint. */
function repeated(name: string, count: number, part: Uint8Array = Uint8Array.of(0x32, 0)) {
  const value = Buffer.alloc(count * part.length, part);
  return { ...mcpResource(name), body: { typeUrl: serviceEntryCodec.typeUrl, value } };
}

for (const [protocol, encode] of ENCODERS) {
  const options = { protocol, namespaces: [] };

  Deno.test(`push size: refuses a dense object, and keeps its served version (${protocol})`, () => {
    const bytes = encode([
      repeated("shop/a", 100_001),
      mcpResource("shop/b", { ...ENTRY, hosts: ["b.example"] }),
    ]);
    const whole = validatePush(bytes, options);
    assert(whole.kind === "refused");
    assertStringIncludes(whole.message, "shop/a: the object has more than 100000 list items");

    const first = validatePush(encode([mcpResource("shop/a")]), options);
    const second = validatePush(bytes, { ...options, perObject: true });
    assert(first.kind === "accepted" && second.kind === "accepted");
    const { resource } = second.refused![0]!;
    assertEquals(resource.version, first.resources[0]!.upstreamVersion);
    assertEquals(mcpResourceCodec.decode(resource.bytes).body, undefined);
    const { set } = BlockedChanges.NONE.apply(applyPush(emptySet(), first), [second], {
      lost: [],
      predict: () => undefined,
      complete: (_, one) => one,
    });
    assertEquals(
      [...set.collections.get("ServiceEntry")!],
      [first.resources[0]!.resource, second.resources[0]!.resource],
    );
  });

  Deno.test(`push size: refuses objects that are too dense together (${protocol})`, () => {
    const bytes = encode(Array.from({ length: 8 }, (_, at) => repeated(`shop/a${at}`, 99_000)));
    const result = validatePush(bytes, { ...options, perObject: true });
    assert(result.kind === "refused");
    assertEquals(result.head.nonce, "n1");
    assertStringIncludes(result.message, "the push has more than 750000 list items");
  });

  Deno.test(`push size: admits 16 MiB of ordinary services (${protocol})`, () => {
    const endpoints = Array(2).fill({ address: "10.0.0.1", labels: { version: "v1" } });
    const one = encode([mcpResource("shop/orders", { ...ENTRY, endpoints })]);
    const count = Math.floor((16 << 20) / (one.length - encode([]).length));
    const bytes = Buffer.alloc(count * one.length, one);
    const { size } = readPush(bytes, protocol);
    assert(Math.max(size.items, size.messages) < 500_000, JSON.stringify(size));
  });
}

Deno.test("push size: admits the largest service of a registry", () => {
  const labels = Object.fromEntries(Array.from({ length: MAX_LABELS }, (_, at) => [`k${at}`, "v"]));
  const part = serviceEntryCodec.encode({ endpoints: [{ address: "10.0.0.1", labels }] });
  const { size } = readPush(mcpPush([repeated("shop/a", LIMITS.endpointsPerService, part)]), "mcp");
  assertEquals(size.items, LIMITS.endpointsPerService);
});

Deno.test("push size: the limit on resources grows with a push above 16 MiB", () => {
  const empty = new Uint8Array();
  const fill = (size: PushSize) => {
    for (let at = 0; at <= MAX_RESOURCES; at++) size.addObject([mcpResourceCodec.typeName], empty);
  };
  assertThrows(() => fill(new PushSize(16 << 20)), Error, "more than 150000 resources");
  fill(new PushSize(17 << 20));
});
