import { assertEquals, assertStringIncludes } from "@std/assert";
import { loadOnce } from "../testdata/load_once.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { TempFolder } from "../testdata/temp_folder.ts";
import { loadKeys } from "./load_service.ts";

const IP = "endpoints: 127.0.0.1\n";
const TIMING = { interval: 10_000, timeout: 2000, unhealthyAfter: 3, healthyAfter: 2 };
const SYSTEM_CAS = { files: { kind: "files" } };

/** Loads one service, written as flow keys, under `defaults.healthCheck`. */
function withDefault(defaults: string, keys: string) {
  using folder = new TempFolder();
  const text = `defaults: { healthCheck: ${defaults} }\nservices: [{ name: a, ${keys} }]\n`;
  const options = { converter: istioConverter(), hostName: "test" };
  const { services, findings } = loadOnce(folder.write("c.yaml", text), options);
  return {
    check: services[0]?.service.healthCheck as unknown,
    text: findings.map(({ severity, message }) => `${severity}: ${message}`).join("\n"),
  };
}

Deno.test("healthCheck: the protocols select the port and TLS", () => {
  const all = "[53/UDP, 5432, 90/GRPC, 443/HTTPS]";
  for (
    const [ports, check, expected] of [
      [all, "tcp: true", { kind: "tcp", port: "tcp-5432" }],
      [all, "tcp: true, port: 443", { kind: "tcp", port: "https-443" }],
      [all, "grpc: true", { kind: "grpc", service: "", port: "grpc-90" }],
      [all, "http: /", { kind: "http", path: "/", port: "https-443", tls: SYSTEM_CAS }],
      [all, "http: /, tls: false", {
        kind: "http",
        path: "/",
        port: "https-443",
        isPlaintext: true,
      }],
      ["[80]", "grpc: a.B", { kind: "grpc", service: "a.B", port: "tcp-80" }],
      ["[80/HTTP2]", "http: /", { kind: "http", path: "/", http2: true, port: "http2-80" }],
    ] as const
  ) {
    const { loaded, places } = loadKeys(`${IP}ports: ${ports}\nhealthCheck: { ${check} }`);
    assertEquals<unknown>([loaded?.service.healthCheck, places], [{ ...expected, ...TIMING }, []]);
  }
});

Deno.test("healthCheck: it changes no ServiceEntry", () => {
  const [plain, checked] = [IP, `${IP}healthCheck: { tcp: true }`].map((keys) => loadKeys(keys));
  assertEquals(checked!.loaded!.resources, plain!.loaded!.resources);
  assertEquals(
    loadKeys(`${IP}healthCheck: false`).loaded!.record.version,
    plain!.loaded!.record.version,
  );
});

Deno.test("healthCheck: a service overrides the default key by key", () => {
  const defaults = "{ http: /h, port: 9, tls: true, interval: 5s, timeout: 4s }";
  const timing = { ...TIMING, interval: 5000, timeout: 4000 };
  const inherited = { kind: "http", path: "/h", port: 9, tls: SYSTEM_CAS, ...timing };
  for (
    const [own, expected] of [
      ["{}", inherited],
      ["{ http: /r }", { ...inherited, path: "/r" }],
      ["{ interval: 1s }", { ...inherited, interval: 1000, timeout: 1000 }],
      ["{ tcp: true }", { kind: "tcp", port: "tcp-80", ...timing }],
      ["false", undefined],
    ] as const
  ) {
    const keys = `ports: 80, endpoints: 127.0.0.1, healthCheck: ${own}`;
    assertEquals(withDefault(defaults, keys), { check: expected, text: "" }, own);
  }
  const plain = "ports: 80, endpoints: 127.0.0.1";
  assertEquals(withDefault(defaults, plain).check, inherited);
  assertEquals(withDefault("{ interval: 1s }", plain), { check: undefined, text: "" });
});

Deno.test("healthCheck: a default skips some services, and warns where that may surprise", () => {
  for (
    const [defaults, keys, says] of [
      ["{ tcp: true }", "ports: 80, endpoints: []", ""],
      ["{ tcp: true }", "ports: 80, endpoints: 'unix:///s'", ""],
      ["{ tcp: true }", "ports: 80/HTTP, hosts: '*.a.test'", ""],
      ["{ tcp: true, port: admin }", "ports: 80, endpoints: 127.0.0.1", 'port named "admin"'],
    ] as const
  ) {
    const { check, text } = withDefault(defaults, keys);
    assertEquals([check, text.split(":")[0]], [undefined, says && "warning"], keys);
    assertStringIncludes(text, says);
  }
});

