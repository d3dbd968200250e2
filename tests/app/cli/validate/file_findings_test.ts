import { assertEquals, assertMatch } from "@std/assert";
import { Authority, TempFolder } from "../../../core/net/tls/certificates.ts";
import { pinnace } from "../command.ts";

const SERVICE = `services:
  - name: orders
    ports: [443/GRPC]
    endpoints: [192.0.2.1]
`;

/**
 * Runs `pinnace validate`, checks the warning count, and returns the findings with relative paths.
 */
async function validate(files: TempFolder, text: string): Promise<string[]> {
  const config = await files.write("p.yaml", text + SERVICE);
  const { code, stdout, stderr } = await pinnace("validate", "--config", config);
  assertEquals(code, 0, stdout);
  const lines = stdout.replaceAll(`${files.path}/`, "").split("\n").filter((line) => line !== "");
  const count = lines.length === 1 ? "1 warning" : `${lines.length} warnings`;
  assertMatch(stderr, new RegExp(lines.length === 0 ? "1 file: OK" : `0 errors, ${count}\n`));
  return lines;
}

Deno.test("validate: warns about an unusable file at the setting that refers to it", async () => {
  const authority = await Authority.create("test");
  await using files = await TempFolder.create();
  const [pair, other] = [
    await authority.issue({ names: "DNS:hub.example" }),
    await authority.issue({ names: "DNS:other.example" }),
  ];
  await files.writeTls({ ...pair, ca: authority.cert });
  await files.write("other.key", other.key);
  await files.write("token", "t0ken");
  await files.write("empty", " ");
  await files.write("same", "t0ken");
  const lines = await validate(
    files,
    `listen:
  - { address: "127.0.0.1:1", tls: { cert: tls.crt, key: other.key } }
  - address: "127.0.0.1:2"
    tls: nowhere
sinks:
  - { address: "127.0.0.1:3", tls: { cert: tls.crt, key: other.key } }
  - { address: "127.0.0.1:4", tls: { ca: token }, tokenFile: empty }
include:
  - { xds: "127.0.0.1:5", tokenFile: gone }
receive:
  address: "127.0.0.1:6"
  tls: { cert: tls.crt, key: none.key }
  tokens:
    edge-a: token
    edge-b: same
    edge-c: lost
`,
  );
  const place = (line: string) => line.split(" warning: ")[0];
  assertEquals(lines.map(place), [
    "p.yaml:2:31:",
    "p.yaml:4:5:",
    "p.yaml:6:31:",
    "p.yaml:7:31:",
    "p.yaml:7:51:",
    "p.yaml:9:27:",
    "p.yaml:12:3:",
    "p.yaml:15:5:",
    "p.yaml:16:5:",
  ]);
  for (const line of lines) assertMatch(line, / \[config\/files\]$/);
  const expected = [
    /the key other\.key does not match the certificate tls\.crt; /,
    /nowhere does not exist; /,
    /the key other\.key does not match the certificate tls\.crt; /,
    /token contains no certificate; /,
    /the token file empty is empty/,
    /the token file gone does not exist/,
    /none\.key does not exist; /,
    /sources edge-a and edge-b have the same token/,
    /the token file lost does not exist/,
  ];
  expected.forEach((pattern, at) => assertMatch(lines[at]!, pattern));
});

Deno.test("validate: accepts valid certificate, key and token files", async () => {
  const authority = await Authority.create("test");
  await using files = await TempFolder.create();
  const pair = await authority.issue({ names: "DNS:hub.example" });
  await files.writeTls({ ...pair, ca: authority.cert });
  await files.write("token", "t0ken");
  const lines = await validate(
    files,
    `listen: [{ address: "127.0.0.1:1", tls: ".", allow: [hub.example] }]
sinks: [{ address: "127.0.0.1:3", tls: ".", tokenFile: token }]
receive: { address: "127.0.0.1:6", tls: ".", tokens: { edge: token } }
`,
  );
  assertEquals(lines, []);
});

