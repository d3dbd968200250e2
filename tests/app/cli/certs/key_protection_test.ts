import { assertEquals, assertMatch } from "@std/assert";
import { keyProtectionNotes } from "../../../../lib/app/cli/certs/key_protection.ts";

Deno.test("keys: a note says that they are unprotected, only after writing one on Windows", () => {
  const certificate = { path: "tls.crt", text: "" };
  const key = { path: "tls.key", text: "", secret: true };
  assertMatch(keyProtectionNotes([certificate, key], "windows").join(), /keys get no protection/);
  assertEquals(keyProtectionNotes([certificate], "windows"), []);
  assertEquals(keyProtectionNotes([certificate, key], "linux"), []);
});
