/** Tests configs that include Istio manifests, using the real converter. */
import { assert, assertEquals } from "@std/assert";
import { localCollections } from "../../../lib/core/snapshot/snapshot.ts";
import { Case, entry } from "./testdata/manifest_case.ts";

const GATEWAY = `apiVersion: networking.istio.io/v1
kind: Gateway
metadata: { name: g, namespace: edge }
spec: { selector: { istio: edge }, servers: [{ hosts: ["*"], port: { number: 80, name: http, protocol: HTTP } }] }
`;

Deno.test("manifests: reads multi-document YAML, JSON and lists; skips empty documents", () => {
  using conf = new Case({
    "istio/a.yaml": `---\n${entry("a", "a.example.com")}---\n---\n${GATEWAY}---\n`,
    "istio/b.json": JSON.stringify({
      apiVersion: "v1",
      kind: "List",
      items: [
        {
          apiVersion: "networking.istio.io/v1beta1",
          kind: "ServiceEntryList",
          metadata: { resourceVersion: "1" },
          items: [{ metadata: { name: "b" }, spec: { hosts: ["b.example.com"] } }],
        },
        {
          apiVersion: "security.istio.io/v1",
          kind: "PeerAuthentication",
          metadata: { name: "p", namespace: "shop" },
        },
      ],
    }),
  });
  assertEquals(conf.load().findings, []);
  assertEquals(conf.objects, [
    "ServiceEntry default/a",
    "ServiceEntry default/b",
    "Gateway edge/g",
    "PeerAuthentication shop/p",
  ]);
});

Deno.test("manifests: can share a file with services", () => {
  using conf = new Case({
    "istio/a.yaml":
      `services: [{ name: ours, ports: ["80/HTTP"], endpoints: [10.0.0.1] }]\n---\n${GATEWAY}`,
  });
  assertEquals(conf.load().findings, []);
  assertEquals(conf.objects, ["ServiceEntry default/ours", "Gateway edge/g"]);
});

