import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ConfigReader } from "../../../lib/core/config/load.ts";
import type { McpSinkSettings } from "../../../lib/base/model/settings.ts";
import { PLAIN_CONVERTER } from "./testdata/plain_converter.ts";
import { TempFolder } from "./testdata/temp_folder.ts";
import { Case, seedOf, service, services } from "./testdata/load_case.ts";
import { basename } from "node:path";
import { makeFifo } from "../../fifo.ts";
import { stub } from "../../stub.ts";
import { fullTest } from "../../scale.ts";

Deno.test("load: reports a missing config path as unusable", () => {
  using none = new Case({});
  const result = none.load();
  assertEquals([result.ok, result.usable, result.changes.length], [false, false, 0]);
  assertEquals(none.findings(), [
    "c.yaml: error: c.yaml does not exist; check the path [config/read]",
  ]);
  assertEquals(result.watch, [none.folder.at("c.yaml")]);
});

Deno.test("load: reports an empty folder as unusable", () => {
  using none = new Case({ "conf/.hidden.yaml": services("a"), "conf/notes.txt": "x" }, "conf");
  assertEquals(none.load().usable, false);
  assertStringIncludes(none.findings()[0]!, "folder conf contains no configuration files");
});

Deno.test("load: reads a folder's yaml, yml and json files, but no subfolders or dotfiles", () => {
  using conf = new Case({
    "conf/a.yaml": services("a"),
    "conf/b.yml": services("b"),
    "conf/c.json": `{"services":[{"name":"c","ports":["80"],"endpoints":["10.0.0.1"]}]}`,
    "conf/.d.yaml": services("d"),
    "conf/sub/e.yaml": services("e"),
    "conf/f.txt": services("f"),
  }, "conf");
  assertEquals(conf.names(), ["a", "b", "c"]);
  assertEquals(conf.last!.findings.map(({ rule }) => rule), ["config/subfolders"]);
  assertEquals(conf.reader.services.map(({ file }) => file), ["a.yaml", "b.yml", "c.json"]);
});

Deno.test("load: settings can be split across files, but each appears only once", () => {
  using conf = new Case({
    "conf/a.yaml": "instance: edge\n",
    "conf/b.yaml": "defaults: { namespace: shop }\n",
    "conf/c.yaml": services("c"),
  }, "conf");
  conf.load();
  assertEquals(conf.last?.settings?.instance, "edge");
  assertEquals(conf.reader.services[0]?.name, "shop/c");

  conf.folder.write("conf/d.yaml", `instance: other\n${services("d")}`);
  assertEquals(conf.names(), ["c"]);
  assertEquals(conf.last?.settings?.instance, "edge", "keeps the last good value");
  assertEquals(
    conf.findings(),
    [
      "conf/a.yaml:1:1: error: `instance` is also set in d.yaml; set it in one file only " +
      "[config/duplicate-setting]",
      "conf/d.yaml:1:1: error: `instance` is also set in a.yaml; set it in one file only " +
      "[config/duplicate-setting]",
    ].map((line, index) => index === 0 ? line.replace(":1:1", ":1:1") : line),
  );
  conf.folder.write("conf/d.yaml", services("d"));
  assertEquals(conf.names(), ["c", "d"]);
  assertEquals(conf.last?.ok, true);
});

