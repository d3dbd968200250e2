/** Tests the probe's TLS, token and proxy options through the command line. */
import { assertEquals, assertMatch } from "@std/assert";
import { TlsServer } from "../../../../lib/core/net/tls/tls_server.ts";
import { Authority, TempFolder } from "../../../core/net/tls/certificates.ts";
import { TestProxy } from "../../../core/net/dial/proxies.ts";
import { pinnace } from "../command.ts";
import { badServer, ProbedServer } from "./probed_server.ts";
import { fullTest } from "../../../scale.ts";

const KIND = ["--collection", "ServiceEntry", "--format", "names"];

fullTest("probe: connects over TLS and mutual TLS, and explains failures", async (t) => {
  const authority = await Authority.create("Test Authority");
  const server = await authority.issue({ names: "IP:127.0.0.1" });
  const client = await authority.issue({ names: "URI:spiffe://example.org/probe" });
  await using clientFiles = await (await TempFolder.create()).writeTls({
    ...client,
    ca: authority.cert,
  });
  const ca = ["--ca", `${clientFiles.path}/ca.crt`];
  const identity = [
    "--cert",
    `${clientFiles.path}/tls.crt`,
    "--key",
    `${clientFiles.path}/tls.key`,
  ];

  for (const mutual of [false, true]) {
    const material = { ...server, ...(mutual ? { ca: authority.cert } : {}) };
    await using files = await (await TempFolder.create()).writeTls(material);
    await using security = await TlsServer.open({
      files: { kind: "folder", folder: files.path },
    });
    await using serving = await ProbedServer.start({ secure: security.secure });
    serving.publish({ "default/orders": "orders.example" });
    const probe = (...options: string[]) => pinnace("probe", serving.address, ...KIND, ...options);
    const served = { code: 0, stdout: "ServiceEntry/default/orders\n", stderr: "" };
    const refused = async (options: string[], why: RegExp) => {
      const { code, stdout, stderr } = await probe(...options);
      assertEquals([code, stdout], [1, ""]);
      assertMatch(stderr, why);
    };
    await t.step(mutual ? "mutual TLS" : "TLS", async () => {
      assertEquals(await probe(...ca, ...(mutual ? identity : [])), served);
    });
    if (mutual) {
      await t.step("mutual TLS without a certificate", async () => {
        await refused(ca, /a client certificate/);
      });
      continue;
    }
    await t.step("an untrusted CA", async () => {
      await refused(["--tls"], /signed by a CA that this system does not trust/);
    });
    await t.step("a wrong server name", async () => {
      await refused([...ca, "--server-name", "hub.example"], /not for hub\.example/);
    });
    await t.step("plaintext to a TLS port", async () => {
      await refused(["--timeout", "5s"], /^error: cannot connect to 127\.0\.0\.1:\d+/);
    });
    await t.step("a missing CA file", async () => {
      await refused(["--ca", "/no/such.crt"], /\/no\/such\.crt does not exist/);
    });
  }
});

Deno.test("probe: sends headers and a token through a proxy", async () => {
  const seen: (string | undefined)[] = [];
  await using server = await badServer((stream) => {
    seen.push(stream.metadata["x-site"]?.[0], stream.metadata["authorization"]?.[0]);
    stream.end({ code: "PERMISSION_DENIED", message: "you may not" });
  });
  await using folder = await TempFolder.create();
  await Deno.writeTextFile(`${folder.path}/token`, "secret-token\n");
  await using proxy = await TestProxy.start();
  const { code, stderr } = await pinnace(
    ...["probe", server.address, ...KIND, "--header", "x-site=fra"],
    ...["--token-file", `${folder.path}/token`, "--proxy", `http://127.0.0.1:${proxy.port}`],
  );
  assertEquals(code, 1);
  assertMatch(stderr, /PERMISSION_DENIED: you may not/);
  assertEquals(seen, ["fra", "Bearer secret-token"]);
  assertEquals(proxy.heads.length > 0, true);
});
