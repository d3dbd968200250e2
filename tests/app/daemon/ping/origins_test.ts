import { assertMatch } from "@std/assert";
import { siteOrigin } from "../../../../lib/app/daemon/ping/origins.ts";

Deno.test("ping: a site whose machine waits to be served is not told to start its edge", () => {
  const textOf = (more) => {
    const site = { name: "lis", source: "lis", state: "disconnected", isConnected: false, ...more };
    const { status, detail, remedy } = siteOrigin("lis", [site]).step;
    return `${status}: ${detail}; ${remedy}`;
  };
  assertMatch(textOf({}), /^failed: .* is disconnected; start its edge/);
  assertMatch(
    textOf({ standby: { machine: "second" } }),
    /^failed: .* second machine only stands by; run `pinnace fleet lis`/,
  );
});