Deno.test("healthCheck: a service with only TCP ports inherits a request only with a `port`", () => {
  for (
    const [defaults, keys, port, severity] of [
      ["{ http: / }", "ports: 5432", undefined, "note"],
      ["{ grpc: true }", "ports: [6379/REDIS, 53/UDP]", undefined, "note"],
      ["{ http: / }", "ports: [3306, 443/TLS]", undefined, "note"],
      ["{ http: /, port: 3306 }", "ports: 3306", undefined, "note"],
      ["{ http: / }", "ports: 8080, healthCheck: { interval: 5s }", undefined, "error"],
      ["{ http: / }", "ports: 8080, healthCheck: { port: 8080 }", "tcp-8080", ""],
      ["{ http: / }", "ports: 8080, healthCheck: { http: /own }", "tcp-8080", ""],
      ["{ http: /, port: 8008 }", "ports: 5432", 8008, ""],
      ["{ http: / }", "ports: [5432, 80/HTTP]", "http-80", ""],
      ["{ http: / }", "ports: 443/TLS", "tls-443", ""],
      ["{ tcp: true }", "ports: 3306", "tcp-3306", ""],
    ] as const
  ) {
    const { check, text } = withDefault(defaults, `endpoints: 127.0.0.1, ${keys}`);
    const found = /^(\w+): .* does not apply here/m.exec(text)?.[1] ?? "";
    assertEquals([check?.port, found], [port, severity], `${defaults} ${keys}`);
  }
});

Deno.test("healthCheck: a mistake in the default is reported once", () => {
  const { text } = withDefault("{ tcp: true, http: / }", "ports: 80, endpoints: 127.0.0.1");
  assertEquals(text, "error: `http` cannot be combined with `tcp`");
});

Deno.test("healthCheck: likely mistakes are refused with a remedy", () => {
  for (
    const [check, says] of [
      ["true", "`{ tcp: true }`"],
      ["", "`{ tcp: true }`"],
      ["/healthz", "`healthCheck: { http: /healthz }`"],
      ["[{ tcp: true }]", "without a list"],
      ["{}", "names no check"],
      ["{ http: true }", "`http: /healthz`"],
      ["{ http: ready }", "`http: /ready`"],
      ["{ http: GET /ready }", "`http: /ready`"],
      ["{ http: 'http://localhost:80/ready' }", "`http: /ready`"],
      ["{ http: { path: /ready } }", "`http: /ready`"],
      ['{ http: "/a\\r\\nX: y" }', "percent-encode"],
      ["{ tcp: 8080 }", "`tcp: true, port: 8080`"],
      ["{ tcp: false }", "`healthCheck: false`"],
      ["{ tcp: 'localhost:80' }", "`port`"],
      ["{ grpc: 'localhost:80' }", "`port`"],
      ["{ grpc: }", "`grpc: true`"],
      ["{ grpc: { port: 80 } }", "`grpc: true`"],
      ["{ tcp: true, grpc: true }", "keep one"],
      ["{ httpGet: { path: / } }", "`http: /healthz`"],
      ["{ tcp: true, periodSeconds: 5 }", "`interval`"],
      ["{ tcp: true, unhealthy_threshold: 5 }", "`unhealthyAfter`"],
      ["{ tcp: true, unhealthyAfter: 30s }", "not time"],
      ["{ tcp: true, healthyAfter: 0 }", "from 1 to 100"],
      ["{ tcp: true, interval: 5 }", "5s"],
      ["{ tcp: true, timeout: 11s }", "longer than `interval` (10s)"],
      ["{ tcp: true, port: admin }", "use one of: http-80"],
      ["{ http: /, host: 'https://a.test' }", "without a scheme"],
      ["{ http: /, status: 399-200 }", "lower code first"],
      ["{ http: /, status: '200,302' }", "[200-299, 401]"],
      ["{ http: /, status: [] }", "must not be empty"],
      ["{ http: /, status: 600 }", "200 to 599"],
      ["{ http: /, headers: { Host: a } }", "write `host`"],
      ["{ http: /, headers: { Connection: a } }", "cannot be set"],
      ["{ http: /, headers: { A: a, a: a } }", "set twice"],
      ['{ http: /, headers: { A: "a\\r\\nB: b" } }', "printable ASCII"],
      ["{ http: /, headers: { Authorization: Bearer abc } }", "literal secret"],
      ["{ http: /, headers: [{ name: A, value: a }] }", "write a mapping"],
      ["{ tcp: true, tls: { cert: a } }", "requires `key`"],
      ["{ tcp: true, tls: '${UNSET}' }", "UNSET is not set"],
    ] as const
  ) {
    const { loaded, text } = loadKeys(`${IP}healthCheck: ${check}`);
    assertEquals(loaded, undefined, check);
    assertStringIncludes(text, says, check);
  }
  assertStringIncludes(loadKeys(`${IP}readinessProbe: {}`).text, "write `healthCheck`");
});

