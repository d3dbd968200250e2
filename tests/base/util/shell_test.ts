import { assertEquals, assertMatch } from "@std/assert";
import {
  commandsWith,
  forgetArguments,
  plainCommand,
  shellWord,
  shellWords,
  withVariable,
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

// tests/platforms/powershell.ts pastes such words into a real PowerShell.
Deno.test("shell: PowerShell gets paths as they are, and other words in its own quotes", () => {
  const plain = ["--config", "-o", "fra\\pinnace.yaml", "C:\\pinnace", "\\\\host\\a", "a@b:1"];
  assertEquals(shellWords(plain, "powershell"), plain.join(" "));
  for (const word of ["", "C:\\Program Files\\a", "a,b", "@a", "-a.b", "--", "$a", "a;b", "~"]) {
    assertEquals(shellWord(word, "powershell"), `'${word}'`);
  }
  assertEquals(shellWord("it's Ann’s", "powershell"), "'it''s Ann’’s'");
});

Deno.test("shell: a variable is set for only one command", async () => {
  const command = withVariable("A", "a b:it's", `sh -c 'printf "%s\\0" "$A"'`, "posix");
  assertEquals(await argumentsOf(`${command}; pinnace "$A"`), ["a b:it's", ""]);
  assertEquals(
    withVariable("A", "a", "kubectl get pods", "powershell"),
    "$saved = $env:A; $env:A = 'a'; kubectl get pods; $env:A = $saved",
  );
});
