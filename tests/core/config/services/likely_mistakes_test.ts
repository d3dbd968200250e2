import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { withManifestVariables } from "../../../../lib/core/config/services/literal_variables.ts";
import { loadKeys } from "./load_service.ts";

const IP = "endpoints: 10.0.0.1\n";

/** A service that loads, its only warning as `rule path`, and a part of the warning's text. */
const WARNED: readonly (readonly [keys: string, place: string, text: string])[] = [
  ["", "no-endpoints name", "look up the generated host a.default.svc.cluster.local"],
  ["name: api.example.com", "no-endpoints name", "`hosts: [api.example.com]`"],
  ["addresses: [10.0.0.1, 10.0.0.2]", "no-endpoints addresses", "rename it to `endpoints`"],
  ["resolution: STATIC", "no-endpoints name", "`endpoints: []`"],
  ["endpoints: 10.0.0.1O", "mistyped-ip endpoints.0.address", "`10.0.0.10`"],
  ["endpoints: 192.168.l.lO:80", "mistyped-ip endpoints.0.address", "`192.168.1.10`"],
  ["endpoints: 10.0.0.1-10", "mistyped-ip endpoints.0.address", "ranges"],
  ["endpoints: 10.0.0.xx", "mistyped-ip endpoints.0.address", "mistyped"],
  ["endpoints: 10.0.0-1", "mistyped-ip endpoints.0.address", "mistyped"],
  ["endpoints: [10.0.0.1, 10.0.0.2a]", "mistyped-ip endpoints.1.address", "mistyped"],
  [`${IP}ports: { name: http, number: 80 }`, "port-name-protocol ports.0.name", "HTTP`"],
  [`${IP}ports: { name: grpc-web-a, number: 80 }`, "port-name-protocol ports.0.name", "GRPC-WEB`"],
  [`${IP}minHealthy: 1`, "min-healthy minHealthy", "100%"],
  [`${IP}subjectAltNames: spiffe://\${SITE}/a`, "literal-variable subjectAltNames", "${SITE}"],
  [`${IP}annotations: { a: "x \${site:-a}" }`, "literal-variable annotations.a", "${site:-a}"],
  [`${IP}labels: { a: "\${SITE}" }`, "label labels.a", "${SITE} is not expanded"],
  [
    "endpoints: [{ address: 10.0.0.1, locality: $SITE/a }]",
    "literal-variable endpoints.0.locality",
    "$SITE",
  ],
  [
    "endpoints: [{ address: 10.0.0.1, network: $(SITE) }]",
    "literal-variable endpoints.0.network",
    "$(SITE)",
  ],
  [
    'workloadSelector: { labels: { a: "${APP}" } }',
    "literal-variable workloadSelector.labels.a",
    "${APP}",
  ],
];

Deno.test("likely mistakes: each gets one warning, and the service loads", () => {
  for (const [keys, place, part] of WARNED) {
    const { loaded, places, text } = loadKeys(keys);
    assert(loaded !== undefined, text);
    assertEquals(places, [`warning pinnace/${place}`], keys);
    assertStringIncludes(text, part);
  }
});

Deno.test("likely mistakes: a refused service gets only its error", () => {
  assertEquals(loadKeys("ports: 80/HTPT").places, ["error istio/port-protocol ports.0.protocol"]);
});

const QUIET: readonly string[] = [
  "hosts: api.example.com",
  "hosts: api.example.com\naddresses: 240.0.0.1",
  "endpoints: []",
  "addresses: 10.0.0.0/24\nresolution: NONE",
  "workloadSelector: { labels: { app: a } }",
  "endpoints: [10.0.0.1.nip.io, 10-0-0-1.default.pod, 163.com, 1.2.3.io, 10.0.0.1.internal., lol]",
  `${IP}ports: [{ name: http, number: 80, protocol: TCP }, { name: httpd, number: 81 }]`,
  `${IP}ports: { name: redis, number: 6379 }`,
  `${IP}minHealthy: 100%`,
  `${IP}annotations: { a: "$1 \${1} $host costs 5$" }`,
];

Deno.test("likely mistakes: deliberate configurations get no warning", () => {
  for (const keys of QUIET) assertEquals(loadKeys(keys).places, [], keys);
});

Deno.test("literal variables: regular expressions, scripts and patches raise no false alarm", () => {
  const pathsIn = (spec: unknown): string[] =>
    withManifestVariables({ spec, status: { note: "${A}" } }, []).map(({ path }) =>
      path!.join(".")
    );
  const lua = 'local text = "${NAME} $HOME"';
  assertEquals(
    pathsIn({
      http: [{
        match: [{ uri: { regex: "^/a$AB|${x}" } }],
        rewrite: { uriRegexRewrite: { match: "(?P<id>.*)", rewrite: "/${id}" } },
        directResponse: { body: { string: "`${name}`" } },
      }],
      configPatches: [{ patch: { value: { typed_config: { inlineCode: lua } } } }],
    }),
    [],
  );
  assertEquals(
    pathsIn({
      http: [{ headers: { request: { set: { site: "at ${SITE}" } } } }],
      configPatches: [{ patch: { value: { address: "${HOST}" } } }],
    }),
    ["spec.http.0.headers.request.set.site", "spec.configPatches.0.patch.value.address"],
  );
});
