/** Variables in names, namespaces, hosts and localities. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Ajv } from "ajv";
import { load } from "js-yaml";
import schema from "../../../config.schema.json" with { type: "json" };
import { expandNames, SERVICE_FIELDS } from "../../../lib/core/config/settings/expand_names.ts";
import { brief, findingsOf, loaded } from "./kubernetes/cluster_case.ts";
import { loadKeys } from "./services/load_service.ts";

const SHARED = `defaults: { namespace: "shop-\${SET}", domain: "\${SET}.example" }
include: [more, { consul: "127.0.0.1:8500", namespace: "\${SET}", host: "{service}.\${SET}.test" }]
services:
  - name: pos-\${SET}
    ports: 80/HTTP
    endpoints: { address: 10.0.0.1, locality: "\${REGION:-eu}/\${SET}", network: "\${SET}" }
`;

const ROUTE = `apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: "pos-\${SET}" }
spec:
  hosts: ["pos-\${SET}"]
  http: [{ route: [{ destination: { host: "db.\${SET}.example" } }] }]
`;

const INCLUDED = 'services: [{ name: db, hosts: "db.${SET}.example", ports: 80/HTTP }]\n';

Deno.test("name variables: expand in settings, services, included files and manifests", () => {
  using one = loaded({ "c.yaml": SHARED, "more/db.yaml": INCLUDED, "more/route.yaml": ROUTE });
  assertEquals(one.findings(), []);
  const [pos, db] = one.reader.services.map(({ service }) => service);
  assertEquals(
    [...pos.hosts, ...db.hosts],
    ["pos-value.shop-value.value.example", "db.value.example"],
  );
  assertEquals([pos.endpoints[0].locality, pos.endpoints[0].network], ["eu/value", "value"]);
  assertEquals(one.last.settings.pull[0].host, "{service}.value.test");
  assert(new Ajv({ strict: false }).validate(schema, load(SHARED)));
});

Deno.test("name variables: an unset variable or a bad value is located, and removes nothing", () => {
  using one = loaded({ "c.yaml": SHARED, "more/db.yaml": INCLUDED });
  for (
    const [from, to, pattern] of [
      ["pos-${SET}", "pos-${SHOP}", /^c.yaml:4:5: error: .*SHOP is not set/],
      ["pos-${SET}", "pos-${SHOP:-A_1}", /^c.yaml:4:5: error: .*from "pos-\$\{SHOP:-A_1\}"/],
      ["shop-${SET}", "shop-${SHOP}", /^c.yaml:1:13: error: .*SHOP is not set/],
    ]
  ) {
    one.folder.write("c.yaml", SHARED.replace(from, to));
    assertEquals(one.names(), ["db", "pos-value"]);
    assertMatch(one.findings()[0], pattern);
  }
  const route = ROUTE.replace('["pos-${SET}', '["pos-${SHOP}');
  assertEquals(brief(findingsOf(route)), ["c.yaml:5:11: error [config/environment]"]);
  assertMatch(loadKeys("name: a${EMPTY}").text, /EMPTY is empty/);
});

Deno.test("name variables: text that is valid as written still loads", () => {
  const read = (key, text) => loadKeys(`endpoints: [{ address: 10.0.0.1, ${key}: "${text}" }]`);
  const valueOf = (key, text) => read(key, text).loaded.service.endpoints[0][key];
  for (
    const text of ["${SHOP}", "${EMPTY}", "${SHOP:-}", "a$$b", "$PORT", "$${PORT}", "$/${PORT}"]
  ) {
    assertEquals(valueOf("locality", text), text);
  }
  assertMatch(read("locality", "${SHOP}").places.join(), /^warning pinnace\/literal-variable/);
  assertEquals(valueOf("network", "${PORT}"), "${PORT}");
  assertEquals(valueOf("locality", "eu/${PORT}"), "eu/8080");
});

Deno.test("name variables: a YAML alias of an expanded value stays as written", () => {
  const { service } =
    loadKeys('name: a${PORT}\nlabels: &l { a: "${PORT}" }\nannotations: *l').loaded;
  assertEquals([service.labels.a, service.annotations.a], ["8080", "${PORT}"]);
});

Deno.test("name variables: line ends and spaces around a value are dropped", () => {
  const at = (shop: string) => ({ endpoints: [{ locality: `eu/${shop}/a` }] });
  for (const value of ["fra\r", "fra\r\n", " fra "]) {
    assertEquals(expandNames(at("${SHOP}"), SERVICE_FIELDS, () => value).value, at("fra"));
  }
  const { service } = loadKeys('endpoints: "${IP_WITH_CR}:8080"').loaded;
  assertEquals(service.endpoints[0].address, "10.0.0.9");
  const { problems } = expandNames({ name: "a${SHOP}" }, SERVICE_FIELDS, () => "\r");
  assertMatch(problems[0]!.message, /SHOP is empty/);
});
