/** Checks the release workflow and the shell scripts with their linters. */
import { assertEquals } from "@std/assert";
import { ROOT } from "../source_files.ts";
import { binary, interopTest } from "./lib/binaries.ts";

async function assertClean(linter: string, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await new Deno.Command(binary(linter), { args, cwd: ROOT })
    .output();
  const text = new TextDecoder();
  assertEquals([code, text.decode(stdout) + text.decode(stderr)], [0, ""]);
}

interopTest(
  "release: the workflow and the scripts pass actionlint and ShellCheck",
  ["actionlint", "shellcheck"],
  async () => {
    const workflow = ".github/workflows/release.yml";
    await assertClean("actionlint", "-shellcheck", binary("shellcheck"), workflow);
    const node = ["isolate", "boot", "cgroups"].map((name) => `tests/interop/requests/${name}.sh`);
    await assertClean("shellcheck", "scripts/image.sh", ...node);
  },
);
