/** The settings in `pinnace diff`. The first tests walk the schema, so they cover future keys. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import * as z from "zod";
import { diffSchema } from "../../../../lib/app/cli/diff/report.ts";
import { registerKinds } from "../../../../lib/app/daemon/config/kinds.ts";
import { looksSecret } from "../../../../lib/core/config/settings/literal_secrets.ts";
import { settingsSchema } from "../../../../lib/core/config/settings/schema.ts";
import { traitsOf } from "../../../../lib/core/config/settings/traits.ts";
import type { FieldChange } from "../../../../lib/core/convert/field_changes.ts";
import { folder, spawnWith } from "../command.ts";
import { leavesOf, valuesOf } from "./schema_samples.ts";
import { changes, linesOf, run } from "./two_files.ts";

registerKinds();
const LEAVES = [...leavesOf(settingsSchema)];

/** `alerts.tls[0].ca` gives `alerts.tls.ca`. */
function keysIn({ path }: FieldChange): string {
  return path.replace(/\[\d+\]/g, "");
}

Deno.test("diff of settings: a change of any key of the schema is shown under that key", () => {
  assert(LEAVES.length > 250, `only ${LEAVES.length} settings were found`);
  for (const leaf of LEAVES) {
    const { keys, form, around } = leaf;
    const values = valuesOf(leaf).slice(0, 2);
    // A flag such as `anyone: true` has no second value, so it is compared with its absence.
    const isFlag = form instanceof z.ZodLiteral || form instanceof z.ZodEnum;
    if (isFlag && values.length === 1) values.push(undefined);
    assertEquals(values.length, 2, `schema_samples.ts lacks two values for ${keys}`);
    const [one, other] = values.map(around);
    assertEquals(changes(one, one), [], keys);
    if (keys === "defaults.healthCheck") continue; // Its only scalar, `false`, is the default.
    for (const found of [changes(one, other), changes(other, one)]) {
      const isShown = found.some((change) =>
        keysIn(change).startsWith(keys) && JSON.stringify(change.old) !== JSON.stringify(change.new)
      );
      assert(isShown, `${keys}: ${JSON.stringify([values, found])}`);
    }
  }
});

Deno.test("diff of settings: a default that the schema describes is no difference", () => {
  const described = LEAVES.flatMap((leaf) => {
    const { description = "" } = z.globalRegistry.get(leaf.form) ?? {};
    const [, text] = /Default: (true|false|[\w.-]+?)\.(?: |$)/.exec(description) ?? [];
    const value = text === "true" || text === "false" ? text === "true" : text;
    const isValue = text !== undefined && !["all", "any", "none"].includes(text) &&
      z.safeParse(leaf.form, value).success;
    return isValue && !leaf.keys.includes("overrides") ? [{ ...leaf, value }] : [];
  });
  assert(described.length >= 8, `only ${described.length} defaults were found`);
  for (const { keys, around, value } of described) {
    assertEquals(changes(around(undefined), around(value)), [], keys);
  }
});

/** The settings that take variables, and are shown if they are a word, or a host and port. */
const LOCATIONS = [
  /^instance$|^peers\.match\.listener$|^include(\.(xds|consul|nacos|username))?$/,
  /^(listen|sinks|receive|admin)(\.tunnel)?(\.address)?$|\.proxy$/,
  /^verify\.istiod$|^alerts\.webhook$/,
];
/** The settings whose names look secret, but that hold only a name or pattern. */
const NAMES = /\.allow\.token$/;

const SECRET = "hunter2";
const SECRET_IN_LOCATION = [
  `http://user:${SECRET}@h.example:1`,
  `http://user:a/${SECRET}\${P}@h.example:1`,
  `http://user:\${P:-${SECRET}}@h.example:1`,
  `user:${SECRET}@h.example:1`,
  `https://h.example/${SECRET}`,
  `https://h.example?k=${SECRET}`,
  `https://h.example/?k=a@${SECRET}`,
  `https://h.example#${SECRET}`,
  `\${URL:-https://h.example/${SECRET}}`,
];
const BARE_SECRETS = [SECRET, `Bearer ${SECRET}`, `\${T:-${SECRET}}`, `\${A}${SECRET}`];

Deno.test("diff of settings: no key of the schema shows a secret, and its change still counts", () => {
  let checked = 0;
  for (const { keys, form, around } of LEAVES.filter((one) => one.form instanceof z.ZodString)) {
    const { isPath, takesVariables } = traitsOf(form);
    const maySecret = takesVariables !== undefined || looksSecret(keys.split(".").at(-1));
    if (isPath || !maySecret || NAMES.test(keys)) continue;
    const isLocation = LOCATIONS.some((pattern) => pattern.test(keys));
    for (const text of [...SECRET_IN_LOCATION, ...isLocation ? [] : BARE_SECRETS]) {
      // Without a known scheme, an entry of `include` is the path of a file.
      const value = keys === "include" ? text.replace(/^(?:\w+:\/\/)?/, "consul://") : text;
      if (!z.safeParse(form, value).success) continue;
      const edited = around(value.replace(SECRET, `${SECRET}x`));
      for (const found of [changes({}, around(value)), changes(around(value), edited)]) {
        assert(found.length > 0, `${keys}: ${value}`);
        assert(!JSON.stringify(found).includes(SECRET), `${keys} shows ${JSON.stringify(found)}`);
      }
      checked++;
    }
  }
  assert(checked > 150, `only ${checked} values were checked`);
});

