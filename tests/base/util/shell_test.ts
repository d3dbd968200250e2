import { assertEquals, assertMatch } from "@std/assert";
import {
  commandsWith,
  forgetArguments,
  plainCommand,
  shellWord,
} from "../../../lib/base/util/shell.ts";
import { argumentsOf } from "../../app/cli/admin/pasting.ts";

const WORDS = [
  ...["", "a b", "it's", "'", "''", '"', "\\", "a\\'b", "$HOME", "$(echo x)", "`echo x`", "a;b"],
  ...["*", "~", "#", "!", "{a,b}", "[::1]:1", "a\nb", "=x", "-x", "é😀", "a@b", "<a>", "%41"],
];

Deno.test("shell: every word survives sh", async () => {
  assertEquals(await argumentsOf(plainCommand(...WORDS)), WORDS);
});

Deno.test("shell: ordinary words stay unquoted, and flags come last", () => {
  assertEquals(shellWord("/var/lib/pinnace-1.store"), "/var/lib/pinnace-1.store");
  assertEquals(commandsWith("--admin a:1")("sources", "list"), "pinnace sources list --admin a:1");
  assertEquals(commandsWith(undefined)("sources", "list"), "pinnace sources list");
});

Deno.test("shell: a source name needs no quotes and is never a flag", () => {
  assertEquals(forgetArguments("spiffe://a/b"), ["sources", "forget", "spiffe://a/b"]);
  for (const name of WORDS.slice(1)) {
    const [, , flag, encoded] = forgetArguments(name);
    assertEquals([flag, decodeURIComponent(encoded!)], ["--encoded", name]);
    assertMatch(encoded!, /^[\w%][\w%.-]*$/);
  }
});
