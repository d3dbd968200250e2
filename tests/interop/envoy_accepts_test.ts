// timing: none
/**
 * Whatever a receiver admits from an invited site, Envoy accepts istiod's whole configuration as a
 * sidecar and as a gateway of another namespace. The full form tries every value of every field.
 */
import { assert, assertMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import { printLeftOut } from "../runner/report.ts";
import { FULL, scaled } from "../scale.ts";
import type { Report } from "./envoy_accepts/main.ts";
import { UNSHARE } from "./envoy_meaning/network.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Process } from "./lib/process.ts";

const MAIN = fileURLToPath(new URL("envoy_accepts/main.ts", import.meta.url));

interopTest("envoy: accepts all that an invited site may send", [ENVOY, "istiod"], async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "pinnace-accepts-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const main = stack.use(Process.start({
    name: "cases",
    command: UNSHARE[0]!,
    args: [...UNSHARE.slice(1), Deno.execPath(), "run", "-A", "--no-check", MAIN, folder],
    env: { TMPDIR: folder },
  }));
  const { sent, admitted, faults, control } = await main.expectObject<Report>(
    "the report",
    (line) => "faults" in line,
    { deadline: scaled(3_600_000, 600_000) },
  );
  await main.end();
  if (!FULL) printLeftOut("most of the single values");
  await t.step(`the ${admitted} admitted of ${sent} cases`, () => {
    assert(faults.length === 0, faults.join("\n"));
    assert(admitted > sent / 2, "too few cases are admitted");
  });
  await t.step("a rejection is noticed", () => {
    assertMatch(control.join("\n"), /sidecar: .*NO_SUCH/);
  });
});
