/** Tests ports whose TLS files are unusable at startup. */
import { assertEquals, assertMatch } from "@std/assert";
import { freePorts } from "../../interop/lib/ports.ts";
import { Authority, TempFolder } from "../../core/net/tls/certificates.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

const SERVICE = "services:\n  - name: orders\n    ports: [443/GRPC]\n    endpoints: [192.0.2.1]\n";

function configure({ config, admin }: Running, listen: string): Promise<void> {
  const head = `admin: "${admin}"\nlog: { format: json }\nlisten: [${listen}]`;
  return Deno.writeTextFile(config, `${head}\n${SERVICE}`);
}

fullTest(
  "waiting ports: a port opens once its TLS files exist, without blocking others",
  async () => {
    const authority = await Authority.create("test");
    await using tls = await TempFolder.create();
    const [plain, secure] = freePorts(2).map((port) => `127.0.0.1:${port}`);
    await using running = await Running.prepare(quickLaunch());
    await configure(running, `"${plain}", { address: "${secure}", tls: "${tls.path}" }`);
    for (const _ of ["new", "from the store"]) {
      running.launch();
      await running.logged(/"serving MCP and ADS"/);
      const { status, text } = await running.get("/readyz");
      assertEquals(status, 503);
      assertMatch(
        text,
        new RegExp(`^cannot listen on ${secure} with TLS: .*tls.crt does not exist`),
      );
      const { listen } = await running.status();
      assertEquals(
        listen.map(({ address, alive }: { address: string; alive: boolean }) => [address, alive]),
        [[plain, true], [secure, false]],
      );
      (await Deno.connect({ hostname: "127.0.0.1", port: Number(plain!.split(":")[1]) })).close();
      await running.logged(new RegExp(`"level":"error".*cannot open port.*${secure}`));
      if (_ === "new") assertEquals((await running.end("SIGTERM")).code, 0);
    }
    await tls.writeTls(await authority.issue({ names: "DNS:localhost" }));
    await running.logged(/port opened/);
    assertEquals((await running.get("/readyz")).status, 200);
    assertEquals((await running.end("SIGTERM")).code, 0);
  },
);

fullTest("waiting ports: startup fails if there is no other port and no sink", async () => {
  await using running = await Running.prepare(quickLaunch());
  await configure(running, `{ address: "127.0.0.1:0", tls: "${running.folder}/none" }`);
  running.launch();
  assertEquals((await running.process.end()).code, 1);
  assertMatch(
    String(running.process.objects.at(-1)?.msg),
    /^cannot listen on 127\.0\.0\.1:0 with TLS: .*none does not exist; .*; check `listen` in the configuration$/,
  );
});
