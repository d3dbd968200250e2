import { assertEquals } from "@std/assert";
import { Blocks, stagedCause } from "../../../lib/base/model/blocks.ts";
import { decodeVerdicts, encodeVerdicts } from "../../../lib/core/protocol/verdicts.ts";

const ROUTE = { kind: "VirtualService", name: "shop/web" };

Deno.test("verdicts: a stage travels as a slow write, which older releases wait for", () => {
  const blocks = Blocks.NONE.next([{ ...ROUTE, ...stagedCause("adding") }], 7);
  const status = encodeVerdicts(blocks);
  const sent = JSON.parse(new TextDecoder().decode(status.details[0]!.value));
  assertEquals(sent.blocks[0].code, "slow");
  assertEquals(decodeVerdicts(status)?.listed, blocks.listed);
});

Deno.test("verdicts: a slow write is not taken for a stage", () => {
  const blocks = Blocks.NONE.next([{ ...ROUTE, code: "slow", reason: "a", remedy: "b" }], 7);
  assertEquals(decodeVerdicts(encodeVerdicts(blocks))?.listed, blocks.listed);
});

Deno.test("verdicts: a stage does not hide another cause of the same object", () => {
  const refusal = { ...ROUTE, code: "rejected", reason: "a", remedy: "b" } as const;
  const blocks = Blocks.NONE.next([refusal, { ...ROUTE, ...stagedCause("adding") }], 7);
  assertEquals(blocks.listed, [{ ...refusal, since: 7 }]);
});

Deno.test("verdicts: an altered object is no block, so older releases count it as delivered", () => {
  const altered = [{ ...ROUTE, reason: "a", remedy: "b" }];
  const status = encodeVerdicts(Blocks.NONE.withAltered(altered));
  const sent = JSON.parse(new TextDecoder().decode(status.details[0]!.value));
  assertEquals(sent, { blocks: [], omitted: 0, altered });
  assertEquals(decodeVerdicts(status)?.altered, altered);
});