Deno.test("manifests: locates findings in every document and list item", () => {
  using conf = new Case({
    "istio/a.yaml": `${GATEWAY}---
apiVersion: v1
kind: List
items:
  - apiVersion: networking.istio.io/v1
    kind: Gateway
    metadata: { name: h }
    spec:
      selectr: {}
  - apiVersion: networking.istio.io/v9
    kind: Gateway
    metadata: { name: i }
`,
  });
  conf.load();
  assertEquals(conf.findings().map((line) => line.replace(/: error: .*\[/, " [")), [
    "istio/a.yaml:13:7 [pinnace/unknown-field]",
    "istio/a.yaml:14:5 [pinnace/manifest-kind]",
  ]);
});

Deno.test("manifests: a broken file keeps its last good objects across a restart", () => {
  using conf = new Case({ "istio/a.yaml": GATEWAY, "istio/b.yaml": entry("b", "b.example.com") });
  conf.load();
  const broken = `${GATEWAY}---\n${
    GATEWAY.replace("servers", "srvers").replace("name: g", "name: h")
  }`;
  const both = ["ServiceEntry default/b", "Gateway edge/g"];
  assertEquals(conf.load({ "istio/a.yaml": broken }).kept, ["istio/a.yaml"]);
  assertEquals(conf.objects, both);
  conf.restart();
  assertEquals(conf.load().kept, ["istio/a.yaml"]);
  assertEquals(conf.objects, both);
  assertEquals(conf.load({ "istio/a.yaml": GATEWAY }).kept, []);
  assertEquals(conf.objects, both);
});

Deno.test("manifests: a file that is left with only comments needs an explicit empty list", () => {
  using conf = new Case({ "istio/a.yaml": GATEWAY });
  conf.load();
  conf.load({ "istio/a.yaml": "# apiVersion: v1\n" });
  assertEquals(conf.objects, ["Gateway edge/g"]);
  assertEquals(conf.findings().length, 1);
  assert(
    conf.findings()[0]!.includes("manifests are missing, but the file previously had 1 object"),
  );
  conf.load({ "istio/a.yaml": "{ apiVersion: v1, kind: List, items: [] }\n" });
  assertEquals(conf.objects, []);
  assertEquals(conf.findings(), []);
});

Deno.test("manifests: deleting a file removes its objects", () => {
  using conf = new Case({ "istio/a.yaml": GATEWAY, "istio/b.yaml": entry("b", "b.example.com") });
  conf.load();
  conf.remove("istio/a.yaml");
  const { causes } = conf.load();
  assertEquals(causes, [{ kind: "file", name: "istio/a.yaml", what: "removed" }]);
  assertEquals(conf.objects, ["ServiceEntry default/b"]);
});

Deno.test("manifests: duplicate names and hosts conflict, including with services", () => {
  using conf = new Case({
    "c.yaml": "include: [istio/]\nservices: [{ name: ours, ports: ['80/HTTP'] }]\n",
    "istio/a.yaml": entry("a", "a.example.com"),
  });
  conf.load();
  const cases = {
    [entry("a", "b.example.com")]:
      "2 objects produce a ServiceEntry named default/a; conflicts with ServiceEntry default/a in istio/a.yaml",
    [entry("b", "A.example.com")]:
      "2 objects in namespace default have the host a.example.com with port 80; conflicts with ServiceEntry default/a in istio/a.yaml",
    [entry("ours", "b.example.com")]:
      "2 objects produce a ServiceEntry named default/ours; conflicts with item 1 in c.yaml",
    [entry("b", "ours.default.svc.cluster.local")]:
      "2 objects in namespace default have the host ours.default.svc.cluster.local with port 80; conflicts with item 1 in c.yaml",
  };
  for (const [text, message] of Object.entries(cases)) {
    conf.load({ "istio/b.yaml": text });
    const [place] = conf.findings().filter((line) => line.startsWith("istio/b.yaml:"));
    assert(place?.includes(message), `${conf.findings().join("\n")}`);
    assertEquals(conf.objects, ["ServiceEntry default/a", "ServiceEntry default/ours"]);
  }
});

Deno.test("manifests: conflict with generated objects of the same kind and name", () => {
  using conf = new Case({
    "c.yaml": `include: [istio/]
services:
  - { name: s, ports: ["80/HTTP"], endpoints: [{ address: 10.0.0.1, labels: { version: v1 } }], split: { v1: 100 } }
`,
    "istio/a.yaml": `apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: s }
spec: { hosts: [x.example.com], http: [{ route: [{ destination: { host: s } }] }] }
`,
  });
  conf.load();
  assert(conf.findings().some((line) => line.includes("produce a VirtualService named default/s")));
});

Deno.test("manifests: does not resend unchanged objects or reparse unchanged files", () => {
  using conf = new Case({
    "istio/a.yaml": `${GATEWAY}---\n${entry("a", "a.example.com")}`,
    "istio/b.yaml": entry("b", "b.example.com"),
  });
  conf.load();
  const result = conf.load({ "istio/a.yaml": `${GATEWAY}---\n${entry("a", "x.example.com")}` });
  assertEquals(result.changes.map(({ kind, names }) => [kind, ...names]), [
    ["ServiceEntry", "default/a"],
    ["Manifest", "ServiceEntry default/a"],
  ]);
  assertEquals(result.stats.filesParsed, 1);
  assertEquals(result.stats.manifests, 3);
});

Deno.test("manifests: are analysed together with generated objects", () => {
  using conf = new Case({
    "c.yaml":
      "include: [istio/]\nservices: [{ name: ours, ports: ['80/HTTP'], endpoints: [10.0.0.1] }]\n",
    "istio/a.yaml": `apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: v }
spec:
  hosts: [a.example.com]
  http:
    - route:
        - { destination: { host: ours, port: { number: 81 } }, weight: 50 }
        - { destination: { host: theirs.example.com }, weight: 50 }
`,
  });
  conf.load();
  assertEquals(conf.findings().map((line) => line.replace(/: warning: .*\[/, " [")), [
    "istio/a.yaml:9:28 [pinnace/unknown-host]",
    "istio/a.yaml:8:48 [pinnace/unknown-port]",
  ]);
});

Deno.test("manifests: count among a snapshot's local objects", () => {
  using conf = new Case({ "istio/a.yaml": `${GATEWAY}---\n${entry("a", "a.example.com")}` });
  conf.load();
  const own = localCollections(conf.snapshot);
  assertEquals([...own.values()].reduce((sum, { size }) => sum + size, 0), 2);
});

Deno.test("manifests: rejects and locates scalars that YAML 1.1 reads differently", () => {
  const cases = {
    "enabled: yes": "7:14: error: unquoted `yes` is ambiguous: kubectl and Istio read it as true",
    "weight: 010":
      "7:13: error: unquoted `010` is ambiguous: kubectl and Istio read it as an octal number",
    "weight: 1_000":
      "7:13: error: unquoted `1_000` is ambiguous: kubectl and Istio read it as a YAML 1.1 number",
    "on: x": "7:5: error: unquoted `on` is ambiguous: kubectl and Istio read it as true",
  };
  for (const [line, message] of Object.entries(cases)) {
    using conf = new Case({
      "istio/a.yaml": `apiVersion: networking.istio.io/v1
kind: Gateway
metadata: { name: g }
spec:
  servers:
  - port:
    ${line}
`,
    });
    conf.load();
    assert(conf.findings()[0]?.includes(message), `${line}: ${conf.findings()[0]}`);
  }
});

Deno.test("manifests: accepts ambiguous scalars in quotes and in service files", () => {
  using conf = new Case({
    "c.yaml": "include: [istio/]\nservices: [{ name: no, ports: ['80/HTTP'], endpoints: [] }]\n",
    "istio/a.yaml": GATEWAY.replace("{ name: g,", '{ name: g, labels: { a: "yes" },'),
  });
  assertEquals(conf.load().findings, []);
});

Deno.test("manifests: accepts an integer key only in canonical form", () => {
  const policy = (key: string) => `apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: { name: p }
spec: { selector: { matchLabels: { app: x } }, portLevelMtls: { ${key}: { mode: DISABLE } } }
`;
  using conf = new Case({ "istio/a.yaml": policy("8080") });
  assertEquals(conf.load().findings, []);
  conf.load({ "istio/a.yaml": policy("8080.0") });
  assert(conf.findings()[0]?.includes("key 8080.0 must be a string"), conf.findings()[0]);
});

Deno.test("manifests: warns about a TCP port that a service already uses", () => {
  using conf = new Case({
    "c.yaml":
      "include: [istio/]\nservices: [{ name: ours, ports: ['5432/TCP'], addresses: [], endpoints: [10.0.0.1] }]\n",
    "istio/a.yaml": entry("a", "a.example.com").replace(
      "80, name: http, protocol: HTTP",
      "5432, name: db, protocol: TCP",
    ),
  });
  conf.load();
  assertEquals(conf.findings().map((line) => line.replace(/; .*/, "")).slice(1), [
    "istio/a.yaml:6:11: warning: default/a: TCP port 5432 without an address is also used " +
    "by default/ours",
  ]);
});

Deno.test("manifests: ignores generateName next to a name and rejects it alone", () => {
  using conf = new Case({ "istio/a.yaml": entry("a-x1, generateName: a-", "a.example.com") });
  assertEquals(conf.load().findings, []);
  const { findings } = conf.load({
    "istio/a.yaml": entry("null, generateName: a-", "a.example.com"),
  });
  assertEquals(findings.map(({ rule }) => rule), ["pinnace/manifest-metadata"]);
});

Deno.test("manifests: does not treat a foreign kind ending in List as a list", () => {
  using conf = new Case({
    "istio/a.yaml": "{ apiVersion: example.com/v1, kind: AllowList, spec: {} }\n",
  });
  assertEquals(conf.load().findings.map(({ rule }) => rule), ["config/skipped-kinds"]);
});

Deno.test("manifests: locates an unrendered template", () => {
  using conf = new Case({
    "istio/a.yaml": `# {{ x }}\n${entry("{{ .Values.name }}", "a.example.com")}`,
  });
  conf.load();
  assert(
    conf.findings()[0]?.startsWith("istio/a.yaml:4:19: error: `{{` starts an unrendered template"),
    conf.findings()[0],
  );
});
