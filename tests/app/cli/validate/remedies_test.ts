/**
 * Follows the first remedy of each refusal as it is written. The file must then pass without a
 * warning, and its objects may differ only in what the remedy is about.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { isMapping } from "../../../../lib/base/util/is_mapping.ts";
import { folder, pinnace } from "../command.ts";
import {
  EDGE,
  entry,
  findings,
  HOST,
  ingress,
  manifest,
  refusals,
  rule,
  service,
  SIMPLE,
  to,
} from "./providers.ts";

/** Edits a file. `code` has the parts of the remedy that are in backticks. */
type Edit = (text: string, code: readonly string[]) => string;

interface Case {
  readonly refused: string;
  /** The start of the remedy, which `follow` carries out. */
  readonly remedy: string;
  readonly follow: Edit;
  /** Makes an accepted file with the same objects, or else the nearest one. Default: `tls: false`. */
  readonly baseline?: Edit;
  /** What differs from the objects of the baseline, as {@link factsOf} writes it. */
  readonly changes: readonly string[];
}

const addKey = (key: string): Edit => (text) => text.replace("  ports:", `  ${key}\n  ports:`);
const addAdvisedKey: Edit = (text, code) => addKey(code[0])(text, code);
const replace = (old: string | RegExp, by = ""): Edit => (text) => text.replace(old, by);
const removeKey = (key: string): Edit => replace(new RegExp(`  ${key}: .*\n`));
const replaceByCode = (old: string): Edit => (text, code) => text.replace(old, code[0]);
const both = (first: Edit, second: Edit): Edit => (text, code) => second(first(text, code), code);
const addRule = (namespace: string): Edit => (text, [host, policy]) =>
  text + manifest("DestinationRule", `${host}, ${policy}`, namespace).replace("own", "added");

/** Describes the rendered objects, one setting per line. */
async function factsOf(text: string): Promise<Set<string>> {
  await using dir = await folder({ "p.yaml": text });
  const { code, stdout, stderr } = await pinnace("render", dir.path, "-o", "json");
  assertEquals(code, 0, stderr);
  const objects = stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line));
  return new Set(
    objects.flatMap(({ kind, metadata, spec }) =>
      leavesOf(spec).map((leaf) => `${kind.replace(/[a-z]/g, "")} ${metadata.name} ${leaf}`)
    ),
  );
}

function leavesOf(value: object): string[] {
  return Object.entries(value).flatMap(([key, one]) => {
    if (isMapping(one)) return leavesOf(one).map((leaf) => `${key}.${leaf}`);
    const items = [one].flat().map((item) => isMapping(item) ? leavesOf(item).join(" ") : item);
    return items.map((item) => `${key}=${item}`);
  });
}

