import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Ajv } from "ajv";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { configJsonSchema } from "../../../../scripts/json_schema.ts";
import { Case, seedOf } from "../testdata/load_case.ts";
import { loadKeys, serviceText } from "./load_service.ts";

const at = (address: string, port: number): string =>
  `endpoints: [{ address: "${address}", ports: { http-80: ${port} } }]`;
const IP = "endpoints: [10.0.0.1]\n";
const VERSIONS = "endpoints: [{ address: 10.0.0.1, labels: { version: v1 } }, " +
  "{ address: 10.0.0.2, labels: { version: v2 } }]\n";

/** A short form and the long form that it stands for. */
const SAME: readonly (readonly [short: string, long: string])[] = [
  ["endpoints: [10.0.0.1:8080]", at("10.0.0.1", 8080)],
  ["endpoints: [10.0.0.1:80]", at("10.0.0.1", 80)],
  ["endpoints: db.example.com:5432", at("db.example.com", 5432)],
  ["endpoints: db.example.com.:5432", at("db.example.com.", 5432)],
  ["endpoints: unix:65535", at("unix", 65535)],
  ['endpoints: "[::1]:81"', at("::1", 81)],
  ['endpoints: "[::1]"', 'endpoints: ["::1"]'],
  ["endpoints: 2001:db8::1:8080", 'endpoints: [{ address: "2001:db8::1:8080" }]'],
  ["endpoints: { address: 10.0.0.1:81 }", at("10.0.0.1", 81)],
  ["endpoints: { address: 10.0.0.1:81, ports: { http-80: 81 } }", at("10.0.0.1", 81)],
  [
    "ports: { name: constructor, number: 80, targetPort: 90 }\nendpoints: [10.0.0.1:81, 10.0.0.1]",
    "ports: [{ name: constructor, number: 80, targetPort: 90 }]\n" +
    "endpoints: [{ address: 10.0.0.1, ports: { constructor: 81 } }, 10.0.0.1]",
  ],
  ["endpoints: ${IP}", "endpoints: [10.0.0.9]"],
  ["endpoints: ${IP:-10.0.0.1}", "endpoints: [10.0.0.9]"],
  ["endpoints: ${UNSET:-10.0.0.1:81}", at("10.0.0.1", 81)],
  ["endpoints: ${EMPTY:-10.0.0.1}", IP],
  ["endpoints: db${EMPTY:-}.example.com", "endpoints: [db.example.com]"],
  ["endpoints: ${IP}:${PORT}", at("10.0.0.9", 8080)],
  ["endpoints: ${HOST_PORT}", at("db.example.com", 5432)],
  ["endpoints: ${IPV6}", 'endpoints: ["2001:db8::1"]'],
  ["endpoints: ${IPV6}:8080", at("2001:db8::1", 8080)],
  ['endpoints: "[${IPV6}]:${PORT}"', at("2001:db8::1", 8080)],
  ["endpoints: unix:///run/${PORT}.sock", "endpoints: [unix:///run/8080.sock]"],
  [`${IP}ports: 80`, `${IP}ports: [80]`],
  [
    `${IP}hosts: a.example\naddresses: 240.0.0.1\nexportTo: .\naliases: b\nsubjectAltNames: c`,
    `${IP}hosts: [a.example]\naddresses: [240.0.0.1]\nexportTo: [.]\naliases: [b]\n` +
    "subjectAltNames: [c]",
  ],
  [
    "endpoints: { address: 10.0.0.1, locality: eu }\nfailover: eu",
    "endpoints: [{ address: 10.0.0.1, locality: eu }]\nfailover: [eu]",
  ],
  [
    `${IP}resolution: dns\nlocation: mesh_internal`,
    `${IP}resolution: DNS\nlocation: MESH_INTERNAL`,
  ],
  ["endpoints: { address: 10.0.0.1, labels: , ports: }\nlabels:\nannotations:\nsubsets:", IP],
  [`${VERSIONS}split: { v1: 80%, v2: 20% }`, `${VERSIONS}split: { v1: 80, v2: 20 }`],
  [`${VERSIONS}split: { v1: 100%, v2: 0 }`, `${VERSIONS}split: { v1: 100, v2: 0 }`],
  [`${VERSIONS}split: { v1: 99.93%, v2: 0.07% }`, `${VERSIONS}split: { v1: 9993, v2: 7 }`],
];

Deno.test("short forms: give the record, resources and findings of the long form", () => {
  for (const [short, long] of SAME) {
    const [actual, expected] = [loadKeys(short), loadKeys(long)];
    assert(actual.loaded !== undefined, `${short}: ${actual.text}`);
    assertEquals(actual.loaded.record.version, expected.loaded?.record.version, short);
    assertEquals(actual.loaded.resources, expected.loaded?.resources, short);
    assertEquals(actual.places, expected.places, short);
  }
});