const SINK = "sinks: [{ name: receiver, address: r.example:1, tls: tls, tunnel: true }]";
const SERVICE = "services: [{ name: a, ports: [80/HTTP], endpoints: [192.0.2.1] }]";

Deno.test("diff of settings: shows the edits that cut off a site", async () => {
  assertEquals(await linesOf(SINK, SINK.replace(", tunnel: true", "")), [
    "sinks[0].tunnel: - true",
  ]);
  const rule = "peers: [{ match: { sink: receiver }, labels: { standby: 'true' } }]";
  assertEquals(await linesOf(SINK, `${SINK}\n${rule}`), [
    'peers[0].match.sink: + "receiver"',
    'peers[0].labels.standby: + "true"',
  ]);
  const { stdout } = await run(SINK, `${SINK}\npush: { guard: 90% }`, "-o", "json");
  const { equal, settings } = diffSchema.parse(JSON.parse(stdout));
  assertEquals([equal, settings], [false, [{ path: "push.guard", old: 0.5, new: "90%" }]]);
});

Deno.test("diff of settings: shows only what has changed", async () => {
  const rules = ["{ match: { id: a }, as: grpc }", "{ match: { id: b }, as: grpc }"];
  const cases: [string, string, string[]][] = [
    ["sinks: [r.example:1]", "sinks: [{ address: r.example:1, wave: 2 }]", [
      "sinks[0].wave: 1 → 2",
    ]],
    [`peers: [${rules}]`, `peers: [${rules.toReversed()}]`, [
      'peers[0].match.id: "a" → "b"',
      'peers[1].match.id: "b" → "a"',
    ]],
    [SINK, SINK.replace("tls: tls", "tls: ./tls"), ['sinks[0].tls.folder: "tls" → "./tls"']],
    [
      "sinks: [{ address: r.example:1, wave: 2 }]\npeers: [{ match: {} }]",
      "sinks: [{ address: r.example:1, wave: 2 }]\npeers: [{ match: {}, wave: 1 }]",
      ["peers[0].wave: + 1"],
    ],
    ["alerts: { webhook: 'https://a.example/x' }", "alerts: { webhook: 'https://b.example/y' }", [
      'alerts.webhook: "https://a.example/(hidden 1)" → "https://b.example/(hidden 2)"',
    ]],
  ];
  for (const [before, after, lines] of cases) assertEquals(await linesOf(before, after), lines);
});

Deno.test("diff of settings: order, comments, spellings and defaults are no difference", async () => {
  const receive = "receive: { address: 127.0.0.1:1";
  const pairs = [
    ["log: { level: warn, format: json }", "# a note\nlog: { format: JSON, level: warn }\nx-a: 1"],
    ["push: { guard: 0.9, max: 60s }", "push: { guard: 90%, max: 1m, stagePause: 2000ms }"],
    [
      SERVICE,
      `${SERVICE}\npush: { waves: { advance: auto }, rollback: 'off' }\nlimits:\npeers: []`,
    ],
    [SERVICE, `${SERVICE}\nlisten: [{ address: 127.0.0.1:15010, insecure: false, tokens: {} }]`],
    [SERVICE, `${SERVICE}\nadmin: { address: 127.0.0.1:15014 }\nlog: { connections: false }`],
    [SERVICE, `${SERVICE}\ndefaults: { clusterDomain: cluster.local, healthCheck: false }`],
    [SERVICE, `${SERVICE}\ndefaults: { domain: svc.cluster.local }\ninclude: []`],
    [
      "defaults: { healthCheck: { http: / } }",
      "defaults: { healthCheck: { http: /, interval: 10s, timeout: 2s, status: 200-299 } }",
    ],
    [SINK, SINK.replace("tls: tls", "tls: { folder: tls }, heartbeat: 30s, collections: []")],
    [SINK, SINK.replace("tunnel: true", "tunnel: { allowLocal: false }")],
    ["sinks: r.example:1", "sinks: [{ name: r.example:1, address: r.example:1, tunnel: false }]"],
    ["peers: [{ match: {} }]", "peers: [{ match: {}, wave: 1, labels: {} }]"],
    ["receive: 127.0.0.1:1", `${receive}, merge: refuse, warmup: 1m, mergeSameName: false }`],
    [`${receive}, from: [a] }`, `${receive}, from: [{ source: a, confined: false }] }`],
    ["include: [xds://t.example:1]", "include: [{ xds: t.example:1, warmup: 60s }]"],
    ["include: [consul://c.example]", "include: [{ consul: [c.example], namespace: default }]"],
    ["verify: { istiod: 'http://i:1' }", "verify: [{ istiod: 'http://i:1', every: 60s }]"],
    [
      "instance: a\nsinks: [{ kubernetes: {} }]",
      "instance: a\nsinks: [{ name: kubernetes, kubernetes: { owner: a, liveness: source } }]",
    ],
    [
      "admin: { address: 127.0.0.1:1, tls: t, allow: [a] }",
      "admin: { address: 127.0.0.1:1, tls: t, allow: [{ identity: a, act: false }] }",
    ],
  ];
  for (const [before, after] of pairs) assertEquals(await linesOf(before, after), [], after);
});