function testRemedies(name: string, id: string, cases: readonly Case[]): void {
  Deno.test(`remedies: ${name}`, async () => {
    for (const { refused, remedy, follow, baseline = addKey("tls: false"), changes } of cases) {
      const { severity, hint } = (await refusals(refused)).find(({ rule }) => rule === id);
      assertEquals([severity, hint.slice(0, remedy.length)], ["error", remedy], hint);
      assert(!hint.includes("DISABLE"), hint);
      const code = Array.from(hint.matchAll(/`([^`]+)`/g), (match) => match[1]);
      const followed = follow(refused, code);
      // The files that keys name do not exist here.
      const left = (await findings(followed))
        .filter(({ severity, message }) => severity !== "note" && !/does not exist/.test(message));
      assertEquals(left, [], followed);
      const [before, after] = [await factsOf(baseline(refused, [])), await factsOf(followed)];
      const found = [
        ...Array.from(before.difference(after), (fact) => `- ${fact}`),
        ...Array.from(after.difference(before), (fact) => `+ ${fact}`),
      ];
      assertEquals(found, changes, followed);
    }
  });
}

/** The setting that encrypts one port. */
function portTls(name: string, port: number, server = HOST): string {
  return `+ DR ${name} trafficPolicy.portLevelSettings=port.number=${port} tls.mode=SIMPLE ` +
    `tls.subjectAltNames=${server} tls.sni=${server}`;
}

/** The rule that a service generates for one encrypted port. */
function generated(port: number, server = HOST, host = HOST): string[] {
  return [`+ DR pay host=${host}`, portTls("pay", port, server), "+ DR pay exportTo=*"];
}

const HTTPS = service("80:8443/HTTP");
const OWN_HOST = "pay.shop.svc.cluster.local";
const MACHINE = "endpoints: [192.0.2.1]";
const POOL = "trafficPolicy: { connectionPool: { tcp: { maxConnections: 1 } } }";
const ADDED_HTTPS = "+ SE pay ports=number=443 protocol=HTTPS name=https-443";

/** A service under its generated host. */
function internal(ports: string, ...keys: string[]): string {
  return service(ports, ...keys).replace(`  hosts: [${HOST}]\n`, "");
}

testRemedies("plaintext from a service", "pinnace/plaintext-to-https", [
  { refused: HTTPS, remedy: "add `tls: true`", follow: addAdvisedKey, changes: generated(80) },
  {
    refused: service("80:443/HTTP"),
    remedy: "add `tls: true` to the service, and add the port `443/HTTPS`",
    follow: both(addAdvisedKey, replace("/HTTP]", "/HTTP, 443/HTTPS]")),
    changes: [ADDED_HTTPS, ...generated(80)],
  },
  ...["8080/HTTP", "5432"].map((plain) => ({
    refused: service(`${plain}, 80:8443/HTTP`),
    remedy: "add `trafficPolicy: ",
    follow: addAdvisedKey,
    changes: generated(80),
  })),
  {
    refused: internal("8080/HTTP, 80:8443/HTTP", "endpoints: [vm.example]"),
    remedy: "add `trafficPolicy: ",
    follow: addAdvisedKey,
    changes: generated(80, "vm.example", OWN_HOST),
  },
  {
    refused: internal("80:8443/HTTP", MACHINE),
    remedy: "add `tls: { sni: NAME }` to the service, with a name from the certificate",
    follow: both(addAdvisedKey, replace("NAME", "vm.example")),
    changes: generated(80, "vm.example", OWN_HOST),
  },
  {
    refused: service("80:9443/HTTP", "healthCheck: { http: /, tls: true }"),
    remedy: "add `tls: true`",
    follow: addAdvisedKey,
    changes: generated(80),
  },
  {
    refused: service("80/HTTP", "endpoints: [192.0.2.1, '192.0.2.2:443']"),
    remedy: "remove the endpoints that use port 443",
    follow: replace(", '192.0.2.2:443'"),
    changes: ["- SE pay endpoints=address=192.0.2.2 ports.http-80=443"],
  },
  {
    refused: service("5432", `subjectAltNames: [${HOST}]`),
    remedy: "remove `subjectAltNames`",
    follow: removeKey("subjectAltNames"),
    changes: [`- SE pay subjectAltNames=${HOST}`],
  },
  {
    refused: service("80/HTTP", `subjectAltNames: [${HOST}]`),
    remedy: "write `80:443/HTTP`, add `tls: true` to the service, and add the port `443/HTTPS`",
    follow: both(replace("80/HTTP", "80:443/HTTP, 443/HTTPS"), addKey("tls: true")),
    changes: [
      "- SE pay ports=number=80 protocol=HTTP name=http-80",
      "+ SE pay ports=number=80 protocol=HTTP name=http-80 targetPort=443",
      ADDED_HTTPS,
      ...generated(80),
    ],
  },
  {
    refused: internal("80:8443/HTTP", "endpoints: [vm.example]", "toCluster: 5"),
    remedy: "remove `toCluster`, which cannot have TLS, and add `tls: true`",
    follow: both(removeKey("toCluster"), addKey("tls: true")),
    baseline: replace("toCluster: 5", "tls: false"),
    changes: generated(80, "vm.example", OWN_HOST),
  },
]);