/** Refused, although each resembles a short form. */
const NEAR_MISSES: readonly string[] = [
  "endpoints:",
  'endpoints: ""',
  "endpoints: {}",
  "endpoints: 8080",
  "endpoints: 10.0.0.1, 10.0.0.2",
  "workloadSelector:",
  "workloadSelector: { labels: }",
  `${IP}hosts:`,
  `${IP}exportTo:`,
  `${IP}labels: { version: 1 }`,
  `${IP}resolution: statik`,
  `${IP}minHealthy: 101%`,
  `${VERSIONS}split:`,
  `${VERSIONS}split: { v1: 101% }`,
  `${VERSIONS}split: { v1: 0.8, v2: 0.2 }`,
  `${VERSIONS}subsets: { v1: }`,
];

Deno.test("short forms: the editor schema accepts them, and rejects near misses", () => {
  const validate = new Ajv({ strict: false }).compile(configJsonSchema());
  const isAccepted = (keys: string): boolean => {
    const parsed = parse(serviceText(keys));
    assert(parsed.ok);
    return validate({ services: [parsed.documents.get(0)] });
  };
  assertEquals(SAME.flat().filter((keys) => !isAccepted(keys)), []);
  assertEquals(NEAR_MISSES.filter((keys) => isAccepted(keys) || loadKeys(keys).loaded), []);
});

Deno.test("short forms: one address may have several ports", () => {
  const { loaded, places } = loadKeys("endpoints: [10.0.0.1:81, 10.0.0.1:82, 10.0.0.1]");
  assertEquals([loaded?.service.resolution, loaded?.service.endpoints.length], ["STATIC", 3]);
  assertEquals(places, []);
  assertEquals(loadKeys("endpoints: [10.0.0.1:80, 10.0.0.1]").places, [
    "warning pinnace/repeated-endpoint endpoints.1",
  ]);
});

Deno.test("short forms: a socket path keeps a plain $, and weight 0 needs no valid address", () => {
  const socket = loadKeys("endpoints: unix:///a$b$$c").loaded;
  assertEquals(socket?.service.endpoints[0]?.address, "unix:///a$b$$c");
  assert(loadKeys('endpoints: { address: "${UNSET}", weight: 0 }').loaded !== undefined);
});

Deno.test("short forms: findings count the endpoints with weight 0", () => {
  assertEquals(loadKeys("endpoints: [{ address: a, weight: 0 }, a:x, 10.0.0.256]").places, [
    "error istio/endpoint-address endpoints.1.address",
    "warning pinnace/weight-zero endpoints.0.weight",
    "error istio/endpoint-address endpoints.2.address",
  ]);
});

Deno.test("short forms: the error for a URL does not show its credentials", () => {
  const { text } = loadKeys("endpoints: ${URL}");
  assertStringIncludes(text, "`db.example.com:5432`");
  assert(!/admin|cret/.test(text), text);
});

const fileWith = (endpoint: string): Record<string, string> => ({
  "c.yaml": `services:\n  - name: a\n    ports: 80/HTTP\n    endpoints: ${endpoint}\n`,
});
const addressesOf = ({ reader }: Case): string[] =>
  reader.services.flatMap(({ service }) => service.endpoints.map(({ address }) => address));

Deno.test("variables: a restart applies a new value, and keeps the old one if it is unset", () => {
  const options = (value?: string) => ({ converter: istioConverter(), environment: () => value });
  using first = new Case(fileWith("${BACKEND}"), "c.yaml", undefined, options("10.0.0.1"));
  first.load();
  assertEquals(addressesOf(first), ["10.0.0.1"]);
  for (const value of ["10.0.0.2", "", undefined]) {
    using next = new Case(fileWith("${BACKEND}"), "c.yaml", seedOf(first), options(value));
    next.load();
    assertEquals(addressesOf(next), [value || "10.0.0.1"]);
    const errors = next.findings().filter((line) => line.includes("[config/environment]"));
    assertEquals(errors.length, value ? 0 : 1);
  }
});

Deno.test("upgrade: a stored service keeps an endpoint that files may no longer have", () => {
  const options = { converter: istioConverter() };
  using first = new Case(fileWith("a.example"), "c.yaml", undefined, options);
  first.load();
  const seed = seedOf(first, (service) => ({
    ...service,
    endpoints: [{ ...service.endpoints[0]!, address: "10.0.0.1." }],
  }));
  using next = new Case(fileWith("10.0.0.1."), "c.yaml", seed, options);
  next.load();
  assertEquals(addressesOf(next), ["10.0.0.1."]);
  assertStringIncludes(next.findings().join(), "[pinnace/numeric-name]");
});