const BROKEN: Readonly<Record<string, { content: string | Uint8Array; says: RegExp }>> = {
  "is empty": { content: "", says: /^b\.yaml: error: file is empty.*services: \[\]/ },
  "contains only comments": { content: "# nothing\n", says: /file is empty/ },
  "contains null": { content: "---\n", says: /file is empty/ },
  "is a list": {
    content: "- name: b\n",
    says: /must be a mapping, not a list; add `services:` above/,
  },
  "is a string": { content: "hello\n", says: /must be a mapping, not "hello"/ },
  "has no services key": {
    content: "{}\n",
    says: /`services` is required/,
  },
  "has an empty services key": {
    content: "services:\n",
    says: /^b\.yaml:1:1: error: `services` is empty/,
  },
  "has a duplicate key": {
    content: `${services("b")}services: []\n`,
    says: /^b\.yaml:3:1: error: duplicate key in mapping/,
  },
  "contains two documents": {
    content: `${services("b")}---\n${services("x")}`,
    says: /^b\.yaml:4:1: error: file has more than one document that is not an Istio manifest/,
  },
  "is indented with a tab": {
    content: "services:\n\t- name: b\n",
    says: /^b\.yaml:2:1: error: tab characters/,
  },
  "is truncated inside a bracket": {
    content: "services:\n  - { name: bb, ports: [80",
    says: /^b\.yaml:2:\d+: error: .*flow/,
  },
  "is not UTF-8": {
    content: new Uint8Array([...new TextEncoder().encode("services: []\n# "), 0xff, 10]),
    says: /^b\.yaml: error: file is not UTF-8 text; save it as UTF-8/,
  },
  "is truncated UTF-16": {
    content: new Uint8Array([0xff, 0xfe, 0x61]),
    says: /^b\.yaml: error: file is not UTF-8 text; save it as UTF-8/,
  },
  "contains a NUL": {
    content: "services: []\0\n",
    says: /^b\.yaml: error: file is not UTF-8 text; save it as UTF-8/,
  },
  "has an unknown tag": { content: "services: !list []\n", says: /unknown .* tag/ },
  "is an Istio manifest": {
    content: "apiVersion: networking.istio.io/v1\nkind: Sidecar\nmetadata: { name: s }\n" +
      "spec: { egress: [{ hosts: [./*] }] }\n",
    says: /`services` is missing, but the file previously had 1 service/,
  },
  "has an invalid manifest": {
    content: `${services("b")}---\nkind: Gateway\napiVersion: networking.istio.io/v1\n` +
      "metadata: { name: g }\nspec:\n  servers: []\n  selectr: {}\n",
    says: /^b\.yaml:9:3: error: default\/g: .*selectr.*did you mean selector\?/,
  },
  "contains a setting": {
    content: `${services("b")}listen: []\n`,
    says: /^b\.yaml:3:1: error: `listen` is not allowed here/,
  },
  "has a malformed service": {
    content: `${services("b", "x")}  - { name: y }\n`,
    says: /^b\.yaml:4:5: error: `ports` is required/,
  },
  "has a service that violates a rule": {
    content: `services:\n${service("b")}${service("x", ", labels: { error: so }")}`,
    says: /^b\.yaml:3:\d+: error: default\/x: so \[test\/label\]/,
  },
  "has a recursive alias": {
    content: "services: &a [*a]\n",
    says: /an alias refers to a node that contains it/,
  },
  "expands too far through aliases": {
    content: "x0: &x0 [a, a, a, a, a, a, a, a, a, a]\n" +
      Array.from({ length: 9 }, (_, i) => `x${i + 1}: &x${i + 1} [${`*x${i}, `.repeat(10)}]\n`)
        .join(""),
    says: /aliases expand the file to more than/,
  },
  "is nested too deeply": { content: `services: ${"[".repeat(5000)}`, says: /nesting exceeded/ },
};

for (const [how, { content, says }] of Object.entries(BROKEN)) {
  Deno.test(`load: a file that ${how} keeps its last good content; others update`, () => {
    using conf = new Case({
      "c.yaml": "include: [a.yaml, b.yaml]\n",
      "a.yaml": services("a"),
      "b.yaml": services("b"),
    });
    assertEquals(conf.names(), ["a", "b"]);
    conf.folder.write("b.yaml", content);
    conf.folder.write("a.yaml", services("a", "c"));
    assertEquals(conf.names(), ["a", "b", "c"]);
    assertEquals([conf.last?.ok, conf.last?.usable, conf.last?.kept], [false, true, ["b.yaml"]]);
    assertMatch(conf.findings()[0]!, says);
    conf.folder.write("b.yaml", services("d"));
    assertEquals(conf.names(), ["a", "c", "d"]);
    assertEquals(
      [conf.last?.ok, conf.findings()],
      [true, []],
      "findings clear once the file is fixed",
    );
  });
}

