// timing: none
/**
 * The chain matrix over real connections to `openssl s_server` and from `openssl s_client`.
 * `tests/core/net/tls/x509/verify_chain_test.ts` compares the same expectations with `openssl verify`.
 *
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { once } from "node:events";
import { existsSync } from "node:fs";
import net from "node:net";
import { secureClient } from "../../lib/core/net/tls/client_tls.ts";
import { loadX509 } from "../../lib/core/net/tls/load_x509.ts";
import { secureServer } from "../../lib/core/net/tls/server_handshake.ts";
import { connectTcp } from "../../lib/core/net/dial/tcp.ts";
import type { TempFolder } from "../core/net/tls/certificates.ts";
import { buildChain, materialOf } from "../core/net/tls/chain_builder.ts";
import { CHAINS } from "../core/net/tls/chain_cases.ts";
import { server as ownPair } from "../core/net/tls/tls_bench.ts";
import { ApiClient } from "../../lib/kubernetes/api/client.ts";
import { isSampled, runsInFull } from "../scale.ts";

await loadX509();

const ACCEPTED = "accepted";

/**
 * Over TLS 1.2, `s_server` may find no cipher for these leaves and end the handshake itself. It
 * depends on the version of OpenSSL.
 */
const NO_TLS12_CIPHER = [
  "wrong key usage: leaf",
  "malformed extension: leaf",
  "keyEncipherment",
  "BER length in an extension",
  "P-521 leaf",
];

function spawnPeer(folder: TempFolder, options: readonly string[]): Deno.ChildProcess {
  const args = [
    ...[...options, "-cert", "tls.crt", "-key", "tls.key", "-cipher", "DEFAULT@SECLEVEL=0"],
    ...["-no-CAfile", "-no-CApath", "-no-CAstore"],
    ...(Deno.statSync(folder.at("sent.crt")).size > 0 ? ["-cert_chain", "sent.crt"] : []),
  ];
  return new Deno.Command("openssl", {
    args,
    cwd: folder.path,
    stdin: "null",
    stdout: "piped",
    stderr: "null",
  }).spawn();
}

/** Connects twice to a server that presents the chain and offers resumption. */
async function asServer(folder: TempFolder, version: string): Promise<string[]> {
  await using peer = spawnPeer(folder, ["s_server", version, "-www", "-accept", "127.0.0.1:0"]);
  let output = "";
  for await (const piece of peer.stdout) {
    output += new TextDecoder().decode(piece);
    if (/ACCEPT .*\n/.test(output)) break;
  }
  const address = { host: "127.0.0.1", port: Number(/ACCEPT .*:(\d+)/.exec(output)![1]) };
  const material = { ca: materialOf(folder).ca, serverName: "peer.example.org" };
  const attempt = async () => {
    const signal = AbortSignal.timeout(30_000);
    const socket = await secureClient(await connectTcp(address, signal), material, signal);
    socket.write("GET / HTTP/1.0\r\n\r\n");
    await once(socket, "data", { signal });
    socket.destroy();
    return ACCEPTED;
  };
  const asKubernetesSink = async () => {
    using client = new ApiClient({
      ...material,
      server: `https://127.0.0.1:${address.port}`,
      namespace: "",
    });
    using _ = await client.open({ path: "/", failFast: true }, AbortSignal.timeout(30_000));
    return ACCEPTED;
  };
  const results = [await attempt().catch(String), await attempt().catch(String)];
  // The sink has its own words for an unknown CA.
  const sinkResult = await asKubernetesSink().catch((error) => error.outage?.step ?? error);
  assertEquals(sinkResult, results[0] === ACCEPTED ? ACCEPTED : "tls", results[0]);
  return results;
}

/** A client presents the chain, then resumes its session if it got one. */
async function asClient(folder: TempFolder, version: string): Promise<string[]> {
  const results: Promise<string>[] = [];
  const material = { ...ownPair, ca: materialOf(folder).ca };
  const policy = { certificate: "require", allow: [], now: Date.now } as const;
  await using server = net.createServer((raw) => {
    results.push(
      secureServer(raw.on("error", () => {}), material, policy).then(({ socket }) => {
        socket.resume().end("hello");
        return ACCEPTED;
      }, String),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as net.AddressInfo;
  const session = folder.at(`session${version}`);
  const connect = (flag: string) =>
    spawnPeer(folder, [
      "s_client",
      version,
      "-ign_eof",
      "-connect",
      `127.0.0.1:${port}`,
      flag,
      session,
    ]).output();
  await connect("-sess_out");
  assertEquals(results.length, 1);
  if (await results[0] === ACCEPTED || existsSync(session)) {
    assertMatch(new TextDecoder().decode((await connect("-sess_in")).stdout), /^Reused, /m);
  }
  return await Promise.all(results);
}

const ALL_CHAINS = Object.entries(CHAINS);
const SAMPLE = ALL_CHAINS.filter((_, index) => isSampled(index));
const UNSAMPLED = `${ALL_CHAINS.length - SAMPLE.length} of ${ALL_CHAINS.length} chains`;

for (const [name, one] of runsInFull(UNSAMPLED) ? ALL_CHAINS : SAMPLE) {
  Deno.test(`TLS chains: ${name}`, async () => {
    await using folder = await buildChain(one);
    for (const [role, present] of [["server", asServer], ["client", asClient]] as const) {
      const refusal = one.validFor === role ? undefined : one.refusal;
      for (const version of ["-tls1_2", "-tls1_3"]) {
        const mayLackCipher = role === "server" && version === "-tls1_2" &&
          NO_TLS12_CIPHER.includes(name);
        for (const result of await present(folder, version)) {
          if (mayLackCipher && result.includes("server refused the TLS handshake")) continue;
          assertMatch(result, refusal ?? /^accepted$/, `${role} ${version}: ${result}`);
        }
      }
    }
  });
}
