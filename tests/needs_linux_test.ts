import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { globSync } from "node:fs";
import { fullTest } from "./scale.ts";
import { ROOT } from "./source_files.ts";

const AS_MACOS = 'Object.defineProperty(Deno, "build", { value: { ...Deno.build, os: "darwin" } })';

fullTest("test task: on macOS, it says that it needs Linux, and runs no test", async () => {
  const preload = `--preload=data:text/javascript,${encodeURIComponent(AS_MACOS)}`;
  const shards = globSync("tests/shards/shard_*.ts", { cwd: ROOT });
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["test", "--no-check", "--parallel", preload, ...shards],
    cwd: ROOT,
    env: { NO_COLOR: "1" },
  }).output();
  const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
  assertEquals(code, 1);
  assertMatch(output, /error: the test suite needs Linux, and this is darwin/);
  assertNotMatch(output, /\.\.\. (?:ok|FAILED)/);
});