Deno.test("load: says where a misplaced key belongs", () => {
  using conf = new Case({
    "c.yaml": `services:
  - name: a
    ports: [80, { number: 81, endpoints: [] }]
    drain: true
    endpoints: [{ address: 10.0.0.1, addresses: [10.0.0.2], failover: [eu] }]
    targetPort: 81
`,
  });
  conf.load();
  assertEquals(conf.findings(), [
    "c.yaml:3:31: error: unknown key `endpoints`; `endpoints` belongs to the service [config/unknown-key]",
    "c.yaml:5:38: error: unknown key `addresses`; remove it; an endpoint has one `address` [config/unknown-key]",
    "c.yaml:5:61: error: unknown key `failover`; `failover` belongs to the service [config/unknown-key]",
    "c.yaml:4:5: error: unknown key `drain`; `drain` belongs to an endpoint [config/unknown-key]",
    "c.yaml:6:5: error: unknown key `targetPort`; it is part of each port: write `ports: [80:81/TCP]` [config/unknown-key]",
  ]);
});

Deno.test("load: accepts a byte order mark, CRLF and document markers", () => {
  using conf = new Case({
    "c.yaml":
      "\ufeff---\r\nservices:\r\n  - name: a\r\n    ports: [80]\r\n    prots: []\r\n...\r\n",
  });
  conf.load();
  assertEquals(conf.findings(), [
    "c.yaml:5:5: error: unknown key `prots`; did you mean `ports`? [config/unknown-key]",
  ]);
  conf.folder.write(
    "c.yaml",
    "\ufeff---\r\nservices:\r\n  - name: a\r\n    ports: [80]\r\n...\r\n",
  );
  assertEquals(conf.names(), ["a"]);
});

Deno.test("load: supports anchors and merge keys", () => {
  using conf = new Case({
    "c.yaml": "services:\n  - &a { name: a, ports: [80], endpoints: [10.0.0.1] }\n" +
      "  - { <<: *a, name: b }\n",
  });
  assertEquals(conf.names(), ["a", "b"]);
});

Deno.test("load: a file truncated mid-line keeps its last good content even if it parses", () => {
  const whole = "services:\n  - name: a\n    ports: [80]\n  - name: bravo\n    ports: [80]\n";
  using conf = new Case({ "c.yaml": whole });
  assertEquals(conf.names(), ["a", "bravo"]);
  conf.folder.write("c.yaml", whole.slice(0, whole.indexOf("  - name: bravo") - 1));
  assertEquals(conf.names(), ["a", "bravo"]);
  assertStringIncludes(conf.findings().at(-1)!, "file looks truncated");
  conf.folder.write("c.yaml", whole.slice(0, whole.indexOf("  - name: bravo")));
  assertEquals(conf.names(), ["a"], "a trailing newline confirms the content");
});

Deno.test("load: rejects a file that lost a service and its trailing newline", () => {
  const text = (port: number, more = "\n") =>
    `services:\n  - name: a\n    endpoints: []\n    ports: [${port}]\n` +
    `  - name: b\n    endpoints: []\n    ports: [80]${more}`;
  using conf = new Case({ "c.yaml": text(80) });
  assertEquals(conf.names(), ["a", "b"]);
  const unended = [
    "c.yaml: error: file looks truncated: it lost a resource and its final newline; if the file " +
    "is complete, add a newline at its end [config/cut-off]",
  ];
  conf.folder.write("c.yaml", text(81).slice(0, text(81).indexOf("  - name: b") - 1));
  assertEquals([conf.names(), conf.findings()], [["a", "b"], unended]);
  conf.folder.write("c.yaml", text(81, "\n    addresses: [192.0.2.1]"));
  assertEquals([conf.names(), conf.findings()], [["a", "b"], []], "nothing is removed");
  conf.folder.write("c.yaml", text(80));
  conf.load();
  conf.folder.write("c.yaml", text(80, ""));
  assertEquals([conf.names(), conf.findings()], [["a", "b"], []], "nothing is missing");
  conf.folder.write("c.yaml", text(81, ""));
  assertEquals(
    [conf.names(), conf.findings()],
    [["a", "b"], []],
    "the previous content had no trailing newline either",
  );
});

