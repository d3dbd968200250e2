import { assertEquals, assertMatch } from "@std/assert";
import { stagePauseOf } from "../../../../lib/base/model/settings.ts";
import { normalise, wrong } from "../testdata/settings_input.ts";

Deno.test("rollout settings: fills in defaults and accepts verify as an item or a list", () => {
  const { push, verify } = normalise(
    "{ push: { waves: { advance: manual }, rollback: off }, verify: { istiod: 'http://a:1' } }",
  );
  assertEquals([push.waves, push.rollback], [{ advance: "manual", hold: 30_000 }, undefined]);
  assertEquals(verify, [{ url: "http://a:1", node: "*", every: 60_000, within: 5000 }]);
  assertEquals(normalise("verify: [{ istiod: 'http://a:1' }]").verify, verify);
});

Deno.test("rollout settings: rejects invalid URLs and URL secrets without echoing them", () => {
  assertMatch(
    wrong("verify: [{ istiod: 'a:1' }]").join(),
    /verify.0.istiod: `istiod` is not a valid HTTP URL/,
  );
  for (const rest of ["me:hush@a/", "a/?token=hush", "a/T0/hush0123456789abcdefgh", "a/$hush"]) {
    const found = wrong(`alerts: { webhook: "https://${rest}" }`);
    assertEquals([found.length, found[0]!.includes("hush")], [1, false], rest);
  }
  assertEquals(wrong("alerts: { webhook: 'https://a/hooks/pinnace?site=fra' }"), []);
});

Deno.test("rollout settings: the pause between stages has a default, and 0 is kept", () => {
  assertEquals(stagePauseOf(normalise("push: {}").push), 2000);
  assertEquals(stagePauseOf(normalise("push: { stagePause: 0 }").push), 0);
  assertEquals(stagePauseOf(normalise("push: { stagePause: 5s }").push), 5000);
});