Deno.test("validate: warns about the token files of verify and alerts", async () => {
  await using files = await TempFolder.create();
  const lines = await validate(
    files,
    `verify: { istiod: "https://127.0.0.1:1", tokenFile: gone }
alerts: { webhook: "https://127.0.0.1:2", tokenFile: lost }
`,
  );
  assertEquals(lines, [
    "p.yaml:1:42: warning: the token file gone does not exist [config/files]",
    "p.yaml:2:43: warning: the token file lost does not exist [config/files]",
  ]);
});

Deno.test("validate: warns about an unusable kubeconfig", async () => {
  const authority = await Authority.create("test");
  await using files = await TempFolder.create();
  const [pair, other] = [
    await authority.issue({ names: "DNS:a.example" }),
    await authority.issue({ names: "DNS:b.example" }),
  ];
  const cert = { "client-certificate-data": btoa(pair.cert) };
  const users = {
    good: { ...cert, "client-key-data": btoa(pair.key) },
    exec: { exec: { command: "aws" } },
    token: { tokenFile: "gone" },
    key: { ...cert, "client-key-data": btoa(other.key) },
  };
  const cluster = (name: string, ca: string) => (
    { name, cluster: { server: "https://127.0.0.1:1", "certificate-authority-data": btoa(ca) } }
  );
  const kubeconfig = {
    clusters: [cluster("a", authority.cert), cluster("b", "-----BEGIN CERTIFICATE-----\n")],
    users: Object.entries(users).map(([name, user]) => ({ name, user })),
    contexts: [
      ...Object.keys(users).map((user) => ({ name: user, context: { cluster: "a", user } })),
      { name: "ca", context: { cluster: "b" } },
    ],
  };
  await files.write("kube", JSON.stringify(kubeconfig));
  const sink = (context: string) => `sinks: [{ kubernetes: { kubeconfig: kube${context} } }]\n`;
  assertEquals(await validate(files, sink(", context: good")), []);
  assertEquals(await validate(files, "sinks: [{ kubernetes: {} }]\n"), []);
  const cases = [
    ["2", /the kubeconfig kube2 does not exist/],
    [", context: prod", /it has no context "prod"; its contexts: good, /],
    [", context: exec", /uses `exec`, which is not supported/],
    [", context: token", /the token file gone does not exist/],
    [", context: key", /the key `client-key` does not match the certificate/],
    [", context: ca", /`certificate-authority` contains (no|a malformed) certificate/],
  ] as const;
  for (const [more, message] of cases) {
    const [line = ""] = await validate(files, sink(more));
    assertMatch(line, /^p\.yaml:1:25: warning: .* \[config\/files\]$/);
    assertMatch(line, message);
  }
});

Deno.test("validate: warns about the files of registries and health checks", async () => {
  await using files = await TempFolder.create();
  await files.write("user", "two words\n");
  const lines = await validate(
    files,
    `include:
  - { nacos: "127.0.0.1:8848", usernameFile: user, passwordFile: password }
  - { consul: "127.0.0.1:8500", tokenFile: token }
defaults: { healthCheck: { tcp: true, tls: { ca: ca.pem } } }
`,
  );
  assertEquals(lines.map((line) => line.split(";")[0]), [
    "p.yaml:2:52: warning: the password file password does not exist",
    "p.yaml:3:33: warning: the token file token does not exist [config/files]",
    "p.yaml:6:5: warning: default/orders: ca.pem does not exist",
  ]);
});

Deno.test("validate --strict: passes a site's folder without its keys, but no mistyped one", async () => {
  await using files = await TempFolder.create();
  const strict = async (tls: string) => {
    const sinks = `sinks: [{ address: "hub.example:9901", tls: ${tls}, tunnel: true }]\n`;
    return await pinnace("validate", "--strict", await files.write("p.yaml", sinks + SERVICE));
  };
  const { code, stdout } = await strict("tls");
  assertMatch(stdout, /note: .*right for a checkout/s);
  assertEquals([code, (await strict("tsl")).code], [0, 1]);
  await Deno.mkdir(`${files.path}/tls`);
  assertEquals((await strict("tls")).code, 1);
});