Deno.test("load: only an explicit empty list removes all services", () => {
  using conf = new Case({ "c.yaml": `instance: x\n${services("a")}` });
  assertEquals(conf.names(), ["a"]);
  conf.folder.write("c.yaml", "instance: x\n");
  assertEquals(conf.names(), ["a"]);
  conf.folder.write("c.yaml", `instance: x\n${services()}`);
  assertEquals(conf.names(), []);
  assertEquals(conf.last?.changes.map(({ kind, removed }) => [kind, removed]), [
    ["ServiceEntry", ["default/a"]],
    ["Service", ["default/a"]],
  ]);
});

Deno.test("load: restores a broken file's services from the seed at startup", () => {
  using before = new Case({
    "c.yaml": "instance: edge\ninclude: [services/]\n",
    "services/a.yaml": services("a1", "a2"),
    "services/b.yaml": services("b"),
  });
  before.load();
  const seed = seedOf(before);

  using after = new Case(
    {
      "c.yaml": "instance: edge\ninclude: [services/]\n",
      "services/a.yaml": "services: [",
      "services/b.yaml": services("b", "c"),
    },
    "c.yaml",
    seed,
  );
  assertEquals(after.names(), ["a1", "a2", "b", "c"]);
  assertEquals([after.last?.usable, after.last?.kept], [true, ["services/a.yaml"]]);
  after.folder.write("services/a.yaml", services("a1"));
  assertEquals(after.names(), ["a1", "b", "c"]);
});

Deno.test("load: restores settings and include from the seed if the main file is broken", () => {
  using before = new Case({
    "c.yaml": `instance: edge\ninclude: [services/]\nlisten: [127.0.0.1:7000]\n${services("main")}`,
    "services/a.yaml": services("a"),
  });
  before.load();
  using after = new Case(
    { "c.yaml": "instance: [", "services/a.yaml": services("a", "b") },
    "c.yaml",
    seedOf(before),
  );
  assertEquals(after.names(), ["a", "b", "main"]);
  assertEquals(after.last?.settings, before.last?.settings);
  after.folder.write("services/a.yaml", services("a"));
  assertEquals(after.names(), ["a", "main"], "the seed also applies to later loads");
  assertEquals(after.last?.settings, before.last?.settings);
  after.folder.write("c.yaml", "instance: new\ninclude: []\nservices: []\n");
  assertEquals(after.names(), []);
  assertEquals(after.last?.settings?.instance, "new");
});

Deno.test("load: restores listeners, sinks, sources and peers from the seed", () => {
  const settings = `
include: [services/, "xds://127.0.0.1:7001"]
listen: [{ address: "0.0.0.0:7002", tls: server, allow: [a.example] }]
sinks: [{ address: "a:1", tls: true, tokenFile: t, collections: [], wave: 1 }]
receive: { address: "127.0.0.1:7003", keep: 1h, from: [edge], tokens: { edge: t } }
peers: [{ match: { id: "a*" }, as: grpc, namespaces: [shop] }]
`;
  using before = new Case({ "c.yaml": settings, "services/a.yaml": services("a") });
  before.load();
  assertEquals(before.findings(), []);
  const { pull, receive, peers } = before.last!.settings!;
  assertEquals([pull.length, receive?.keep, peers.length], [1, 3_600_000, 1]);
  const broken = settings.replace("keep: 1h", "keep: 1ms");
  using after = new Case(
    { "c.yaml": broken, "services/a.yaml": services("a", "b") },
    "c.yaml",
    seedOf(before),
  );
  assertEquals(after.names(), ["a", "b"]);
  assertEquals(after.last?.settings, before.last?.settings);
  assertEquals(after.findings(), [
    "c.yaml:5:39: error: `keep` must be from 1s to 87600h [config/value]",
  ]);
  after.folder.write("c.yaml", settings.replace("7003", "7004"));
  assertEquals(after.names(), ["a", "b"]);
  assertEquals(after.last?.settings?.receive, { ...receive!, address: "127.0.0.1:7004" });
});

Deno.test("load: reports and drops a seeded service that fails validation", () => {
  using before = new Case({ "c.yaml": services("a", "b") });
  before.load();
  const seed = seedOf(
    before,
    (service) => service.name === "b" ? { ...service, labels: { error: "so" } } : service,
  );
  using after = new Case({ "c.yaml": "[" }, "c.yaml", seed);
  assertEquals(after.names(), ["a"]);
  assertStringIncludes(after.findings().join("\n"), "default/b: so; it was published earlier");
});

