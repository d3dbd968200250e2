import { assertEquals, assertThrows } from "@std/assert";
import { execFileSync } from "node:child_process";
import { folder } from "../app/cli/command.ts";
import { fullTest } from "../scale.ts";
import { chooseVariant, spreadOverRoutes, variantKey } from "../variant.ts";

Deno.test("variants: successive keys take each variant in turn", () => {
  const chosen = ["0", "1", "2", "3"].map((key) => chooseVariant("a test", [..."abcd"], key));
  assertEquals(chosen.sort(), [..."abcd"]);
});

Deno.test("variants: each scenario runs on one of its routes, and successive keys cover all", () => {
  const all = new Map([["x", ["a", "b"]], ["y", ["a", "c"]], ["z", ["a", "b"]]]);
  const covered = new Set();
  for (const key of ["0", "1", "2"]) {
    const spread = spreadOverRoutes("a test", all, key);
    assertEquals([...spread.values()].flat().sort(), ["a", "b", "c"]);
    for (const [route, titles] of spread) for (const title of titles) covered.add(route + title);
  }
  assertEquals([...covered].sort(), ["xa", "xb", "ya", "yc", "za", "zb"]);
});

Deno.test("variants: a given hash may be abbreviated, and other text is an error", () => {
  assertEquals(variantKey("c1553369d7b899a6ac9a51a8c904dbdd1283774d"), variantKey("c155336"));
  assertThrows(() => variantKey("grpc-go"), Error, 'VARIANT is "grpc-go"');
});

fullTest("variants: the key is the commit's hash, or 0 without a commit", async () => {
  await using root = await folder({});
  const git = (...args: string[]): string =>
    execFileSync("git", args, { cwd: root.path, encoding: "utf8", stdio: "pipe" });
  assertEquals(variantKey("", root.path), "0");
  git("init");
  assertEquals(variantKey("", root.path), "0");
  const settings = ["user.name=test", "user.email=test@example.com", "commit.gpgSign=false"];
  git(...settings.flatMap((one) => ["-c", one]), "commit", "--allow-empty", "--message=test");
  assertEquals(variantKey("", root.path), git("rev-parse", "HEAD").slice(0, 7));
});