Deno.test("diff of settings: compares variables as written, and shows none of their values", async () => {
  const file = (name: string): string =>
    `instance: \${${name}}\ndefaults: { namespace: "\${${name}}" }\n` +
    `sinks: [{ address: 127.0.0.1:1, headers: { authorization: "Bearer \${${name}}" } }]\n`;
  await using dir = await folder({ "old.yaml": file("A"), "new.yaml": file("B") });
  const files = [`${dir.path}/old.yaml`, `${dir.path}/new.yaml`];
  const { code, stdout, stderr } = await spawnWith({ A: SECRET, B: SECRET }, "diff", ...files);
  assertEquals(code, 1, stderr);
  assertStringIncludes(stdout, 'instance: "${A}" → "${B}"');
  assertStringIncludes(stdout, 'defaults.namespace: "${A}" → "${B}"');
  assertStringIncludes(stdout, 'headers.authorization: "Bearer ${A}" → "Bearer ${B}"');
  assert(!(stdout + stderr).includes(SECRET), stdout);
});

Deno.test("diff: an added or removed rule shows what it does, without secret headers", async () => {
  const limited = SERVICE.replace("name: a", "name: a, timeout: 1ms");
  for (const [sign, before, after] of [["+", SERVICE, limited], ["-", limited, SERVICE]]) {
    const { stdout } = await run(before, after, "--verbose");
    assertStringIncludes(stdout, `${sign} VirtualService default/a\n    spec.hosts: [`);
    assertStringIncludes(stdout, '    spec.http[0].timeout: "0.001s"\n');
  }
  const route = `{ headers: { request: { set: { x-api-key: ${SECRET}, x-site: fra } } }, ` +
    "route: [{ destination: { host: a } }] }";
  const own = `${SERVICE}\n---\n{ apiVersion: networking.istio.io/v1, kind: VirtualService, ` +
    `metadata: { name: own }, spec: { hosts: [a], http: [${route}] } }`;
  for (const format of ["text", "json"]) {
    const { stdout } = await run(SERVICE, own, "-o", format);
    assertStringIncludes(stdout, '"fra"');
    assert(!stdout.includes(SECRET), stdout);
  }
});

Deno.test("diff: a changed rule shows that a secret header has changed, but not its values", async () => {
  const rule = (headers: string): string =>
    `${SERVICE}\n---\n{ apiVersion: networking.istio.io/v1, kind: VirtualService, ` +
    "metadata: { name: own }, spec: { hosts: [a], " +
    `http: [{ ${headers} route: [{ destination: { host: a } }] }] } }`;
  const setting = (token: string): string =>
    rule(`headers: { request: { set: { authorization: Bearer ${token} } } },`);
  const rotated = await run(setting(SECRET), setting(`${SECRET}x`));
  assertStringIncludes(rotated.stdout, 'set.authorization: "(hidden 1)" → "(hidden 2)"');
  for (const before of [rule(""), setting(`${SECRET}x`)]) {
    for (const format of ["text", "json"]) {
      const { code, stdout } = await run(before, setting(SECRET), "-o", format);
      assertEquals(code, 1);
      assertStringIncludes(stdout, "authorization");
      assert(!stdout.includes(SECRET), stdout);
    }
  }
});

Deno.test("diff: a health check's path is shown without its secret parameters", async () => {
  const checked = (token: string): string =>
    'services: [{ name: a, ports: ["80/HTTP"], endpoints: [192.0.2.1], ' +
    `healthCheck: { http: "/up?token=${token}&lag=1MB" } }]`;
  const { code, stdout } = await run(checked(SECRET), checked(`${SECRET}x`));
  assertEquals(code, 1);
  assertMatch(
    stdout,
    /http: \/up\?token=\(hidden, (\w+)\)&lag=1MB → \/up\?token=\(hidden, (?!\1)\w+\)&lag=1MB\n/,
  );
});