Deno.test("load: is unusable with only broken files and no seed", () => {
  using conf = new Case({ "c.yaml": "include: [a.yaml]\n", "a.yaml": "services: [" });
  assertEquals(conf.load().usable, false);
  conf.folder.write("a.yaml", services());
  assertEquals(conf.load().usable, true, "an explicit empty list is usable");
});

Deno.test("load: removes a deleted file's services but keeps those of a missing include", () => {
  using conf = new Case({
    "c.yaml": "include: [services/, single.yaml, 'teams/*/s.yaml']\n",
    "services/a.yaml": services("a"),
    "services/b.yaml": services("b"),
    "single.yaml": services("single"),
    "teams/x/s.yaml": services("x"),
    "teams/y/s.yaml": services("y"),
  });
  assertEquals(conf.names(), ["a", "b", "single", "x", "y"]);
  conf.folder.remove("services/a.yaml");
  conf.folder.remove("teams/x");
  assertEquals(conf.names(), ["b", "single", "y"]);
  assertEquals(conf.last?.ok, true);
  conf.folder.remove("services");
  conf.folder.remove("teams");
  conf.folder.remove("single.yaml");
  assertEquals(conf.names(), ["b", "single", "y"]);
  assertEquals(conf.last?.kept, ["services/b.yaml", "single.yaml", "teams/y/s.yaml"]);
  assertEquals(conf.findings(), [
    "c.yaml:1:11: error: services/ does not exist [config/include]",
    "c.yaml:1:22: error: single.yaml does not exist [config/include]",
    "c.yaml:1:35: error: teams/*/s.yaml does not exist [config/include]",
  ]);
  assertEquals(conf.reader.hasChanged(), false, "a missing include is not a change");
  conf.folder.write("c.yaml", `include: []\n${services()}`);
  assertEquals(conf.names(), [], "removing the entries removes their services");
});

Deno.test("load: reads a file once even if several entries match it", () => {
  using conf = new Case({
    "c.yaml": `include: ["*.yaml", a.yaml, "**/a.yaml"]\n${services("main")}`,
    "a.yaml": services("a"),
    "deep/er/a.yaml": services("deep"),
  });
  assertEquals(conf.names(), ["a", "deep", "main"]);
  assertEquals(conf.last?.stats.files, 3);
});

Deno.test("load: warns about an include entry that matches no files", () => {
  using conf = new Case({ "c.yaml": `include: ["none*.yaml"]\n${services("a")}` });
  assertEquals(conf.load().ok, true);
  assertEquals(conf.findings(), [
    "c.yaml:1:11: warning: none*.yaml matches no files [config/include]",
  ]);
});

Deno.test("load: a folder with only a .gitkeep is empty on purpose", () => {
  using conf = new Case({
    "c.yaml": `include: [kept/, typo/]\n${services("a")}`,
    "kept/.gitkeep": "",
    "typo/.gitkeep": "",
    "typo/b.yam": services("b"),
  });
  assertEquals(conf.load().ok, true);
  assertEquals(conf.findings(), [
    "c.yaml:1:18: warning: typo/ matches no files [config/include]",
  ]);
});

Deno.test("load: reports a duplicate service in both files and keeps their last good content", () => {
  using conf = new Case({
    "c.yaml": "include: [a.yaml, b.yaml]\n",
    "a.yaml": services("a"),
    "b.yaml": services("b"),
  });
  conf.load();
  conf.folder.write("b.yaml", services("b2", "a"));
  assertEquals(conf.names(), ["a", "b"]);
  assertEquals(conf.last?.kept, ["b.yaml"]);
  const findings = conf.findings();
  assertEquals(findings.length, 2);
  assertMatch(findings[0]!, /^a\.yaml:2:5: error: default\/a: .*item 2 in b\.yaml/);
  assertMatch(findings[1]!, /^b\.yaml:3:5: error: default\/a: .*item 1 in a\.yaml/);
  conf.folder.write("a.yaml", services("a2"));
  assertEquals(conf.names(), ["a", "a2", "b2"], "moved in two steps");
  assertEquals(conf.last?.ok, true);
});

