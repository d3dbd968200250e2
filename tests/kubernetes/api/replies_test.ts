import { assertEquals, assertRejects } from "@std/assert";
import { ReplyError } from "../../../lib/kubernetes/api/errors.ts";
import { Replies } from "../../../lib/kubernetes/api/replies.ts";

const body = (...pieces: string[]) => ReadableStream.from(pieces);

Deno.test("api replies: joins the pieces of each line", async () => {
  const lines = new Replies("server").lines(body("a", "b\n\nc", "\n", "cut"));
  assertEquals(await Array.fromAsync(lines), ["ab", "c"]);
});

Deno.test("api replies: limits each reply, and all that are in progress", async () => {
  const replies = new Replies("server");
  const longest = " ".repeat(32 << 20);
  await assertRejects(() => replies.read(body(longest, " ")), ReplyError, "response exceeds");
  const watches = Array.from({ length: 4 }, () => replies.lines(body(longest, "\n")));
  for (const watch of watches) await watch.next();
  await assertRejects(() => replies.read(body(longest)), ReplyError, "in progress exceed");
  assertEquals(await replies.read(body("short")), "short");
  await watches[0]!.return();
  assertEquals((await replies.read(body(longest))).length, longest.length);
});
