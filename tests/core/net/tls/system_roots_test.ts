import { assertEquals } from "@std/assert";
import { readSystemCas } from "../../../../lib/core/net/tls/system_roots.ts";
import { folder } from "../../../app/cli/command.ts";
import { fullTest } from "../../../scale.ts";
import { Authority } from "./certificates.ts";

Deno.test("system CAs: macOS and Windows use the runtime's roots instead of a bundle", async () => {
  for (const os of ["darwin", "windows"]) {
    assertEquals(await readSystemCas(() => undefined, os), undefined);
  }
});

/** Prints whether the runtime trusts the server of the certificate and key in its arguments. */
const HANDSHAKE = `
  import tls from "node:tls";
  import { trustCaStore } from "${
    import.meta.resolve("../../../../lib/core/net/tls/system_roots.ts")
  }";
  const { os, cert, key, store } = JSON.parse(Deno.args[0]);
  trustCaStore(os);
  Deno.env.set("SSL_CERT_FILE", store); // on Linux, the runtime reads this as the system's store
  const server = tls.createServer({ cert, key }).listen(0, "127.0.0.1", () => {
    const options = { host: "127.0.0.1", servername: "sink.example", rejectUnauthorized: false };
    const client = tls.connect({ ...options, port: server.address().port }, () => {
      console.log(client.authorized);
      Deno.exit(0);
    });
  });
`;

fullTest("system CAs: the runtime trusts the system's store on macOS and Windows", async () => {
  const authority = await Authority.create("Test Authority");
  const { cert, key } = await authority.issue({ names: "DNS:sink.example" });
  await using dir = await folder({ "ca.pem": authority.cert });
  const store = `${dir.path}/ca.pem`;
  for (const [os, trusted] of [["windows", true], ["linux", false]] as const) {
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", HANDSHAKE, JSON.stringify({ os, cert, key, store })],
      env: { NO_COLOR: "1", SSL_CERT_FILE: "" },
      stderr: "inherit",
    }).output();
    assertEquals(new TextDecoder().decode(stdout), `${trusted}\n`, os);
  }
});