Deno.test("load: hosts conflict within a namespace, aliases across namespaces", () => {
  const host = (name: string, namespace: string, more = "") =>
    `  - { name: ${name}, namespace: ${namespace}, hosts: [api.example], addresses: [], ports: [80]${more} }\n`;
  using conf = new Case({
    "c.yaml": "include: [a.yaml, b.yaml]\n",
    "a.yaml": `services:\n${host("a", "one")}`,
    "b.yaml": `services:\n${host("b", "two")}`,
  });
  assertEquals(conf.names(), ["a", "b"]);
  conf.folder.write("b.yaml", `services:\n${host("b", "one").replace("api", "API")}`);
  assertEquals(conf.names(), ["a", "b"]);
  assertMatch(
    conf.findings()[1]!,
    /^b\.yaml:2:\d+: error: one\/b: 2 services in namespace one have the host/,
  );
  conf.folder.write("a.yaml", `services:\n${host("a", "one", ", aliases: [x]")}`);
  conf.folder.write("b.yaml", `services:\n${host("b", "two", ", aliases: [x]")}`);
  conf.load();
  assert(
    conf.findings().some((line) => line.includes("use the name x")),
    conf.findings().join("\n"),
  );
});

Deno.test("load: a conflict within a file affects only that file", () => {
  using conf = new Case({
    "c.yaml": "include: [a.yaml, b.yaml]\n",
    "a.yaml": services("a"),
    "b.yaml": services("b"),
  });
  conf.load();
  conf.folder.write("b.yaml", services("x", "y", "x"));
  assertEquals(conf.names(), ["a", "b"]);
  assertMatch(conf.findings()[0]!, /^b\.yaml:2:5: error: default\/x: .*item 3 in this file/);
  assertMatch(conf.findings()[1]!, /^b\.yaml:4:5: error: default\/x: .*item 1 in this file/);
});

Deno.test("load: reverting a file also reverts files that took over its services", () => {
  using conf = new Case({
    "c.yaml": "include: [a.yaml, b.yaml, c2.yaml]\n",
    "a.yaml": services("moved"),
    "b.yaml": services("b"),
    "c2.yaml": services("c"),
  });
  conf.load();
  conf.folder.write("a.yaml", services("c")); // Drops `moved`, but conflicts with c2.yaml.
  conf.folder.write("b.yaml", services("b", "moved")); // Takes over `moved`.
  assertEquals(conf.names(), ["b", "c", "moved"]);
  assertEquals(conf.last?.kept, ["a.yaml", "b.yaml"]);
  assertStringIncludes(conf.findings().join("\n"), "the last good content of a.yaml");
});

Deno.test("load: skips both files of a conflict at startup and loads the rest", () => {
  using conf = new Case({
    "c.yaml": "include: [a.yaml, b.yaml, d.yaml]\n",
    "a.yaml": services("a", "x"),
    "b.yaml": services("b", "x"),
    "d.yaml": services("d"),
  });
  assertEquals(conf.names(), ["d"]);
  assertEquals([conf.last?.ok, conf.last?.usable], [false, true]);
});

Deno.test("load: defaults apply to included files, and changing them updates services", () => {
  using conf = new Case({
    "c.yaml": "defaults: { namespace: one, domain: corp }\ninclude: [a.yaml]\n",
    "a.yaml": services("a"),
  });
  conf.load();
  assertEquals(conf.reader.services[0]?.service.hosts, ["a.one.corp"]);
  conf.folder.write("c.yaml", "defaults: { namespace: two, exportTo: ['.'] }\ninclude: [a.yaml]\n");
  conf.load();
  const changed = conf.reader.services[0]?.service;
  assertEquals([changed?.hosts, changed?.exportTo], [["a.two.svc.cluster.local"], ["."]]);
  assertEquals(conf.last?.changes[0]?.removed, ["one/a"]);
});

Deno.test("load: defaults from a rejected main file do not apply to other files", () => {
  using conf = new Case({
    "c.yaml": `defaults: { namespace: one }\ninclude: [a.yaml]\n${services("main")}`,
    "a.yaml": services("a"),
  });
  conf.load();
  conf.folder.write(
    "c.yaml",
    `defaults: { namespace: two }\ninclude: [a.yaml]\n${services("a", "main")}`,
  );
  conf.folder.write("a.yaml", services("a", "b"));
  conf.folder.write(
    "c.yaml",
    `defaults: { namespace: two }\ninclude: [a.yaml]\n${services("main")}  - 5\n`,
  );
  assertEquals(conf.names(), ["a", "b", "main"]);
  assertEquals(conf.reader.services.map(({ name }) => name), ["one/main", "one/a", "one/b"]);
});

