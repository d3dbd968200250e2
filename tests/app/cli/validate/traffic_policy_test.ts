/** Tests a service's `trafficPolicy` and its own DestinationRules, from the file to the commands. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { loadAll } from "js-yaml";
import type { FindingsReport } from "../../../../lib/app/cli/validate/findings_report.ts";
import type { RenderedObject } from "../../../../lib/core/convert/render.ts";
import { folder, pinnace } from "../command.ts";

const HOST = "api.pay.example";
const POOL = "trafficPolicy: { connectionPool: { tcp: { maxConnections: 1 } } }";
const SPLIT = "split: { v1: 1 }";

/** Returns a file whose `keys` start in line 9. */
function service(...keys: string[]): string {
  const lines = [
    "namespace: shop",
    `hosts: [${HOST}]`,
    "ports: [8080/HTTP]",
    "endpoints:",
    "- { address: 192.0.2.1, locality: eu, labels: { version: v1 } }",
    "- { address: 192.0.2.2, locality: us, labels: { version: v1 } }",
    ...keys,
  ];
  return `services:\n- name: pay\n${lines.map((one) => `  ${one}\n`).join("")}`;
}

function rule(fields: string, namespace = "shop", host = HOST): string {
  const head = "apiVersion: networking.istio.io/v1, kind: DestinationRule";
  const metadata = `{ name: own, namespace: ${namespace} }`;
  return `---\n{ ${head}, metadata: ${metadata}, spec: { host: "${host}", ${fields} } }\n`;
}

async function findings(text: string, kind = "istio"): Promise<FindingsReport["findings"]> {
  await using dir = await folder({ "p.yaml": text });
  const { stdout } = await pinnace("validate", dir.path, "--as", kind, "-o", "json");
  const report: FindingsReport = JSON.parse(stdout);
  return report.findings.filter(({ rule }) =>
    !/^sidecar\/|^ambient\/dns|dubbo-(?:port|meta)/.test(rule)
  );
}

async function places(text: string, kind?: string): Promise<string[]> {
  return (await findings(text, kind)).map(({ line, column, rule }) => `${line}:${column} ${rule}`);
}

async function ownExportTo(files: Readonly<Record<string, string>>): Promise<unknown> {
  await using dir = await folder(files);
  const { code, stdout, stderr } = await pinnace("render", dir.path);
  assertEquals(code, 0, stderr);
  const objects = loadAll(stdout) as RenderedObject[];
  return objects.find(({ metadata }) => metadata.name === "own")!.spec["exportTo"];
}

Deno.test("trafficPolicy: an error has the position of its field", async () => {
  const cases = [
    [
      ["trafficPolicy:", "  connectionPool:", "    tcp: { keepalive: {} }"],
      "11:14 pinnace/unknown-field",
    ],
    [
      ["trafficPolicy:", "  outlierDetection: { maxEjectionPercent: 101 }"],
      "10:25 istio/outlier-percentage",
    ],
    [["tls: true", "trafficPolicy:", "  tls: { mode: DISABLE }"], "11:5 pinnace/policy-owned"],
    [["trafficPolicy:"], "9:3 istio/traffic-policy-empty"],
    [["trafficPolicy: RANDOM"], "9:3 config/type"],
  ] as const;
  for (const [keys, place] of cases) assertEquals(await places(service(...keys)), [place]);
  const [misplaced] = await findings(service("connectionPool: { tcp: { maxConnections: 1 } }"));
  assertEquals(misplaced!.hint, "move it under `trafficPolicy`");
  const [sibling] = await findings(service("trafficPolicy: { timeout: 5s }"));
  assertMatch(sibling!.hint!, /^move it out of `trafficPolicy`/);
});

Deno.test("trafficPolicy: a setting that a kind of client lacks is reported at its field", async () => {
  const lost = "view/unserved-traffic";
  const outlier = service(
    "failover: [eu]",
    "trafficPolicy:",
    "  outlierDetection: { interval: 2s }",
  );
  assertEquals(await places(outlier, "envoy"), []);
  assertEquals(await places(outlier, "sidecar"), []);
  assertEquals(await places(outlier, "grpc"), [`11:5 ${lost}`]);
  assertEquals(await places(service(POOL), "ambient"), ["9:3 ambient/waypoint"]);
  const tunnel = `  tunnel: { targetHost: ${HOST}, targetPort: 443 }`;
  const tunnelled = service("tls: true", "trafficPolicy:", tunnel);
  assertEquals(await places(tunnelled, "envoy"), [`11:5 ${lost}`]);
  const [both] = await findings(service("tls: true", POOL), "grpc");
  assertEquals(both!.line, 9);
  assertMatch(both!.message, /maxConnections.*tls/);
  assertStringIncludes(both!.hint!, "plaintext");
});

