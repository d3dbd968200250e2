import { assert, assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { configJsonSchema } from "../../../scripts/json_schema.ts";
import { loadOnce } from "./testdata/load_once.ts";
import { formatFinding } from "../../../lib/base/model/finding.ts";
import { istioConverter } from "../../../lib/app/daemon/config/converter.ts";
import { registerKinds } from "../../../lib/app/daemon/config/kinds.ts";
import {
  DEFAULT_WAVES,
  type McpSinkSettings,
  stagePauseOf,
} from "../../../lib/base/model/settings.ts";
import { normalise } from "./testdata/settings_input.ts";
import { TempFolder } from "./testdata/temp_folder.ts";

const ROOT = new URL("../../../", import.meta.url);
const EXAMPLE = new URL("config.example.yaml", ROOT);
const ALL_KEYS = Deno.readTextFileSync(new URL("tests/testdata/all_keys.yaml", ROOT));
const options = { converter: istioConverter(), hostName: "test" };

Deno.test("JSON schema: the committed file is up to date (deno task schema)", () => {
  const committed = JSON.parse(Deno.readTextFileSync(new URL("config.schema.json", ROOT)));
  assertEquals(committed, JSON.parse(JSON.stringify(configJsonSchema())));
});

Deno.test("example config: references the schema and loads without findings", () => {
  const text = Deno.readTextFileSync(EXAMPLE);
  const [, schema] = /^# yaml-language-server: \$schema=(\S+)\n/.exec(text)!;
  assert(Deno.statSync(new URL(schema!, ROOT)).isFile);
  const { findings, settings, services } = loadOnce(fileURLToPath(EXAMPLE), options);
  assertEquals(findings.map(formatFinding), []);
  assertEquals(services.map(({ service }) => service.name), ["orders", "billing", "search"]);
  assertEquals(settings?.listen, [
    { address: "127.0.0.1:15010", allow: [], insecure: false },
  ]);
});

Deno.test("example config: the commented-out settings are valid", () => {
  registerKinds();
  using folder = new TempFolder();
  const text = Deno.readTextFileSync(EXAMPLE).replaceAll(/^( *)# ([a-zA-Z]+:\s| {2})/gm, "$1$2");
  folder.write("services/more.yaml", "services: []\n");
  const { findings, settings, services } = loadOnce(folder.write("c.yaml", text), options);
  assertEquals(findings.map(formatFinding), []);
  assertEquals(settings!.sinks.map(({ name }) => name), ["hq", "prod"]);
  assertEquals(settings!.pull.length, 1);
  assert(services[0]!.service.healthCheck);
});

const BRIEF_CHECK = "{ name: a, ports: { name: http, number: 80, protocol: HTTP }, " +
  "endpoints: [127.0.0.1], healthCheck: { http: /healthz, tls: false } }";

const ENVIRONMENT: Readonly<Record<string, string>> = { SITE: "fra", PROXY_PASSWORD: "secret" };

Deno.test("all_keys.yaml: the settings are valid and show the defaults", () => {
  registerKinds();
  using folder = new TempFolder();
  const config = folder.write("c.yaml", ALL_KEYS);
  const all = loadOnce(config, { ...options, environment: (name) => ENVIRONMENT[name] });
  assertEquals(all.findings.map(formatFinding), []);
  const plain = loadOnce(fileURLToPath(EXAMPLE), options);
  const {
    sinks,
    instance,
    listen,
    receive,
    peers,
    pull,
    verify,
    webhook,
    adminAccess,
    ...settings
  } = all
    .settings!;
  assertEquals(adminAccess!.allow, [{ identity: "ops.example.org", act: true }]);
  assertEquals(instance, "edge-1");
  assertEquals(pull.map(({ url }) => url), [
    "xds://tier-b.example:15012",
    "nacos://nacos.example:8848",
    "consul://vms",
  ]);
  assertEquals([listen.slice(0, 1), listen.length], [plain.settings!.listen, 2]);
  assertEquals(listen[1]!.insecure, listen[0]!.insecure);
  const [short, long] = sinks as readonly McpSinkSettings[];
  assertEquals(sinks.map(({ name }) => name), ["mesh-a.example:9901", "mesh-b", "prod"]);
  assertEquals(long!.headers, { "x-site": "${SITE}" });
  for (const key of ["heartbeat", "collections", "wave"] as const) {
    assertEquals(long![key], short![key], key);
  }
  const least = normalise(`receive: "${receive!.address}"`).receive!;
  for (const key of ["insecure", "merge", "collections"] as const) {
    assertEquals(receive![key], least[key], key);
  }
  assertEquals(peers.map(({ wave }) => wave), [1]);
  const { sinks: _s, instance: _i, listen: _l, peers: _p, pull: _u, ...defaults } = plain.settings!;
  assertEquals(settings, {
    ...defaults,
    defaults: { ...defaults.defaults, clusterDomain: "cluster.local" },
    push: { ...defaults.push, waves: DEFAULT_WAVES, stagePause: stagePauseOf(defaults.push) },
  });
  const { url, tokenFile } = verify![0]!;
  assertEquals(verify, normalise(`verify: { istiod: "${url}", tokenFile: ${tokenFile} }`).verify);
  assertEquals(webhook?.url, "https://alerts.example/${SITE}");
  const directed = all.services.map(({ service }) => {
    const { subsets, split, failover, minHealthy, healthCheck, ...rest } = service;
    return { directing: { subsets, split, failover, minHealthy }, healthCheck, rest };
  });
  assertEquals(directed.pop()!.rest.tls!.mode, "MUTUAL", "only the last one is not in the example");
  assertEquals(directed.map(({ rest }) => rest), plain.services.map((s) => s.service));
  const brief = folder.write("h.yaml", `services: [${BRIEF_CHECK}]`);
  assertEquals(directed[1]!.healthCheck, loadOnce(brief, options).services[0]!.service.healthCheck);
  assertEquals(directed[1]!.directing, {
    subsets: { blue: { app: "billing" } },
    split: { blue: 100 },
    failover: ["eu/fra", "eu"],
    minHealthy: 0,
  });
});

Deno.test("all_keys.yaml: contains every schema key", () => {
  const keys = [...new Set(keysOf(configJsonSchema()))];
  const missing = keys.filter((key) => !new RegExp(`[\\s{]${key}:`).test(ALL_KEYS));
  assertEquals(missing, []);
});

function keysOf(schema: unknown): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  return Object.entries(schema).flatMap(([name, value]) =>
    name === "properties"
      ? [...Object.keys(value as object), ...Object.values(value as object).flatMap(keysOf)]
      : keysOf(value)
  );
}

Deno.test("docs: the pages with key tables mention every schema key", () => {
  const text = ["config", "registries", "health-checks", "limits"].map((name) =>
    Deno.readTextFileSync(new URL(`docs/reference/${name}.md`, ROOT))
  ).join();
  const isThere = (key: string) => new RegExp(`[\`.\\]]${key}[\`.[]`).test(text);
  assertEquals([...new Set(keysOf(configJsonSchema()))].filter((key) => !isThere(key)), []);
});
