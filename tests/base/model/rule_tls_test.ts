import { assertEquals } from "@std/assert";
import { makesCallersEncrypt, type TlsRule } from "../../../lib/base/model/rule_tls.ts";
import { TLS_MODES } from "../../../lib/base/model/service.ts";

Deno.test("a rule makes callers encrypt if any of its policies has a TLS mode but DISABLE", () => {
  for (const mode of [...TLS_MODES, undefined]) {
    const whole = { tls: mode ? { mode } : {} };
    const ofPort = { portLevelSettings: [{ port: { number: 80 }, ...whole }] };
    const rules = [whole, ofPort].flatMap((trafficPolicy): TlsRule[] => [
      { trafficPolicy },
      { subsets: [{ name: "blue" }, { name: "green", trafficPolicy }] },
    ]);
    const expected = mode !== undefined && mode !== "DISABLE";
    for (const rule of rules) assertEquals(makesCallersEncrypt(rule), expected, Deno.inspect(rule));
  }
  assertEquals(makesCallersEncrypt({ host: "api.example.com" }), false);
});
