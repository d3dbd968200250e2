/** Tests the advice for a configuration that is passed without `--config`. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { pinnace } from "../command.ts";

Deno.test("admin commands: a stray file is suggested as --config", async () => {
  const cases = [
    ["status a.yaml --wait --timeout 5s", "status --wait --timeout 5s"],
    ["sources list a.yaml", "sources list"],
    ["sources forget a.yaml edge", "sources forget edge"],
    ["snapshots pin 55 a.yaml", "snapshots pin 55"],
    ["snapshots promote a.yaml", "snapshots promote"],
  ] as const;
  for (const [typed, rest] of cases) {
    const { code, stderr } = await pinnace(...typed.split(" "));
    assertEquals(code, 2);
    assertStringIncludes(stderr, `run: pinnace ${rest} --config a.yaml\n`);
  }
  for (const args of [["nothing"], ["a.yaml", "-c", "b.yaml"]]) {
    const { code, stderr } = await pinnace("status", ...args);
    assertEquals([code, stderr.includes("run:")], [2, false]);
  }
});
