import { assert, assertEquals } from "@std/assert";
import { SourceTokens } from "../../../../lib/core/net/auth/source_tokens.ts";
import { until } from "../../../interop/lib/wait.ts";
import { TempFolder } from "../../config/testdata/temp_folder.ts";

Deno.test("source tokens: an unusable token file locks out only its own source", async () => {
  using folder = new TempFolder();
  const paths = new Map([
    ["edge-a", folder.write("a", "alpha\n")],
    ["edge-b", folder.at("missing")],
    ["edge-c", folder.write("c", "alpha")],
  ]);
  const problems: string[] = [];
  const onProblem = (source: string, message?: string) => {
    problems.push(`${source}: ${message?.replaceAll(`${folder.path}/`, "")}`);
  };
  await using tokens = await SourceTokens.open(paths, onProblem, { poll: 50 });
  assertEquals(owners(tokens, "alpha", "beta"), ["edge-a", undefined]);
  assertEquals(problems.sort(), [
    "edge-b: the token file missing does not exist",
    "edge-c: sources edge-a and edge-c have the same token; it authenticates as edge-a",
  ]);
  folder.write("missing", "beta");
  await until("the new token is loaded", () => tokens.current.ownerOf("beta") === "edge-b");
  assertEquals(tokens.current.ownerOf("alpha"), "edge-a");
});

Deno.test("source tokens: a removed or empty file revokes its token, an invalid one does not", async () => {
  using folder = new TempFolder();
  const paths = new Map([
    ["edge-a", folder.write("a", "alpha")],
    ["edge-b", folder.write("b", "beta")],
    ["edge-c", folder.write("c", "gamma")],
  ]);
  const problems: string[] = [];
  let changes = 0;
  const onProblem = (source: string, message?: string) => {
    problems.push(`${source}: ${message?.replaceAll(`${folder.path}/`, "")}`);
  };
  await using tokens = await SourceTokens.open(paths, onProblem, { poll: 50 });
  tokens.onChange(() => changes++);
  Deno.removeSync(folder.at("a"));
  folder.write("b", "\n");
  folder.write("c", "three\nwhole\nlines");
  await until("two tokens are revoked", () => {
    return tokens.current.ownerOf("alpha") === undefined &&
      tokens.current.ownerOf("beta") === undefined;
  });
  assertEquals(tokens.current.ownerOf("gamma"), "edge-c", "the last good token stays in use");
  assert(tokens.current.has("edge-a"), "the source name stays reserved");
  assert(changes === 1 || changes === 2, `${changes}`);
  for (
    const expected of [
      "edge-a: the token file a does not exist",
      "edge-a: the token file a does not exist: no caller can authenticate as this source",
      "edge-b: the token file b is empty",
      "edge-b: the token file b is empty: no caller can authenticate as this source",
      "edge-c: the token file c has more than two lines; it must contain one token, or the old and the new one",
    ]
  ) assert(problems.includes(expected), `${expected} is not among ${problems.join("; ")}`);
  folder.write("a", "alpha-2");
  await until("the restored token is loaded", () => tokens.current.ownerOf("alpha-2") === "edge-a");
  assertEquals(problems.at(-1), "edge-a: undefined");
});

function owners(tokens: SourceTokens, ...all: readonly string[]): (string | undefined)[] {
  return all.map((token) => tokens.current.ownerOf(token));
}
