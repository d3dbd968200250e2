import { assert, assertFalse } from "@std/assert";
import { certificatesToPem } from "../../../../lib/core/net/tls/pem.ts";
import { createRoot } from "../../../../lib/core/net/tls/sign.ts";
import { isDamagedCopy } from "../../../../lib/core/net/tls/spare_files.ts";

async function root(): Promise<string> {
  const { certificate } = await createRoot("CA", { notBefore: 0, notAfter: 1000 });
  return certificatesToPem([certificate]);
}

Deno.test("spare files: damage anywhere counts, but a replaced or retired CA does not", async () => {
  const [old, next, other] = await Promise.all([root(), root(), root()]);
  const spare = old + next;
  for (const { index } of spare.matchAll(/\S/g)) {
    assert(isDamagedCopy(spare.slice(0, index), spare));
    assert(isDamagedCopy(`${spare.slice(0, index)}*${spare.slice(index + 1)}`, spare));
  }
  assert(isDamagedCopy(old.padEnd(spare.length, "\0"), spare));
  for (const edited of [spare.replaceAll("\n", "\r\n"), next, other, old + other, spare + other]) {
    assertFalse(isDamagedCopy(edited, spare));
  }
});
