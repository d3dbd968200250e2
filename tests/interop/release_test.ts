// timing: none
/** Checks the workflows and the shell scripts with their linters. */
import { assertEquals } from "@std/assert";
import { ROOT } from "../source_files.ts";
import { binary, interopTest } from "./lib/binaries.ts";

const WORKFLOWS = ".github/workflows";

async function assertClean(linter: string, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await new Deno.Command(binary(linter), { args, cwd: ROOT })
    .output();
  const text = new TextDecoder();
  assertEquals([code, text.decode(stdout) + text.decode(stderr)], [0, ""]);
}

interopTest(
  "release: the workflows and the scripts pass actionlint and ShellCheck",
  ["actionlint", "shellcheck"],
  async () => {
    const files = Deno.readDirSync(`${ROOT}/${WORKFLOWS}`);
    const workflows = Array.from(files, ({ name }) => `${WORKFLOWS}/${name}`);
    workflows.push("docs/examples/git/github.yml");
    await assertClean("actionlint", "-shellcheck", binary("shellcheck"), ...workflows);
    const node = ["isolate", "boot", "cgroups"].map((name) => `tests/interop/requests/${name}.sh`);
    await assertClean(
      "shellcheck",
      ".ci/run",
      "scripts/image.sh",
      "scripts/check_python.sh",
      ...node,
    );
  },
);