testRemedies("plaintext from some callers", "pinnace/plaintext-to-https", [
  {
    refused: HTTPS + rule(`${SIMPLE}, exportTo: [.]`),
    remedy: 'write `exportTo: ["*"]` in DestinationRule shop/own',
    follow: replaceByCode("exportTo: [.]"),
    changes: ["- DR own exportTo=.", "+ DR own exportTo=*"],
  },
  {
    refused: HTTPS + rule(`${SIMPLE}, workloadSelector: { matchLabels: { a: b } }`),
    remedy: "add a DestinationRule in namespace shop",
    follow: addRule("shop"),
    changes: [`+ DR added host=${HOST}`, portTls("added", 80)],
  },
  {
    refused: HTTPS + rule(POOL),
    remedy: "add `portLevelSettings: ",
    follow: (text, [settings]) => text.replace("connectionPool", `${settings}, connectionPool`),
    changes: [portTls("own", 80)],
  },
  {
    refused: service("80:8443/HTTP", POOL) + rule(SIMPLE),
    remedy: "move the `trafficPolicy` of DestinationRule shop/own into that of the service",
    follow: both(
      replace(/---[^]*/),
      replace("connectionPool", "tls: { mode: SIMPLE }, connectionPool"),
    ),
    baseline: both(replace(/---[^]*/), addKey("tls: false")),
    changes: ["+ DR pay trafficPolicy.tls.mode=SIMPLE"],
  },
  {
    refused: `${HTTPS}  tls: true\n${rule(POOL, "web", "*.example")}`,
    remedy: 'narrow the host "*.example" of DestinationRule web/own',
    follow: replace("*.example", "*.web.example"),
    baseline: replace(/---[^]*/, rule(POOL, "web", "*.web.example")),
    changes: [],
  },
  {
    refused: service("80:8443/HTTP", "exportTo: [.]", SIMPLE.replace("E", "E, credentialName: ca")),
    remedy: "replace `credentialName` with files such as `caCertificates`",
    follow: replace("credentialName: ca", "caCertificates: system"),
    changes: [
      "- DR pay trafficPolicy.tls.credentialName=ca",
      "+ DR pay trafficPolicy.tls.caCertificates=system",
    ],
  },
  {
    refused: service("8443/HTTPS") + EDGE + ingress(to()),
    remedy: "for shop/pay, write `8443/HTTP` and add `tls: true`",
    follow: both(replaceByCode("8443/HTTPS"), addKey("tls: true")),
    changes: [
      "- SE pay ports=number=8443 protocol=HTTPS name=https-8443",
      "+ SE pay ports=number=8443 protocol=HTTP name=http-8443",
      ...generated(8443),
    ],
  },
]);

const ENTRY = entry("{ number: 80, name: p, protocol: HTTP, targetPort: 8443 }");
const annotate = (value: string): Edit =>
  replace("name: own", `name: own, annotations: { pinnace-tls: "${value}" }`);

testRemedies("plaintext from a manifest", "pinnace/plaintext-to-https", [{
  refused: ENTRY,
  remedy: "add a DestinationRule in namespace shop",
  follow: addRule("shop"),
  baseline: annotate("false"),
  changes: [`+ DR added host=${HOST}`, portTls("added", 80)],
}]);

testRemedies("another value of pinnace-tls", "config/value", [{
  refused: annotate("true")(ENTRY, []),
  remedy: "remove it, and encrypt with a DestinationRule",
  follow: () => ENTRY + rule(SIMPLE),
  baseline: replace('"true"', '"false"'),
  changes: [`+ DR own host=${HOST}`, "+ DR own trafficPolicy.tls.mode=SIMPLE"],
}]);

testRemedies(
  "a spelling of false that YAML 1.2 lacks",
  "config/type",
  ["no", "Off", "n", '"false"', "disable"].map((value) => ({
    refused: `${HTTPS}  tls: ${value}\n`,
    remedy: "write `tls: false`",
    follow: replaceByCode(`tls: ${value}`),
    baseline: replace(`tls: ${value}`, "tls: false"),
    changes: [],
  })),
);

testRemedies(
  "TLS settings without a mode",
  "pinnace/policy-tls-mode",
  [["SIMPLE", "sni: a.example"], ["MUTUAL", "clientCertificate: /c, privateKey: /k"]]
    .map(([mode, fields]) => ({
      refused: service("80:9443/HTTP", "exportTo: [.]", `trafficPolicy: { tls: { ${fields} } }`),
      remedy: `add \`mode: ${mode}\``,
      follow: (text, [code]) => text.replace(fields, `${code}, ${fields}`),
      baseline: replace(fields, `mode: DISABLE, ${fields}`),
      changes: [`+ DR pay trafficPolicy.tls.mode=${mode}`],
    })),
);

testRemedies("a generated rule that hides a wildcard's TLS", "pinnace/hidden-wildcard-tls", [{
  refused: service("80:9443/HTTP", "endpoints: [{ address: 192.0.2.1, labels: { v: a } }]") +
    `  subsets: { a: { v: a } }\n${rule(SIMPLE, "shop", "*.example")}`,
  remedy: "write `tls: true`",
  follow: addAdvisedKey,
  changes: [portTls("pay", 80)],
}]);