Deno.test("healthCheck: a check that covers less than it seems to gets a finding", () => {
  const http = "\nhealthCheck: { http: / }";
  for (
    const [keys, severity] of [
      [`endpoints: []${http}`, "warning"],
      [`endpoints: [127.0.0.1, 'unix:///s']${http}`, "warning"],
      [`${IP}ports: 90/GRPC${http}`, "warning"],
      [`${IP}ports: 6379/REDIS${http}`, "warning"],
      [`${IP}healthCheck: { tcp: true, port: 9 }`, "note"],
    ] as const
  ) {
    const found = loadKeys(keys).problems.filter(({ rule }) => rule === "pinnace/health-check");
    assertEquals(found.map((one) => one.severity), [severity], keys);
  }
});

Deno.test("healthCheck: a selector without local WorkloadEntries gets a warning", () => {
  const { text } = withDefault(
    "{ tcp: true }",
    "ports: 80, workloadSelector: { labels: { a: b } }",
  );
  assertStringIncludes(text, "warning: the health check has no effect");
});

Deno.test("healthCheck: a value that cannot do what it says still loads, with its spelling", () => {
  for (
    const [check, says] of [
      ["grpc: yes", "`grpc: true`"],
      ["grpc: off", "`healthCheck: false`"],
      ["grpc: '9090'", "port: 9090"],
      ["grpc: /grpc.health.v1.Health/Check", "`grpc: true`"],
      ["grpc: true, status: 200", "`status` has no effect"],
      ["tcp: true, host: a.test", "`host` has no effect"],
      ["tcp: true, port: '8080'", "uses that port of each endpoint"],
    ] as const
  ) {
    const { loaded, text } = loadKeys(`${IP}healthCheck: { ${check} }`);
    assertEquals(loaded?.service.healthCheck?.interval, TIMING.interval, check);
    assertStringIncludes(text, says, check);
  }
});

Deno.test("healthCheck: the stored record has a header's variable, not its value", () => {
  const { loaded, text } = loadKeys(IP + "healthCheck: { http: /, headers: { Cookie: '${URL}' } }");
  assertEquals([loaded!.service.healthCheck!.headers, text], [{ Cookie: "${URL}" }, ""]);
});

Deno.test("healthCheck: `primary` inherits nothing, and is no default", () => {
  const defaults = "{ http: /healthz, status: 503, interval: 30s, timeout: 9s, unhealthyAfter: 9 }";
  const keys = "ports: [8200], endpoints: [127.0.0.1, 127.0.0.2]";
  const timing = { interval: 1000, timeout: 1000, unhealthyAfter: 1, healthyAfter: 1 };
  assertEquals(withDefault(defaults, `${keys}, healthCheck: { http: /primary, primary: true }`), {
    check: { kind: "http", path: "/primary", port: "tcp-8200", ...timing, primary: true },
    text: "",
  });
  const kindless = withDefault(defaults, `${keys}, healthCheck: { primary: true }`);
  assertStringIncludes(kindless.text, "error: `healthCheck` names no check");
  const asDefault = withDefault("{ http: /primary, primary: true }", keys);
  assertStringIncludes(asDefault.text, "error: `primary` cannot be a default");
});

Deno.test("healthCheck: a secret header in the defaults is sent, or the file is refused", () => {
  const secret = { Authorization: "Bearer ${PATH}", "X-Probe": "${PATH}" };
  const all = { Accept: "text/plain", ...secret };
  const load = (keys: string, headers: object = all) =>
    withDefault(`{ http: /, headers: ${JSON.stringify(headers)} }`, keys);
  const headersOf = (keys: string): unknown => load(keys).check.headers;
  const provider = "hosts: [api.pay.example], ports: [443/HTTPS]";
  assertEquals(headersOf(`${provider}, endpoints: [192.0.2.1]`), all);
  assertEquals(headersOf(`${provider}, endpoints: [vm1, vm2.fra.internal., 192.0.2.1]`), all);
  assertStringIncludes(load(`${provider}, healthCheck: { http: /up }`).text, "secret header");
  for (
    const [endpoints, stranger] of [
      ["", "api.pay.example"],
      [", endpoints: [eu.pay.example]", "eu.pay.example"],
      [", endpoints: ['eu.pay.example.:8443']", "eu.pay.example"],
      [", endpoints: [192.0.2.1, pay.example]", "pay.example"],
    ]
  ) {
    const keys = provider + endpoints;
    const refusal = /error: .* secret header Authorization\W.*X-Probe of .* to (\S+),/;
    assertEquals(refusal.exec(load(keys).text)?.[1], stranger);
    assertEquals(headersOf(`${keys}, healthCheck: { headers: ${JSON.stringify(secret)} }`), secret);
    assertEquals(headersOf(`${keys}, healthCheck: { headers: {} }`), undefined);
    assertEquals(headersOf(`${keys}, healthCheck: { tcp: true }`), undefined);
    assertEquals(load(keys, { Accept: "text/plain" }).check.headers, { Accept: "text/plain" });
  }
});
