// timing: none
/**
 * Tests that a request has the same outcome through an Envoy that Pinnace configures and through a
 * sidecar whose istiod reads the same manifests. README.md says how to run one case.
 */
import { assert, assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { ALLOWANCES } from "./envoy_meaning/allowances.ts";
import { IS_FULL_RUN, selectedCases } from "./envoy_meaning/cases.ts";
import type { Report } from "./envoy_meaning/compare.ts";
import { UNSHARE } from "./envoy_meaning/network.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Process } from "./lib/process.ts";

const COMPARE = fileURLToPath(new URL("envoy_meaning/compare.ts", import.meta.url));

/** The number of problems shown for a case. */
const SHOWN = Number(Deno.env.get("MEANING_SHOW") ?? 8);

interopTest(
  "envoy: requests have the same outcome as with istiod",
  [ENVOY, "istiod"],
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir({ prefix: "pinnace-meaning-" });
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const settings = Object.entries(Deno.env.toObject()).filter(([name]) =>
      name.startsWith("MEANING_")
    );
    const compare = stack.use(Process.start({
      name: "compare",
      command: UNSHARE[0]!,
      args: [...UNSHARE.slice(1), Deno.execPath(), "run", "-A", "--no-check", COMPARE, folder],
      env: { ...Object.fromEntries(settings), TMPDIR: folder },
    }));
    const reports: Report[] = [];
    const cases = selectedCases();
    assert(cases.length > 0, "no case is selected");
    for (const { name, namespace } of cases) {
      await t.step(`${name}, from ${namespace}`, async () => {
        const report = await compare.expectObject<Report>(name, (line) => line.name === name, {
          deadline: 300_000,
        });
        reports.push(report);
        const { problems, probes } = report;
        const shown = problems.toSorted().filter((_, i) =>
          i % Math.ceil(problems.length / SHOWN) === 0
        );
        assert(
          problems.length === 0,
          `${problems.length} of ${probes} probes:\n${shown.join("\n")}`,
        );
      });
    }
    await compare.end();
    const sum = (count: (report: Report) => number) =>
      reports.reduce((n, one) => n + count(one), 0);
    const [probes, reached] = [sum((one) => one.probes), sum((one) => one.reached)];
    const counts = Object.keys(ALLOWANCES).map((
      name,
    ) => [name, sum((one) => one.allowed[name] ?? 0)]);
    await t.step(
      `${reached} of ${probes} probes reach a backend; allowed: ${counts.join("; ")}`,
      () => {
        if (!IS_FULL_RUN) return;
        assert(reached > probes / 3, "too few probes reach a backend");
        assertEquals(
          counts.filter(([, count]) => count === 0),
          [],
          "allowances that no longer occur",
        );
      },
    );
  },
);

Deno.test("envoy: every allowed difference from istiod is documented", async () => {
  const page = await Deno.readTextFile(new URL("../../docs/reference/clients.md", import.meta.url));
  assertEquals(Object.keys(ALLOWANCES).filter((name) => !page.includes(`\n| ${name} `)), []);
});
