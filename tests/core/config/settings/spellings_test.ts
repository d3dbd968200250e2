import { assert, assertEquals, assertStrictEquals, assertStringIncludes } from "@std/assert";
import { Ajv } from "ajv";
import { wholeFileSchema } from "../../../../lib/core/config/settings/schema.ts";
import { respell } from "../../../../lib/core/config/settings/spellings.ts";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";
import { bindHost } from "../../../../lib/core/net/listen/bind_host.ts";
import { configJsonSchema } from "../../../../scripts/json_schema.ts";
import { loadTyped, typedCase, utf16 } from "../testdata/typed_config.ts";

const editorSchema = configJsonSchema();
const validate = new Ajv({ strictTypes: false }).compile(editorSchema);

function documentOf(yaml: string): unknown {
  const parsed = parse(yaml);
  assert(parsed.ok, yaml);
  return parsed.documents.get(0);
}

const service = (keys: string) => `services: [{ name: a, ports: [80], ${keys} }]`;
const backed = (keys: string) => service(`endpoints: [10.0.0.1], ${keys}`);
const listener = (keys: string) => `listen: [{ address: "127.0.0.1:1", ${keys} }]`;
const versions = "endpoints: [{ address: 10.0.0.1, labels: { version: a } }, " +
  "{ address: 10.0.0.2, labels: { version: b } }]";

const SAME: readonly (readonly [typed: string, plain: string])[] = [
  ["listen: 127.0.0.1:1", "listen: [127.0.0.1:1]"],
  ["listen: { address: 127.0.0.1:1 }", "listen: [127.0.0.1:1]"],
  ["sinks: a:1", "sinks: [a:1]"],
  ["sinks: { kubernetes: { namespaces: a } }", "sinks: [{ kubernetes: { namespaces: [a] } }]"],
  ["include: more.yaml", "include: [more.yaml]"],
  ["include: { xds: a:1, namespaces: a }", "include: [{ xds: a:1, namespaces: [a] }]"],
  ["peers: { match: {}, as: Envoy }", "peers: [{ match: {}, as: envoy }]"],
  ["defaults: { exportTo: . }", "defaults: { exportTo: [.] }"],
  [listener("tls: t, allow: a.example"), listener("tls: t, allow: [a.example]")],
  [
    listener("allow: { anyone: true, kinds: serviceentry }"),
    listener("allow: [{ anyone: true, kinds: [ServiceEntry] }]"),
  ],
  [
    "receive: { address: 127.0.0.1:1, from: a, merge: Refuse, warmup: Unlimited }",
    "receive: { address: 127.0.0.1:1, from: [a], merge: refuse, warmup: unlimited }",
  ],
  [
    "sinks: { address: a:1, collections: istio/networking/v1alpha3/ServiceEntries }",
    "sinks: [{ address: a:1, collections: [istio/networking/v1alpha3/serviceentries] }]",
  ],
  ["log: { level: INFO, format: JSON }", "log: { format: json }"],
  ["log:\ndefaults:\npush:\nlimits:\nwatch:\nenvoy:\nmcp:", "log: {}"],
  ["push: { waves: }", "push: { waves: {} }"],
  ["push: { guard: 33.3% }", "push: { guard: 0.333 }"],
  ["push: { waves: { hold: 1d12h } }", "push: { waves: { hold: 36h } }"],
  ["limits: { file: 16Mi, message: 32MB }", "limits: { file: 16MiB, message: 32000000B }"],
  ["instance: edge-${SITE}", "instance: edge-fra"],
  ["instance: ${UNSET:-a}-${EMPTY:-b}-${SITE:-c}", "instance: a-b-fra"],
  ["x-a: &a { level: warn }\nx-b:\n$schema: s\nlog: *a", "log: { level: warn }"],
  ["services: { name: a, ports: 80, endpoints: 10.0.0.1 }", backed("")],
  [service("endpoints: { address: 10.0.0.1, labels: }"), backed("")],
  [
    backed("hosts: a.example, addresses: [], exportTo: ."),
    backed("hosts: [a.example], addresses: [], exportTo: [.]"),
  ],
  [backed("resolution: static, location: mesh_internal"), backed("location: MESH_INTERNAL")],
  [backed("annotations: , labels: , subsets: "), backed("")],
  [service('endpoints: "${BACKEND}"'), backed("")],
  [
    service("endpoints: 10.0.0.1:81"),
    service("endpoints: [{ address: 10.0.0.1, ports: { tcp-80: 81 } }]"),
  ],
  [
    service(`${versions}, split: { a: 80%, b: 20% }`),
    service(`${versions}, split: { a: 80, b: 20 }`),
  ],
  ["sinks: [\n  a:1, # first\n]\n", "sinks: [a:1]"],
];

Deno.test("spellings: each is stored like its plain form, and the editor schema accepts both", () => {
  for (const [typed, plain] of SAME) {
    const [actual, expected] = [loadTyped(typed), loadTyped(plain)];
    assert(actual.ok && expected.ok, `${typed}: ${actual.findings} ${expected.findings}`);
    assertEquals(JSON.stringify(actual.stored), JSON.stringify(expected.stored), typed);
    assert(validate(documentOf(typed)) && validate(documentOf(plain)), typed);
  }
});

