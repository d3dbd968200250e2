// timing: none
/** Checks `pinnace certs` against OpenSSL and Go, and with CAs that OpenSSL has made. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { fails, succeeds } from "../app/cli/certs/support.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { binary, interopTest } from "./lib/binaries.ts";
import { blocks, section } from "./lib/guide.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { simple } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";
import { installPinnace } from "./lib/terminals.ts";
import { openssl } from "../core/net/tls/openssl.ts";

const CA_EXTENSIONS = [
  ...["-addext", "basicConstraints=critical,CA:TRUE"],
  ...["-addext", "keyUsage=critical,keyCertSign"],
];

/** Creates `NAME.key` with the command `generate`, and `NAME.crt`. Returns the latter's path. */
async function opensslCa(
  root: TempFolder,
  name: string,
  generate: string,
  ...more: string[]
): Promise<string> {
  const [command, ...flags] = generate.split(" ");
  const [key, cert] = [root.at(`${name}.key`), root.at(`${name}.crt`)];
  await openssl(command!, "-out", key, ...flags);
  const subject = ["-utf8", "-subj", `/C=DE/O=Müller, Söhne/CN=${name}/emailAddress=a@example.org`];
  await openssl("req", "-x509", "-key", key, "-out", cert, ...subject, ...CA_EXTENSIONS, ...more);
  return cert;
}

function verify(folder: string, trusted: string, ...flags: string[]): Promise<void> {
  const cert = `${folder}/tls.crt`;
  return openssl("verify", "-x509_strict", "-trusted", trusted, "-untrusted", cert, ...flags, cert);
}

/** Issues and renews a server certificate, and verifies both against `trusted`. */
async function issuesWith(root: TempFolder, ca: string, trusted = ca): Promise<void> {
  const folder = root.at("server");
  const names = ["r.example", "2001:db8::1"];
  const checks = ["-purpose", "sslserver", "-verify_hostname", names[0]!, "-verify_ip", names[1]!];
  await succeeds("certs", "issue", folder, ...names, "--server", "--ca", ca, "--force");
  await verify(folder, trusted, ...checks);
  await succeeds("certs", "renew", folder, "--ca", ca);
  await verify(folder, trusted, ...checks);
}

const P256 = "ecparam -name prime256v1 -genkey";

Deno.test("certs: OpenSSL accepts a new CA, and an edge only as a client", async () => {
  await using root = await TempFolder.create();
  await succeeds("certs", "ca", root.at("ca"), "--days", "36500");
  const [ca, edge] = [root.at("ca/ca.crt"), root.at("edge")];
  await issuesWith(root, ca);
  await succeeds("certs", "issue", edge, "spiffe://a/b", "r.example", "--client", "--ca", ca);
  await verify(edge, ca, "-purpose", "sslclient", "-check_ss_sig");
  await assertRejects(
    () => verify(edge, ca, "-purpose", "sslserver"),
    Error,
    "certificate purpose",
  );
});

Deno.test("certs: the commands of docs/reference/certificates.md work as written", async () => {
  await using root = await TempFolder.create();
  const [commands] = blocks(await section("reference/certificates.md", "pinnace certs"), "sh");
  const env = { PATH: await installPinnace(root.at("bin")) };
  const shell = new Deno.Command("sh", { args: ["-ec", commands!], cwd: root.path, env });
  const { code, stderr } = await shell.output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
  await verify(root.at("tls/edge"), root.at("ca/ca.crt"), "-purpose", "sslclient");
});

Deno.test("certs: signs with OpenSSL's key types and formats", async (t) => {
  const keys = {
    "RSA, PKCS#1": "genrsa -traditional 2048",
    "RSA, PKCS#8": "genpkey -algorithm RSA",
    "P-256, SEC1 with parameters": P256,
    "P-384, SEC1": "ecparam -name secp384r1 -genkey -noout",
    "P-521, PKCS#8": "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-521",
    "Ed25519": "genpkey -algorithm ed25519",
  };
  for (const [name, generate] of Object.entries(keys)) {
    await t.step(name, async () => {
      await using root = await TempFolder.create();
      await issuesWith(root, await opensslCa(root, "root", generate));
    });
  }
});