Deno.test("load: parses, converts and sends only what changed", () => {
  let conversions = 0;
  const converter = {
    ...PLAIN_CONVERTER,
    convertService: (s: Parameters<typeof PLAIN_CONVERTER.convertService>[0]) => {
      conversions++;
      return PLAIN_CONVERTER.convertService(s);
    },
  };
  using folder = new TempFolder();
  folder.write("c.yaml", "include: [a.yaml, b.yaml]\n");
  folder.write("a.yaml", services("a1", "a2", "a3"));
  folder.write("b.yaml", services("b1", "b2"));
  const reader = new ConfigReader(folder.at("c.yaml"), { converter, hostName: "test" });
  assertEquals(reader.load().stats.filesParsed, 3);
  assertEquals(conversions, 5);
  folder.write("a.yaml", services("new", "a1", "a2", "a3"));
  const { stats, changes } = reader.load();
  assertEquals([stats.filesParsed, conversions], [1, 6]);
  assertEquals(changes.map(({ names }) => names), [["default/new"], ["default/new"]]);
  assertEquals(reader.load().stats.filesParsed, 0);
});

Deno.test("load: a change carries names, versions, bodies and removals", () => {
  using conf = new Case({ "c.yaml": services("a", "b") });
  const first = conf.load();
  assertEquals(first.full, true);
  assertEquals(first.changes.map(({ kind }) => kind), ["ServiceEntry", "Service"]);
  conf.folder.write("c.yaml", services("b", "c").replace("10.0.0.1", "10.0.0.9"));
  const { full, changes } = conf.load();
  assertEquals(full, false);
  for (const change of changes) {
    assertEquals([change.names, change.removed], [["default/b", "default/c"], ["default/a"]]);
    assertEquals(change.bytes.length, change.lengths[0]! + change.lengths[1]!);
    assertEquals(change.versions.map((version) => version.length), [16, 16]);
    const body = new TextDecoder().decode(change.bytes.subarray(0, change.lengths[0]));
    assertStringIncludes(body, "10.0.0.9");
  }
});

Deno.test("load: does not read a file over the size limit", () => {
  using conf = new Case({ "c.yaml": "include: [a.yaml, big.yaml]\n", "a.yaml": services("a") });
  const big = conf.folder.write("big.yaml", "");
  Deno.truncateSync(big, 50 * 1024 * 1024);
  const { readFileSync } = Deno;
  const read: string[] = [];
  using _reading = stub(Deno, "readFileSync", (path) => {
    read.push(basename(String(path)));
    return readFileSync(path);
  });
  assertEquals(conf.names(), ["a"]);
  assertEquals(new Set(read), new Set(["c.yaml", "a.yaml"]));
  assertEquals(conf.findings(), [
    "big.yaml: error: file is 50 MiB; the limit is 32 MiB; split the services across several " +
    "files, or raise limits.file (included files only) [config/size]",
  ]);
  conf.folder.write("c.yaml", "include: [a.yaml]\nlimits: { file: 1KiB }\n");
  conf.folder.write("a.yaml", services("b") + "#".repeat(1024));
  assertEquals(conf.names(), ["a"]);
  assertStringIncludes(conf.findings()[0]!, "the limit is 1 KiB");
});

Deno.test("load: rejects a 50 MB main file", () => {
  using conf = new Case({ "c.yaml": "" });
  Deno.truncateSync(conf.folder.at("c.yaml"), 50_000_000);
  assertEquals(conf.load().usable, false);
  assertStringIncludes(conf.findings()[0]!, "file is 47.7 MiB; the limit is 32 MiB");
});

Deno.test("load: does not block on a FIFO", () => {
  using conf = new Case({ "c.yaml": "include: [pipe]\n" + services("a") });
  makeFifo(conf.folder.at("pipe"));
  conf.load();
  assertMatch(conf.findings()[0]!, /pipe.*is not a regular file/);
});

