import { assertEquals } from "@std/assert";
import { ROOT_NAMESPACE } from "../../../../lib/base/model/audience.ts";
import {
  ANY_OTHER_NAMESPACE,
  appliedAmong,
  appliedToAnyCaller,
  distinctCallers,
  type ScopedRule,
} from "../../../../lib/core/convert/analysis/applied_rules.ts";

const HOST = "api.pay.test";
const WILDCARD = "*.pay.test";

function rule(namespace: string, host: string, more: Partial<ScopedRule> = {}): ScopedRule {
  return { namespace, host, exportTo: [], isSelective: false, ...more };
}

function appliedFor(caller: string, ...rules: ScopedRule[]): ScopedRule[] {
  return appliedAmong({ host: HOST, service: "shop", caller }, rules);
}

Deno.test("applied rules: the nearest namespace decides, and then the most specific host", () => {
  const inOrder = [
    rule("web", WILDCARD),
    rule("shop", HOST),
    rule("shop", WILDCARD),
    rule("shop", "*"),
    rule(ROOT_NAMESPACE, HOST),
  ];
  for (const [index, first] of inOrder.entries()) {
    assertEquals(appliedFor("web", ...inOrder.slice(index).reverse()), [first]);
  }
});

Deno.test("applied rules: a third namespace's rule is not applied, even if it is exported", () => {
  assertEquals(appliedFor("web", rule("bank", HOST, { exportTo: ["web"] })), []);
});

Deno.test("applied rules: a private rule is only for the callers in its namespace", () => {
  const wide = rule("shop", WILDCARD);
  for (const scope of [{ exportTo: ["."] }, { isSelective: true }]) {
    const narrow = rule("shop", HOST, scope);
    assertEquals(appliedFor("shop", narrow, wide), [narrow]);
    assertEquals(appliedFor("web", narrow, wide), [wide]);
  }
});

Deno.test("applied rules: a rule for some callers hides its namespace's wildcard from the others", () => {
  const narrow = rule("shop", HOST, { exportTo: ["bank"] });
  const wide = rule("shop", WILDCARD);
  const fallback = rule(ROOT_NAMESPACE, "*");
  assertEquals(appliedFor("bank", narrow, wide), [narrow]);
  assertEquals(appliedFor("web", narrow, wide), []);
  assertEquals(appliedFor("web", narrow, wide, fallback), [fallback]);
  assertEquals(appliedFor("shop", narrow, wide), [wide]);
});

Deno.test("applied rules: the root namespace's callers miss its rule that lists `.` beside others", () => {
  const dotted = rule(ROOT_NAMESPACE, HOST, { exportTo: [".", "web"] });
  const named = rule(ROOT_NAMESPACE, HOST, { exportTo: [ROOT_NAMESPACE, "web"] });
  assertEquals(appliedFor(ROOT_NAMESPACE, dotted), []);
  assertEquals(appliedFor(ROOT_NAMESPACE, named), [named]);
});

Deno.test("applied rules: the root namespace's public rule is a default for its own callers too", () => {
  const ofService = rule("shop", WILDCARD);
  const ofGateway = rule(ROOT_NAMESPACE, HOST, { exportTo: ["."] });
  assertEquals(appliedFor(ROOT_NAMESPACE, rule(ROOT_NAMESPACE, HOST), ofService), [ofService]);
  assertEquals(appliedFor(ROOT_NAMESPACE, ofGateway, ofService), [ofGateway]);
});

Deno.test("applied rules: only the callers that can see the service count", () => {
  const rules = [rule("shop", HOST, { exportTo: ["web"] }), rule("bank", HOST)];
  const everywhere = { namespace: "shop", exportTo: [] };
  assertEquals(distinctCallers(everywhere, rules), ["shop", "web", "bank", ANY_OTHER_NAMESPACE]);
  assertEquals(appliedToAnyCaller(HOST, everywhere, rules), rules);
  assertEquals(appliedToAnyCaller(HOST, { namespace: "shop", exportTo: ["."] }, rules), []);
});