testRemedies("a wildcard's route", "pinnace/wildcard-route", [{
  refused: service("80/HTTP") +
    "- { name: all, hosts: ['*.pay.example'], ports: [80/HTTP], timeout: 5s }\n",
  remedy: "give shop/pay a route of its own with `timeout: 0`",
  follow: addAdvisedKey,
  baseline: replace(", timeout: 5s"),
  changes: [
    "+ VS all hosts=*.pay.example",
    "+ VS all http=route=destination.host=*.pay.example timeout=5s",
    `+ VS pay hosts=${HOST}`,
    `+ VS pay http=route=destination.host=${HOST}`,
  ],
}]);

testRemedies("a TCP port without an address", "pinnace/tcp-needs-address", [{
  refused: service("5432").replace("  addresses: []\n", ""),
  remedy: "set `defaults: { addresses: auto }`",
  follow: (text, [code]) => `${code}\n${text}`,
  baseline: addKey("addresses: []"),
  changes: ["+ SE pay addresses=248.134.20.118"],
}]);

testRemedies("a health check that cannot work", "pinnace/health-check", [
  {
    refused: service("3306", MACHINE, "healthCheck: { http: / }"),
    remedy: "write `tcp: true` instead",
    follow: replaceByCode("http: /"),
    baseline: removeKey("healthCheck"),
    changes: [],
  },
  {
    refused: "defaults: { healthCheck: { http: / } }\n" +
      service("6379", MACHINE, "healthCheck: { interval: 5s }"),
    remedy: "write `tcp: true` in the service's `healthCheck`",
    follow: replace("interval: 5s", "interval: 5s, tcp: true"),
    baseline: removeKey("healthCheck"),
    changes: [],
  },
]);

testRemedies("two members with one check", "pinnace/primary", [
  {
    refused: internal(
      "80/HTTP",
      "endpoints: ['192.0.2.1:81', '192.0.2.1:82']",
      "healthCheck: { http: /, port: 8008, primary: true }",
    ),
    remedy: "give each member its own address",
    follow: replace("1:82", "2:82"),
    baseline: both(replace("1:82", "2:82"), removeKey("healthCheck")),
    changes: [],
  },
]);

function moving(ports: string, ...keys: string[]): string {
  const endpoints = "endpoints: [{ address: 192.0.2.1, locality: eu, labels: { version: v1 } }]";
  return internal(ports, endpoints, "toCluster: 5", ...keys);
}

const PLAIN_MOVE = moving("80/HTTP");

/** A case whose remedy leads to a plain service with `toCluster`. */
function movingCase(refused: string, remedy: string, follow: Edit): Case {
  return { refused, remedy, follow, baseline: () => PLAIN_MOVE, changes: [] };
}

testRemedies("what `toCluster` excludes", "pinnace/to-cluster", [
  {
    refused: moving("443:8443/HTTPS"),
    remedy: "write `443:8443/TCP`",
    follow: replaceByCode("443:8443/HTTPS"),
    baseline: () => moving("443:8443").replace("  addresses: []\n", ""),
    changes: [],
  },
  ...[
    "tls: { sni: a.example }",
    "trafficPolicy: { tls: { mode: SIMPLE } }",
    "healthCheck: { http: /, primary: true }",
  ].map((key) => ({
    refused: moving("8080/HTTP", key).replace("}]", "}, 192.0.2.2]"),
    remedy: "remove `toCluster`",
    follow: removeKey("toCluster"),
    baseline: removeKey("toCluster"),
    changes: [],
  })),
  ...[
    ["split: { v1: 1 }", "finish the release, and "],
    ["subsets: { a: { version: v1 } }"],
    ["failover: [eu]"],
    [`hosts: [${HOST}]`],
    ["resolution: NONE"],
  ].map(([line, start = ""]) => {
    const [key] = line.split(":");
    return movingCase(moving("80/HTTP", line), `${start}remove \`${key}\``, removeKey(key));
  }),
  movingCase(moving("80/HTTP, 53/UDP"), "remove the port", replace(", 53/UDP")),
  movingCase(internal("80/HTTP", "toCluster: 5"), "list the machines", () => PLAIN_MOVE),
  movingCase(
    internal("80/HTTP", "toCluster: 5", "workloadSelector: { labels: { a: b } }"),
    "list the machines under `endpoints` instead",
    () => PLAIN_MOVE,
  ),
  movingCase(PLAIN_MOVE.replace("pay", "pay.v1"), "rename the service", replace(".v1")),
  movingCase(
    `defaults: { domain: mesh.example }\n${PLAIN_MOVE}`,
    "remove `defaults.domain`",
    replace("domain: mesh.example"),
  ),
  movingCase(
    PLAIN_MOVE +
      manifest("VirtualService", `hosts: [${OWN_HOST}], http: [{ ${to(80, OWN_HOST)} }]`),
    "remove the VirtualService",
    replace(/---[^]*/),
  ),
  {
    refused: PLAIN_MOVE + rule(POOL, "shop", OWN_HOST),
    remedy: "move the rule's `trafficPolicy` into the service",
    follow: both(replace(/---[^]*/), addKey(POOL)),
    baseline: replace(/---[^]*/),
    changes: [
      "host=pay-pinnace-machines.shop.svc.cluster.local",
      "trafficPolicy.connectionPool.tcp.maxConnections=1",
      "exportTo=*",
    ].map((fact) => `+ DR pay-pinnace-machines ${fact}`),
  },
]);

