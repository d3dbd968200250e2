import { assertEquals, assertStringIncludes } from "@std/assert";
import { V8_FLAGS } from "../../packaging/runtime_flags.js";
import { flagUpdates } from "../../scripts/flags.ts";

Deno.test("flags: every copy of V8's flags is current", () => {
  assertEquals([...flagUpdates(V8_FLAGS).keys()], [], "run `deno task flags`");
});

Deno.test("flags: new ones reach the manual and the tasks that run Pinnace, and no other", () => {
  const flags = "--v8-flags=--example";
  const updates = flagUpdates(flags);
  const tasks: Record<string, string> = JSON.parse(updates.get("deno.json")!).tasks;
  const tasksWith = (word: string) =>
    Object.keys(tasks).filter((name) => tasks[name]!.split(" ").includes(word));
  assertEquals(tasksWith(flags), ["start", "pinnace"]);
  assertStringIncludes(updates.get("docs/reference/installation.md")!, `  ${flags} \\\n`);
});
