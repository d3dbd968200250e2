/** What `grant` says about mistyped grants, and about those that `--replace` drops. */
import { assertEquals, assertMatch } from "@std/assert";
import { grantWarnings } from "../../lib/cli/sites/grant_warnings.ts";
import { grantsOf } from "../../lib/cli/sites/grants.ts";
import { describeWithdrawals } from "../../lib/cli/sites/withdrawal.ts";

Deno.test("grant: a field path that matches nothing gets a warning", async () => {
  const path = "trafficPolicy.tls.credentialName";
  const field = [`DestinationRule.${path}`, "*.tls.*", "ServiceEntry.unknown"];
  assertEquals(await grantWarnings({ field, caller: ["bank"] }, {}), "");
  for (const wrong of [`DestinationRule.spec.${path}`, "Destinationrule.*"]) {
    assertMatch(await grantWarnings({ field: [wrong] }, {}), /matches no field/);
  }
});

Deno.test("grant: it names the callers and the limit that --replace drops", () => {
  const kept = { namespace: ["shop"], caller: ["web"] };
  const before = grantsOf({
    ...kept,
    caller: ["shop", "web", "bank"],
    endpointRange: ["fd00::/8"],
  });
  assertEquals(describeWithdrawals("fra", before, before), []);
  const text = describeWithdrawals("fra", before, grantsOf(kept)).join(" ");
  assertMatch(text, /^Withdrew --caller bank\. .* no longer limited to fd00::\/8\.$/);
});
