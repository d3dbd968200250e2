import { assertEquals, assertMatch } from "@std/assert";
import { seedOf, services } from "../testdata/load_case.ts";
import { brief, findingsOf, loaded, SINK } from "./cluster_case.ts";

const receive = (more = "") => `receive: { address: "127.0.0.1:9901"${more} }\n`;
const REPLICA = SINK + receive();
const WAVES = "push: { waves: {} }\n";
const MANIFEST = "apiVersion: telemetry.istio.io/v1\nkind: Telemetry\nmetadata: { name: a }\n";

/** Each has its offending setting on the first line, at the column. */
const REFUSED: readonly (readonly [first: string, rest: string, column: number])[] = [
  ["sinks: [{ kubernetes: {} }, a.example:9901]\n", receive(), 29],
  ["sinks: [{ kubernetes: {} }, { name: b, kubernetes: { kubeconfig: b } }]\n", receive(), 29],
  ["sinks: [{ kubernetes: { owner: me } }]\n", receive(), 25],
  ["sinks: [{ kubernetes: {}, wave: 2 }]\n", receive(), 27],
  ['listen: [{ address: "${SET}:15010", insecure: true }]\n', REPLICA, 10],
  [receive(", mergeSameName: false, merge: endpoints"), SINK, 39],
  [receive(", keep: 1h"), SINK, 39],
  [receive(", expect: [a]"), SINK, 39],
  [receive(", warmup: unlimited"), SINK, 39],
  ["include: [none/*.yaml, xds://a.example:15010]\n", REPLICA, 24],
  ["peers: [{ match: {}, wave: 2 }]\n", REPLICA, 22],
  [WAVES, REPLICA, 9],
  ["push: { rollback: auto }\n", REPLICA, 9],
  ['verify: { istiod: "http://127.0.0.1:15014" }\n', REPLICA, 1],
  [services("a"), REPLICA, 1],
];

const errors = (findings: readonly string[]) =>
  brief(findings).filter((line) => line.includes("error"));

Deno.test("replica: does not start with a refused setting, in one main file or several", () => {
  for (const [first, rest, column] of REFUSED) {
    const layouts = [
      { "a.yaml": first + rest },
      { "a.yaml": first, "b.yaml": rest, "c.yaml": "log: {}\n" },
    ];
    for (const files of layouts) {
      using one = loaded({ ...files, "none/.keep": "" });
      assertEquals(errors(one.findings()), [`a.yaml:1:${column}: error [config/replica]`], first);
      assertEquals(one.last!.usable, false, first);
    }
  }
});

Deno.test("replica: does not start with an included manifest", () => {
  using one = loaded({ "c.yaml": `${REPLICA}include: [more]\n`, "more/m.yaml": MANIFEST });
  assertEquals(brief(one.findings()), ["more/m.yaml:1:1: error [config/replica]"]);
  assertEquals(one.last!.usable, false);
});

Deno.test("replica: a refusal gives the reason and both remedies", () => {
  assertEquals(findingsOf(receive(", mergeSameName: false, merge: endpoints") + SINK), [
    "c.yaml:1:39: error: a receiver replica cannot have `mergeSameName: false`: " +
    "replicas merge the entries of a host whatever their names; " +
    "remove it, or set `kubernetes.replicated: false` on the sink prod if this is the only " +
    "receiver [config/replica]",
  ]);
});

Deno.test("replica: accepts sites, filters and harmless values; a single receiver accepts all", () => {
  const harmless = receive(", warmup: 0s, merge: refuse, from: [{ source: a*, site: a }]") + SINK +
    "peers: [{ match: { sink: prod }, namespaces: [shop], wave: 1 }]\nservices: []\nverify: []\n";
  assertEquals(findingsOf(harmless), []);
  const single = "sinks: [{ kubernetes: { replicated: false, owner: me } }, a.example:9901]\n";
  assertEquals(findingsOf(single + receive(", keep: 1h") + WAVES + services("a")), []);
});

