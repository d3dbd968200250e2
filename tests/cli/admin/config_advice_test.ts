/** Tests the advice for a configuration that is missing, or passed without `--config`. */
import { fileURLToPath } from "node:url";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { TempFolder } from "../../net/tls/certificates.ts";
import { fullTest } from "../../scale.ts";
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

// A child process, because the working directory is shared with other tests.
fullTest("a missing configuration: suggests the one in the directory, or else init", async () => {
  await using folder = await TempFolder.create();
  const path = (name: string) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
  const advice = async (...words: string[]) => {
    const args = ["run", "-qA", "--no-check", "-c", path("deno.json"), path("main.ts"), ...words];
    const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd: folder.path })
      .output();
    assertEquals(code, 2);
    return /run: (.*)/.exec(new TextDecoder().decode(stderr))?.[1];
  };
  assertEquals(await advice("check"), "pinnace init");
  await folder.write("pinnace.yaml", "services: []\n");
  assertEquals(await advice("check", "--strict"), "pinnace check --strict --config pinnace.yaml");
  assertEquals(await advice("validate"), "pinnace validate --config pinnace.yaml");
});
