import { assertEquals, assertMatch } from "@std/assert";
import { once } from "node:events";
import tls from "node:tls";
import { tlsError, wrongNameRemedy } from "../../../../lib/core/net/tls/tls_errors.ts";
import { authority, Bench, server } from "./tls_bench.ts";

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

Deno.test("TLS errors: a server with too many certificates is not taken for a plaintext one", async () => {
  await using bench = await Bench.open({ ...server, ca: authority.cert.repeat(200) });
  const socket = tls.connect({ host: "127.0.0.1", port: bench.port, ca: authority.cert });
  const [error] = await once(socket, "error");
  socket.destroy();
  assertMatch(tlsError(error, { serverName: "localhost" }).message, /exceed the 64 KiB/);
});