Deno.test("trafficPolicy: findings about a competing rule advise it", async () => {
  const cases = [
    ["tls: true", "pinnace/tls-displaced"],
    ["failover: [eu]", "pinnace/destination-rule-rivals"],
    [POOL, "pinnace/destination-rule-rivals"],
  ] as const;
  for (const [key, id] of cases) {
    const [found] = await findings(service(key) + rule(POOL));
    assertEquals(found!.rule, id);
    assertMatch(
      found!.hint!,
      /^move .*(`trafficPolicy` into the service|service's `trafficPolicy`)/,
    );
  }
  const [clash] = await findings(service(SPLIT) + rule(POOL).replace("name: own", "name: pay"));
  assertStringIncludes(clash!.hint!, "`trafficPolicy` into the service");
  const encrypting = service("trafficPolicy: { tls: { mode: SIMPLE } }");
  const [found] = await findings(encrypting + rule(POOL));
  assertStringIncludes(found!.message, "in plaintext to port 8080");
  assertStringIncludes(found!.hint!, "into that of the service shop/pay");
});

Deno.test("trafficPolicy: its own TLS is checked against the ports", async () => {
  const twice = service("trafficPolicy: { tls: { mode: SIMPLE } }").replace(
    "8080/HTTP",
    "443/HTTPS",
  );
  assertEquals((await findings(twice)).map(({ rule }) => rule), ["pinnace/tls-inside-tls"]);
});

Deno.test("trafficPolicy: explain and diff show the generated rule", async () => {
  await using before = await folder({ "p.yaml": service(SPLIT) });
  await using after = await folder({ "p.yaml": service(SPLIT, POOL) });
  const explained = await pinnace("explain", "pay", "--config", `${after.path}/p.yaml`);
  assertMatch(explained.stdout, /DestinationRule.*subsets, split, trafficPolicy/);
  const { stdout } = await pinnace("diff", before.path, after.path, "--verbose");
  assertMatch(stdout, /pay {2}trafficPolicy: unset → .*maxConnections/);
  assertMatch(stdout, /DestinationRule[^]*maxConnections/);
});

Deno.test("exportTo: the mesh decides who sees a service, and its rule reaches them all", async () => {
  const exportsOf = async (text: string) => {
    await using dir = await folder({ "p.yaml": text });
    const objects = loadAll((await pinnace("render", dir.path)).stdout) as RenderedObject[];
    return Object.fromEntries(objects.map(({ kind, spec }) => [kind, spec["exportTo"]]));
  };
  const all = (to?: string[]) => ({ ServiceEntry: to, VirtualService: to, DestinationRule: to });
  assertEquals(await exportsOf(service(SPLIT)), { ...all(), DestinationRule: ["*"] });
  assertEquals(await exportsOf(service(SPLIT, "exportTo: []")), all());
  assertEquals(await exportsOf(`defaults: { exportTo: [] }\n${service(SPLIT)}`), all());
  assertEquals(await exportsOf(`defaults: { exportTo: "*" }\n${service(SPLIT)}`), all(["*"]));
  assertEquals(await findings(service(SPLIT) + rule(`${POOL}, exportTo: ["*"]`)), []);
});

Deno.test("own DestinationRule: takes the exportTo of the generated one", async () => {
  const inOneFile = (text: string): Promise<unknown> => ownExportTo({ "p.yaml": text });
  assertEquals(await inOneFile(service(SPLIT) + rule(POOL)), ["*"]);
  assertEquals(await inOneFile(service(SPLIT, "exportTo: [., web]") + rule(POOL)), [".", "web"]);
  assertEquals(await inOneFile(service(SPLIT, "exportTo: ['~']") + rule(POOL)), ["."]);
  const unnamed = service(SPLIT).replace(`  hosts: [${HOST}]\n`, "");
  assertEquals(await inOneFile(unnamed + rule(POOL, "shop", "pay")), ["*"]);
  assertEquals(await findings(service(SPLIT) + rule(POOL)), []);
});

Deno.test("own DestinationRule: any other stays as written", async () => {
  const selector = "workloadSelector: { matchLabels: { app: web } }";
  const cases = [
    { "p.yaml": service("timeout: 5s") + rule(POOL) },
    { "p.yaml": service(SPLIT) + rule(POOL, "web") },
    { "p.yaml": service(SPLIT) + rule(POOL, "shop", "*.pay.example") },
    { "p.yaml": service(SPLIT) + rule(`${POOL}, ${selector}`) },
    { "p.yaml": service(SPLIT), "r.yaml": rule(POOL) },
  ];
  for (const files of cases) {
    assertEquals(await ownExportTo(files), undefined, JSON.stringify(files));
  }
  const exported = service(SPLIT) + rule(`${POOL}, exportTo: [.]`);
  assertEquals(await ownExportTo({ "p.yaml": exported }), ["."]);
});
