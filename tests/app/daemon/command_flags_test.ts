import { assertEquals } from "@std/assert";
import { listenerFlags } from "../../../lib/app/daemon/command_flags.ts";
import { Authority, TempFolder } from "../../core/net/tls/certificates.ts";

Deno.test("command flags: --ca names only a file that can verify the listener", async () => {
  await using folder = await TempFolder.create();
  const ca = await Authority.create("ca");
  const other = await Authority.create("ca");
  const issued = await ca.issue({ names: "IP:127.0.0.1" });
  const cert = await folder.write("tls.crt", issued.cert);
  const tls = { kind: "files", cert, key: await folder.write("tls.key", issued.key) } as const;
  const flags = async () => (await listenerFlags("127.0.0.1:1", tls, folder.path)).slice(2);
  assertEquals(await flags(), []);
  await folder.write("ca.crt", other.cert);
  assertEquals(await flags(), []);
  const beside = await folder.write("ca.crt", ca.cert);
  assertEquals(await flags(), ["--ca", beside]);
  await folder.write("tls.crt", issued.cert + ca.cert);
  assertEquals(await flags(), ["--ca", cert]);
});