Deno.test("spellings: a plain form is not copied", () => {
  for (const [, plain] of SAME) {
    const document = documentOf(plain);
    assertStrictEquals(respell(wholeFileSchema, document), document, plain);
  }
});

Deno.test("spellings: the loader and the editor schema reject a blank that could do harm", () => {
  const refused = [
    ...["services", "sinks", "include", "listen", "peers", "receive", "admin", "verify", "alerts"]
      .flatMap((key) => [`${key}:`, `${key}: ""`, `${key}: {}`]),
    ...["tls", "allow", "jwt", "tokens"].flatMap((key) => [
      listener(`${key}: `),
      `admin: { address: 127.0.0.1:1, ${key}: }`,
    ]),
    ...["tls", "from", "jwt", "tokens"].map((key) => `receive: { address: 127.0.0.1:1, ${key}: }`),
    "sinks: [{ address: a:1, tls: }]",
    "sinks: [{ kubernetes: }]",
    "sinks: [{ kubernetes: { namespaces: } }]",
    "peers: [{ match: }]",
    "peers: [{ match: { annotations: } }]",
    "peers: [{ match: { metadata: } }]",
    "peers: [{ match: {}, labels: }]",
    "peers: [{ match: {}, namespaces: }]",
    "defaults: { exportTo: }",
    service("endpoints: "),
    service("endpoints: {}"),
    service("workloadSelector: "),
    service("workloadSelector: { labels: }"),
    backed("split: "),
    backed("subjectAltNames: "),
    backed('subjectAltNames: "a, b"'),
    backed("x-a: 1"),
    "log: { level: loud }",
    "limits: { file: 16m }",
    "push: { guard: 101% }",
  ];
  for (const yaml of refused) {
    assertEquals([loadTyped(yaml).ok, validate(documentOf(yaml))], [false, false], yaml);
  }
});

Deno.test("spellings: the editor schema still lists the values of an enum", () => {
  const level = JSON.stringify((editorSchema.properties as Record<string, unknown>).log);
  assertStringIncludes(level, '{"enum":["debug","info","warn","error"]}');
});

Deno.test("spellings: an error in a single item has the item's position", () => {
  const positions = (yaml: string) => loadTyped(yaml).findings.map((line) => line.split(": ")[0]);
  assertEquals(positions("sinks:\n  address: a:1\n  wave: 0\n  collections: x\n"), [
    "c.yaml:4:3",
    "c.yaml:3:3",
  ]);
  assertEquals(positions("services:\n  name: a\n  ports:\n    name: x\n    number: 0\n"), [
    "c.yaml:5:5",
  ]);
});