testRemedies(
  "a secret for another machine without TLS",
  "config/security",
  [
    "sinks: [{ address: 'mesh.example:9901', tokenFile: t }]",
    "include: [{ consul: 'consul.example:8501', tokenFile: t }]",
    "include: [{ nacos: nacos.example, username: u, passwordFile: t }]",
  ].map((settings) => ({
    refused: `${settings}\n${service("80/HTTP")}`,
    remedy: "set `tls: true`",
    follow: (text, [code]) => text.replace("File: t", `File: t, ${code}`),
    baseline: () => service("80/HTTP"),
    changes: [],
  })),
);

function authentication(key: object): string {
  const jwks = JSON.stringify({ keys: [key] });
  return manifest("RequestAuthentication", `jwtRules: [{ issuer: a, jwks: '${jwks}' }]`)
    .replace("networking", "security");
}

const PUBLIC_KEY = { kty: "EC", crv: "P-256", x: "AQAB", y: "AQAB" };

testRemedies("a private key in `jwks`", "config/security", [{
  refused: authentication({ ...PUBLIC_KEY, d: "c2VjcmV0" }),
  remedy: "remove the key's members `d`",
  follow: replace(',"d":"c2VjcmV0"'),
  baseline: () => authentication(PUBLIC_KEY),
  changes: [],
}]);

Deno.test("remedies: a symmetric key in `jwks` has none, and keeps its warning", async () => {
  const found = await findings(authentication({ kty: "oct", k: "c2VjcmV0" }), "istio");
  assertEquals(found.map(({ rule }) => rule), ["istio/jwt-secret-key"]);
});

Deno.test("remedies: a file in another encoding", async () => {
  const text = `# café\n${service("80/HTTP")}`;
  await using dir = await folder({});
  await Deno.writeFile(`${dir.path}/p.yaml`, Uint8Array.from(text, (one) => one.charCodeAt(0)));
  assertStringIncludes((await pinnace("validate", dir.path)).stdout, "save it as UTF-8");
  assertEquals(await factsOf(text), await factsOf(service("80/HTTP")));
});

Deno.test("remedies: the placeholder for a server name is refused wherever it is pasted", async () => {
  const policy =
    "trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, tls: { mode: SIMPLE, " +
    "sni: vm.example, subjectAltNames: [NAME] } }] }";
  const files = [
    internal("80:8443/HTTP", MACHINE, "tls: { sni: NAME }"),
    internal("80:8443/HTTP", MACHINE, policy),
    service("80:8443/HTTP") + rule("trafficPolicy: { tls: { mode: SIMPLE, sni: NAME } }"),
  ];
  for (const text of files) {
    const { message } = (await refusals(text)).find(({ rule }) => rule === "pinnace/tls-name");
    assertEquals(message, "NAME is only a placeholder");
  }
});

Deno.test("remedies: no finding for gRPC clients advises to remove a port's TLS", async () => {
  const hints = (await findings(service("80:8443/HTTP") + rule(SIMPLE), "grpc"))
    .filter(({ rule }) => rule === "view/unserved-traffic").map(({ hint }) => hint);
  assertEquals(hints, [
    "set it up in these clients, or give them a sidecar that istiod configures",
  ]);
});