Deno.test("replica: keeps its last good settings, also after a restart, while other edits apply", () => {
  using one = loaded({ "a.yaml": REPLICA, "b.yaml": "push: { guard: 1 }\n" });
  const files = {
    "a.yaml": SINK + receive(", from: [a]"),
    "b.yaml": WAVES,
    "s.yaml": services("a"),
  };
  for (const [name, text] of Object.entries(files)) one.folder.write(name, text);
  using restarted = loaded(files, seedOf(one));
  for (const each of [one, restarted]) {
    assertEquals(each.names(), []);
    const { push, receive, sinks } = each.last!.settings!;
    assertEquals(
      [push.guard, push.waves, receive!.from.length, sinks.length],
      [1, undefined, 1, 1],
    );
    assertEquals(brief(each.findings()), [
      "b.yaml:1:9: error [config/replica]",
      "s.yaml:1:1: error [config/replica]",
    ]);
  }
});

Deno.test("replica: a running receiver does not become one until nothing is refused", () => {
  using one = loaded({ "a.yaml": receive(), "s.yaml": services("a") });
  const files = { "a.yaml": receive(), "k.yaml": SINK, "s.yaml": services("a", "b") };
  for (const [name, text] of Object.entries(files)) one.folder.write(name, text);
  using restarted = loaded(files, seedOf(one));
  for (const each of [one, restarted]) {
    assertEquals(each.names(), ["a", "b"]);
    assertEquals([each.last!.ok, each.last!.settings!.sinks], [false, []]);
    each.folder.write("s.yaml", services());
    assertEquals(each.names(), []);
    assertEquals([each.findings(), each.last!.settings!.sinks.length], [[], 1]);
  }
});

Deno.test("replica: warns of a written loopback listener, and of keys without a replica", () => {
  const warned = (column: number) => [`c.yaml:1:${column}: warning [config/replica]`];
  assertEquals(brief(findingsOf(`listen: ["127.0.0.1:15010"]\n${REPLICA}`)), warned(10));
  assertEquals(brief(findingsOf("sinks: [{ kubernetes: { replicated: true } }]\n")), warned(25));
  const lease = (more: string) => `sinks: [{ kubernetes: { leaseNamespace: a${more} } }]\n`;
  assertEquals(brief(findingsOf(lease(""))), warned(25));
  assertEquals(brief(findingsOf(lease(", replicated: false") + receive())), warned(25));
  assertEquals(findingsOf(lease(", replicated: true") + receive()), []);
});

const pair = (a: string, b: string) =>
  `sinks:\n- { name: a, kubernetes: { ${a} } }\n- { name: b, kubernetes: { ${b} } }\n`;

Deno.test("shared owner: rejects two sinks that would delete each other's objects", () => {
  const clashes = [
    ["", ""],
    ["", "owner: test"],
    ["kubeconfig: value", 'kubeconfig: "./${SET}"'],
    ["namespaces: [a, b]", "namespaces: [b]"],
    ["namespaces: [a]", ""],
  ] as const;
  for (const [a, b] of clashes) {
    using one = loaded({ "c.yaml": pair(a, b) });
    assertEquals(
      [brief(one.findings()), one.last!.usable],
      [[
        "c.yaml:3:3: error [config/duplicate]",
      ], false],
    );
  }
  const distinct = [
    ["", "owner: b"],
    ["", "kubeconfig: k"],
    ["kubeconfig: k, context: a", "kubeconfig: k, context: b"],
    ["namespaces: [a]", "namespaces: [b]"],
  ] as const;
  for (const [a, b] of distinct) assertEquals(findingsOf(pair(a, b)), []);
});

Deno.test("shared owner: an `instance` in another file that causes the clash is not applied", () => {
  using one = loaded({ "a.yaml": pair("", "owner: b"), "b.yaml": "instance: a\n" });
  one.folder.write("b.yaml", "instance: b\n");
  assertEquals(one.load().settings!.instance, "a");
  assertMatch(one.findings().join(), /as the owner b, so each would delete/);
});
