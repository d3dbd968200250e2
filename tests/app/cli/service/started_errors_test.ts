/** `tests/interop/service/upgrades.ts` tests the command itself, and the journal, under systemd. */
import { assertEquals, assertMatch } from "@std/assert";
import { errorsOfInstance } from "../../../../lib/app/cli/service/started_errors.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";

Deno.test("started errors: a valid file that the start refuses is reported with its remedy", async () => {
  await using edge = await Running.start(quickLaunch(), "services: [{ name: a, ports: [80] }]\n");
  const options = { admin: edge.admin, store: edge.store };
  assertEquals(await errorsOfInstance(options), { lines: [], hasFileError: false });

  await edge.end("SIGTERM");
  await edge.write("instance: fra\n");
  await edge.run();
  const { lines, hasFileError } = await errorsOfInstance(options);
  assertEquals([lines.length, hasFileError], [1, true]);
  assertMatch(
    lines[0],
    /^error: pinnace.yaml.*`services` is missing.*; .*\[config\/services-gone\]$/,
  );
});