Deno.test("load: reports a dangling symlink", () => {
  using conf = new Case({ "services/a.yaml": services("a"), "c.yaml": "include: [services/]\n" });
  Deno.symlinkSync("nowhere.yaml", conf.folder.at("services/b.yaml"));
  assertEquals(conf.names(), ["a"]);
  assertEquals(conf.findings(), ["services/b.yaml: error: file does not exist [config/read]"]);
});

Deno.test("load: summarizes thousands of identical findings", () => {
  using conf = new Case({
    "c.yaml": "services:\n" +
      Array.from({ length: 3000 }, (_, i) => service(`s${i}`, ", labels: { warning: hm }")).join(
        "",
      ),
  });
  const { findings, ok } = conf.load();
  assertEquals([ok, findings.length], [true, 51]);
  assertEquals(findings.at(-1)?.message, "2950 more from this rule");
});

Deno.test("load: rejects an unset variable and keeps variables unexpanded in settings", () => {
  using conf = new Case({
    "c.yaml": 'sinks: [{ address: "${SET}.example:1", headers: { x: "${SET}" } }]\n',
  });
  conf.load();
  const sink = conf.last?.settings?.sinks[0] as McpSinkSettings;
  assertEquals(sink.address, "${SET}.example:1");
  assertEquals(sink.headers, { x: "${SET}" });
  conf.folder.write("c.yaml", 'sinks: [{ address: "a:1", headers: { x: "${NOT_SET}" } }]\n');
  conf.load();
  assertEquals(conf.findings(), [
    "c.yaml:1:38: error: environment variable NOT_SET is not set; set NOT_SET, or use a " +
    "literal value [config/environment]",
  ]);
});

Deno.test("load: hasChanged detects added, deleted and edited files", () => {
  using conf = new Case({ "c.yaml": "include: [s/]\n", "s/a.yaml": services("a") });
  conf.load();
  assertEquals(conf.reader.hasChanged(), false);
  conf.folder.write("s/b.yaml", services("b"));
  assertEquals(conf.reader.hasChanged(), true);
  conf.load();
  assertEquals(conf.reader.hasChanged(), false);
  conf.folder.remove("s/b.yaml");
  assertEquals(conf.reader.hasChanged(), true);
  conf.load();
  conf.folder.write("s/a.yaml", services("c"));
  assertEquals(conf.reader.hasChanged(), true);
  conf.load();
  conf.folder.remove("c.yaml");
  assertEquals(conf.reader.hasChanged(), true);
  conf.load();
  assertEquals(conf.reader.hasChanged(), false);
});

Deno.test("load: rejects a file with too many values before parsing it", () => {
  // A parser would report the bracket.
  using conf = new Case({ "c.yaml": `services: ]${"a,".repeat(6_100_000)}a]\n` });
  const { usable } = conf.load();
  assertEquals(
    [usable, conf.findings()],
    [false, [
      "c.yaml: error: file has more than 6000000 values; split the services across several " +
      "files [config/size]",
    ]],
  );
});

fullTest("load: rejects files once the total size limit is exceeded", () => {
  using conf = new Case({ "c.yaml": "include: [s/]\n", "s/a.yaml": services("a") });
  for (const name of ["b", "c", "d", "e", "f"]) {
    Deno.truncateSync(conf.folder.write(`s/${name}.yaml`, ""), 30 * 1024 * 1024); // The file contains only NUL bytes.
  }
  assertEquals(conf.names(), ["a"]);
  const findings = conf.findings();
  assertEquals(findings.length, 5);
  for (const line of findings.slice(0, 4)) assertStringIncludes(line, "not UTF-8 text");
  assertStringIncludes(
    findings[4]!,
    "s/f.yaml: error: total size of the configuration files exceeds the limit",
  );
  assertEquals(conf.reader.hasChanged(), false);
});

Deno.test("load: stops reading a file after 1000 invalid services", () => {
  using conf = new Case({ "c.yaml": `services: [${"a, ".repeat(5000)}a]\n` });
  const { findings } = conf.load();
  assertEquals(findings.length, 52);
  assertStringIncludes(
    conf.findings().join("\n"),
    "stopped after 1000 invalid services; skipped 4001 more services",
  );
});
