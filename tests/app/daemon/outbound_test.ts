/** Tests the CAs and proxies of outbound connections, with real permissions and environment. */
import { assertEquals, assertMatch } from "@std/assert";
import { pinnace } from "../cli/command.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { buildChain, materialOf } from "../../core/net/tls/chain_builder.ts";
import { CHAINS } from "../../core/net/tls/chain_cases.ts";
import { HttpPeer, relay } from "../../core/net/http_peer.ts";
import { TestProxy } from "../../core/net/dial/proxies.ts";
import { authority, otherAuthority, server } from "../../core/net/tls/tls_bench.ts";
import { Running } from "./running.ts";
import { fullTest } from "../../scale.ts";
import { processLaunch } from "../../program.ts";

const launch = processLaunch();
const NO_PROXIES = Object.fromEntries(
  ["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap((
    name,
  ) => [[name, ""], [name.toLowerCase(), ""]]),
);

/** Deno would send its own update check to the test proxies. */
const BASE_ENV = { ...NO_PROXIES, DENO_NO_UPDATE_CHECK: "1" };

async function run(
  args: string[],
  env: Record<string, string> = {},
  denoFlags: string[] = [],
): Promise<string> {
  const { stdout, stderr } = await new Deno.Command(launch.command, {
    args: [...launch.args.toSpliced(1, 0, ...denoFlags), ...args],
    cwd: launch.cwd,
    env: { ...BASE_ENV, ...env },
  }).output();
  return new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
}

const REACHED = /returned HTTP 418/;
const respond = (socket: { end(text: string): void }) => socket.end("HTTP/1.1 418 Teapot\r\n\r\n");

for (
  const name of [
    "signed by the root",
    "forged issuer of a v1 intermediate",
    "wrong key usage: intermediate",
  ]
) {
  fullTest(`admin commands: every CA source gives the same result: ${name}`, async () => {
    await using folder = await buildChain({
      ...CHAINS[name]!,
      ...(name.includes("v1") && { send: [2] }),
    });
    const { cert, key } = materialOf(folder);
    await using peer = await HttpPeer.start({ tls: { cert, key }, respond });
    const ca = folder.at("ca.crt");
    const status = [
      "status",
      "--admin",
      `127.0.0.1:${peer.port}`,
      "--server-name=peer.example.org",
    ];
    const isValid = CHAINS[name]!.refusal === undefined;
    const outputs = await Promise.all([
      run([...status, "--ca", ca]),
      run(status, { SSL_CERT_FILE: ca }),
      run(status, { DENO_CERT: ca }),
      run(status, {}, ["--cert", ca]), // adds to the runtime's built-in roots
    ]);
    for (const output of outputs) assertMatch(output, isValid ? REACHED : /server's certificate/);
    if (!isValid) return assertEquals(peer.received, "");
    assertMatch(await run(status), /this system does not trust/);
    const other = await folder.write("other.crt", otherAuthority.cert);
    assertMatch(await run([...status, "--ca", other]), /not in ca/);
    assertMatch(await run([...status, "--ca", other], { DENO_CERT: ca }), REACHED);
    const missing = { SSL_CERT_FILE: folder.at("missing.crt") };
    assertMatch(await run(status, { ...missing, DENO_CERT: ca }), REACHED);
    assertMatch(await run(status, missing), /does not trust.*SSL_CERT_FILE: .*missing.crt/);
  });
}

fullTest("admin commands: HTTP_PROXY applies to every host but loopback", async () => {
  await using peer = await HttpPeer.start({ respond });
  await using proxy = await HttpPeer.start({ respond });
  const env = { HTTP_PROXY: `http://127.0.0.1:${proxy.port}` };
  assertMatch(await run(["status", "--admin", `127.0.0.1:${peer.port}`], env), REACHED);
  assertEquals(proxy.received, "");
  assertMatch(
    await run(["status", "--admin", "a.invalid:1"], env),
    /a.invalid:1, or the proxy 127.0.0.1:\d+, returned HTTP 418/,
  );
  assertMatch(proxy.received, /^GET http:\/\/a.invalid:1\/api\/v1\/status/);
});

fullTest("admin commands: verify an https proxy, then tunnel TLS through it", async () => {
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  await using peer = await HttpPeer.start({ tls: server, respond });
  await using proxy = await HttpPeer.start({
    tls: server,
    respond: (socket) => {
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      relay(socket, peer.port);
    },
  });
  const env = { HTTPS_PROXY: `https://u:p@localhost:${proxy.port}` };
  const status = ["status", "--admin", "https://a.invalid:1", "--server-name", "localhost"];
  assertMatch(await run(status, env), /cannot connect to the proxy: the server's certificate/);
  assertEquals(proxy.received, "");
  assertMatch(await run(status, { ...env, SSL_CERT_FILE: folder.at("ca.crt") }), REACHED);
});

fullTest("daemon: sinks and pulls use `proxy: env`, and the webhook its `tls`", async () => {
  await using proxy = await TestProxy.start((_, socket) => void socket.end());
  await using webhook = await HttpPeer.start({ tls: server });
  const env = { ...BASE_ENV, HTTPS_PROXY: `127.0.0.1:${proxy.port}` };
  await using running = await Running.prepare({ ...launch, env });
  await Deno.writeTextFile(`${running.folder}/ca.crt`, authority.cert);
  await running.write(`
services: []
sinks: [{ address: "sink.invalid:1", proxy: env }]
include: [{ xds: "pull.invalid:2", proxy: env }]
verify: { istiod: "https://localhost:${webhook.port}", every: 1s, tls: { ca: ca.crt } }
alerts: { webhook: "https://localhost:${webhook.port}", tls: { ca: ca.crt } }
`);
  await running.run();
  const targets = () => [...new Set(proxy.heads.map((head) => head.split(" ")[1]))].sort();
  await running.process.expect(
    "the sink, pull and webhook have connected",
    () => webhook.received.includes("verifyFailed") && targets().length >= 2,
    { deadline: 30_000 },
  );
  assertEquals(targets(), ["pull.invalid:2", "sink.invalid:1"]);
});

Deno.test("validate: reports errors in `alerts.tls` and `verify.tls` with their position", async () => {
  await using folder = await TempFolder.create();
  for (
    const [line, expected] of [
      ['alerts: { webhook: "http://a.invalid", tls: true }', /p.yaml:2:\d+: .*`tls` is set, but/],
      [
        'verify: { istiod: "https://a.invalid", tls: { cert: a } }',
        /p.yaml:2:\d+: .*`cert` requires `key`/,
      ],
      ['verify: [{ istiod: "https://a.invalid", tls: { ca: no.crt } }]', /p.yaml:2:\d+: .*no.crt/],
    ] as const
  ) {
    const config = await folder.write("p.yaml", `services: []\n${line}\n`);
    const { stdout, stderr } = await pinnace("validate", "--config", config);
    assertMatch(stdout + stderr, expected);
  }
});
