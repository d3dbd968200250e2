import { assertStringIncludes } from "@std/assert";
import { restoreOrInvite } from "../../../lib/sites/enrol/invite_again.ts";

Deno.test("lost records: the advice has the site's name, unless it is unsafe to paste", () => {
  assertStringIncludes(restoreOrInvite("spiffe://x/edge/fra"), "`pinnace invite fra --namespace ");
  assertStringIncludes(
    restoreOrInvite("spiffe://x/edge/$(a)"),
    "`pinnace invite SITE --namespace ",
  );
});
