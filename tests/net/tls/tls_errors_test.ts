import { assertEquals } from "@std/assert";
import { wrongNameRemedy } from "../../../lib/net/tls/tls_errors.ts";

Deno.test("TLS errors: the command for a wrong name keeps the present names", () => {
  const cases = {
    "a.example, *.b.example, ::1": "a.example '*.b.example' ::1",
    "a.example, and 3 more": "PRESENT_NAMES",
    "--ca-key": "PRESENT_NAMES",
  };
  for (const [listed, names] of Object.entries(cases)) {
    const remedy = wrongNameRemedy(listed.split(", "), "c.example");
    const command = `pinnace certs issue SERVER_TLS_DIR ${names} c.example --server --force`;
    assertEquals(remedy.slice(remedy.indexOf("pinnace ")), command);
  }
});