Deno.test("certs: an intermediate CA is sent with the certificate", async () => {
  await using root = await TempFolder.create();
  const top = await opensslCa(root, "top", P256, "-days", "10");
  const signedByTop = ["-CA", top, "-CAkey", root.at("top.key")];
  const ownKeyId = ["-addext", "subjectKeyIdentifier=01:02:03"];
  const middle = await opensslCa(root, "middle", P256, ...signedByTop, ...ownKeyId);
  await issuesWith(root, middle, top);
  await root.write("middle.crt", [top, middle].map((one) => Deno.readTextFileSync(one)).join(""));
  await issuesWith(root, middle, top);
  const shown = await succeeds("certs", "show", root.at("server/tls.crt"));
  assertEquals(shown.match(/(?<=Subject +)\S+/g), ["r.example", "middle"]);
  assertMatch(shown, /in 10 days/);
});

Deno.test("certs: a CA that cannot issue the certificate is explained", async () => {
  await using root = await TempFolder.create();
  const cases: [RegExp, string, ...string[]][] = [
    [/is encrypted/, "genpkey -algorithm ed25519 -aes256 -pass pass:1234", "-passin", "pass:1234"],
    [/is encrypted/, "genrsa -traditional -aes256 -passout pass:1234 1024", "-passin", "pass:1234"],
    [/weak|cannot sign/, "genrsa 1024"],
    [/not supported|no valid private key/, "genpkey -algorithm ed448"],
    [/not supported|no valid private key/, "ecparam -name secp256k1 -genkey"],
    [/not supported|no valid private key/, "genpkey -algorithm RSA-PSS"],
    [/name constraints/, P256, "-addext", "nameConstraints=critical,permitted;DNS:other.example"],
    [/lacks serverAuth/, P256, "-addext", "extendedKeyUsage=clientAuth"],
  ];
  for (const [message, generate, ...more] of cases) {
    const ca = await opensslCa(root, "root", generate, ...more);
    const issue = ["certs", "issue", root.at("new"), "r.example", "--server", "--ca", ca];
    await fails(root.path, [1, message], ...issue);
  }
});

interopTest(
  "certs: Go accepts both roles, and rejects an edge that poses as a server",
  ["mcp-sink-server", "grpcurl"],
  async () => {
    await using root = await TempFolder.create();
    await succeeds("certs", "ca", root.at("ca"));
    const issue = async (role: string, ...names: string[]) => {
      await succeeds("certs", "issue", root.at(role), ...names, `--${role}`, "--ca", root.at("ca"));
      return { cert: root.at(`${role}/tls.crt`), key: root.at(`${role}/tls.key`) };
    };
    const server = await issue("server", "127.0.0.1");
    const client = await issue("client", "spiffe://example.org/edge/fra", "127.0.0.1");
    const [honest, posing] = freePorts(2).map((port) => `127.0.0.1:${port}`) as [string, string];
    const ca = root.at("ca/ca.crt");
    await using sink = await Sink.listening(honest, { tls: { ...server, clientCa: ca } });
    await using impostor = await Sink.listening(posing, { tls: client });
    const sinks = [honest, posing].map((address) => ({ address, tls: root.at("client") }));
    await using edge = await Pinnace.start({ services: [simple("billing")], sinks });
    await sink.holds(["edge/billing"]);
    await edge.process.expect(
      "the edge rejects the impostor",
      () => edge.process.text.some((line) => line.includes("lacks serverAuth")),
    );
    assertEquals(impostor.streams, 0);
    const args = ["-cacert", ca, posing, "list"];
    const { stderr } = await new Deno.Command(binary("grpcurl"), { args, clearEnv: true }).output();
    assertMatch(new TextDecoder().decode(stderr), /incompatible key usage/);
  },
);
