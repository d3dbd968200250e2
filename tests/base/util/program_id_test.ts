import { assertEquals, assertThrows } from "@std/assert";
import { relative } from "node:path";
import { ROOT } from "../../source_files.ts";
import { filesId, programId, programPaths } from "../../../lib/base/util/program_id.ts";
import { folder } from "../../app/cli/command.ts";
import { until } from "../../interop/lib/wait.ts";

Deno.test("program ID: changes with any file, even if its size and date are kept", async () => {
  await using program = await folder({});
  const path = `${program.path}/lib/deep/a.ts`;
  Deno.mkdirSync(`${program.path}/lib/deep`, { recursive: true });
  Deno.writeTextFileSync(path, "one");
  const id = () => filesId([program.path], Infinity);
  Deno.utimeSync(path, 1, 1);
  const [first, { ctime }] = [id(), Deno.statSync(path)];
  assertEquals(id(), first);

  await until("the file system's clock has advanced", () => {
    Deno.writeTextFileSync(path, "two");
    Deno.utimeSync(path, 1, 1);
    return Deno.statSync(path).ctime > ctime;
  });
  const edited = id();
  Deno.writeTextFileSync(`${program.path}/lib/b.ts`, "");
  assertEquals(new Set([first, edited, id()]).size, 3);
  assertThrows(() => filesId([path], Number(ctime)), Error, "has changed since the start");
});

Deno.test("program ID: is known for a run from source", () => {
  assertEquals(programId().length, 64);
  const names = programPaths().map((path) => relative(ROOT, path));
  assertEquals(names, ["deno.json", "deno.lock", "lib", "proto", "vendor"]);
});