Deno.test("spellings: a file that is cut off after any key keeps its last good content", () => {
  const whole = "defaults:\n  namespace: shop\nservices:\n  - name: a\n    ports: 80\n" +
    "    endpoints: 10.0.0.1\n    annotations:\n      a: b\n    labels:\n      # note\n      c: d\n" +
    "  - { name: b, ports: 80, endpoints: 10.0.0.1 }\nlog:\n  level: warn\n";
  for (const { index, 0: end } of whole.matchAll(/:\n(?: *#.*\n)?/g)) {
    using config = typedCase({ "c.yaml": whole });
    config.load();
    const cut = whole.slice(0, index + end.length);
    config.folder.replace("c.yaml", cut);
    assertEquals(config.names(), ["a", "b"], cut);
    assertEquals([config.last!.ok, config.last!.settings!.log.level], [false, "warn"], cut);
  }
  using config = typedCase({ "c.yaml": whole });
  config.load();
  config.folder.replace("c.yaml", whole.replace("\n  level: warn", ""));
  config.load();
  assertStringIncludes(config.findings()[0]!, "ends after `log:`; if the file is complete, remove");
  config.folder.replace("c.yaml", whole.replace("\n  level: warn", " {}"));
  assert(config.load().ok);
});

Deno.test("spellings: a manifest may still get shorter and end with a blank key", () => {
  const head = "log: {}\n---\napiVersion: networking.istio.io/v1\nkind: DestinationRule\n" +
    "spec: { host: a.example }\nmetadata:\n  name: a\n  labels:\n";
  using config = typedCase({ "c.yaml": `${head}    a: b\n` });
  config.load();
  config.folder.replace("c.yaml", head);
  assert(config.load().ok, config.findings().join());
});

Deno.test("x- keys: every file may have the same one, and a changed anchor takes effect", () => {
  const file = (name: string, port: number) =>
    `x-common: &common\n  ports: ${port}\n  endpoints: 10.0.0.1\nservices:\n` +
    `  - name: ${name}\n    <<: *common\n`;
  using config = typedCase({
    "main/a.yaml": `${file("a", 80)}include: ../c.yaml\n`,
    "main/b.yaml": file("b", 81),
    "c.yaml": file("c", 82),
  }, "main");
  const ports = () =>
    config.load().ok && config.reader.services.map((s) => s.service.ports[0]!.number);
  assertEquals(ports(), [80, 81, 82]);
  assert(!JSON.stringify([config.last!.settings, config.reader.written]).includes("x-common"));
  config.folder.replace("c.yaml", file("c", 83));
  assertEquals(ports(), [80, 81, 83]);
});

Deno.test("addresses: :port means all interfaces, unless an empty variable produced it", () => {
  const yaml = "listen: { address: :15010, insecure: true }\nadmin: false\n" +
    "peers: { match: { listener: :15010 } }";
  assertEquals(loadTyped(yaml).findings, []);
  assert(validate(documentOf(yaml)));
  for (const unsafe of ["listen: :15010", "receive: :9901", "listen: ${ANYWHERE}"]) {
    assertStringIncludes(loadTyped(unsafe).findings[0]!, "[config/security]");
  }
  assertStringIncludes(loadTyped("admin: :15014").findings[0]!, "warning: `admin` is reachable");
  assert(!loadTyped('listen: { address: "${EMPTY}:15010", insecure: true }').ok);
});

Deno.test("addresses: a listener without a host binds to a wildcard address", () => {
  assert(["::", "0.0.0.0"].includes(bindHost("")));
  assertEquals(bindHost("127.0.0.1"), "127.0.0.1");
});

Deno.test("variables: a default cannot hold a secret", () => {
  const sink = (keys: string) => `sinks: { address: 127.0.0.1:1, ${keys} }`;
  const secrets = [
    sink('headers: { authorization: "Bearer ${SITE:-hunter2}" }'),
    sink('headers: { cookie: "a=${SITE}; b=${UNSET:-hunter2}" }'),
    sink('proxy: "http://u:${SITE:-hunter2}@p:1"'),
    sink('proxy: "http://${UNSET:-u:hunter2}@p:1"'),
    sink('proxy: "${UNSET:-http://u:hunter2@p:1}"'),
    'alerts: { webhook: "https://a.example/?token=${SITE:-hunter2}" }',
    'alerts: { webhook: "${UNSET:-https://a.example/?token=hunter2}" }',
    'alerts: { webhook: "https://${SITE:-u:hunter2@a.example}/" }',
  ];
  for (const yaml of secrets) {
    const { ok, findings } = loadTyped(yaml);
    assert(!ok && !findings.join().includes("hunter2"), yaml);
    assertStringIncludes(findings[0]!, "without a default");
  }
  const harmless = 'proxy: "http://${UNSET:-u}:${SITE}@${UNSET:-p}:1", ' +
    'tls: true, headers: { authorization: "Bearer ${UNSET:-}", x-site: "${UNSET:-fra}" }';
  assert(loadTyped(sink(harmless)).ok);
});

Deno.test("variables: a setting that does not expand them gets a warning", () => {
  const { ok, findings } = loadTyped(
    'sinks: { kubernetes: { owner: "${SITE}", kubeconfig: "${SITE}" } }\n' +
      'peers: { match: { id: "${SITE}-*" } }\ninclude: "xds://${SITE}:1"',
  );
  assert(ok);
  assertEquals(findings.map((line) => /warning: (`\w+`) contains a variable/.exec(line)?.[1]), [
    "`owner`",
    "`id`",
  ]);
});

Deno.test("UTF-16: has the content, positions and truncation checks of UTF-8", () => {
  const whole = `# größe 😀\r\n${backed("annotations: { a: é😀 }")}\r\nlog: { level: warn }\r\n`;
  const wrong = whole.replace("warn", "loud");
  for (const order of ["le", "be"] as const) {
    const bytes = utf16(`\ufeff${whole}`, order);
    assertEquals(loadTyped(bytes), loadTyped(whole));
    assertEquals(loadTyped(utf16(`\ufeff${wrong}`, order)), loadTyped(wrong));
    using config = typedCase({ "c.yaml": bytes });
    config.load();
    // The first four bytes are only the final CRLF.
    for (let lost = 5; lost < 40; lost++) {
      config.folder.write("c.yaml", bytes.subarray(0, -lost));
      assert(!config.load().ok, `${order} without ${lost} bytes`);
    }
  }
});

Deno.test("skipped objects: their keys and scalars do not make a file invalid", () => {
  const foreign =
    "{ apiVersion: v1, kind: ConfigMap, data: { on: 0644, 1.5: a, true: b, c: 1, c: 2 } }";
  const istio = (port: string) =>
    "{ apiVersion: networking.istio.io/v1, kind: ServiceEntry, metadata: { name: a }, spec: " +
    `{ hosts: [a.example], resolution: DNS, ports: [{ name: a, number: ${port} }] } }`;
  const layouts = [
    (port: string) => `${foreign}\n---\n${istio(port)}\n---\n${foreign}\n`,
    (port: string) => `items: [${foreign}, ${istio(port)}]\nkind: List\napiVersion: v1\n`,
  ];
  for (const layout of layouts) {
    assert(loadTyped(layout("80")).ok);
    assertStringIncludes(loadTyped(layout("080")).findings[0]!, "unquoted `080` is ambiguous");
  }
});
