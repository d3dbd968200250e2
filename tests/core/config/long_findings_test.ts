import { assert, assertMatch } from "@std/assert";
import { boundFindings } from "../../../lib/core/config/findings.ts";

Deno.test("findings: elides the middle of a very long message", () => {
  const message = `no endpoint has locality ${"x".repeat(5000)}, so it is never chosen`;
  const [finding] = boundFindings([{ severity: "warning", rule: "config/never", message }]);
  assertMatch(finding!.message, /^no endpoint has locality x+…x+, so it is never chosen$/);
  assert(finding!.message.length < 2000);
});
