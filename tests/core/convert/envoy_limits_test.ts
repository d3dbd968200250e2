/** One case for each kind of value that Envoy rejects. The interop test `envoy_accepts` asks Envoy. */
import { assertEquals, assertMatch } from "@std/assert";
import { rejectedByEnvoy } from "../../../lib/core/convert/envoy_limits/mod.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { folder, pinnace } from "../../app/cli/command.ts";

const text = (length) => "a".repeat(length);
const headers = (length) => ({
  request: { set: Object.fromEntries(Array.from({ length }, (_, at) => [`a${at}`, "a"])) },
});
const weights = (length) => Array.from({ length }, () => ({ weight: 2 ** 31 - 1 }));
const names = (...lists) => lists.map((sniHosts) => ({ sniHosts }));
const HASH = "trafficPolicy.loadBalancer.consistentHash";

/** A path, a value that Envoy accepts there, and some that it rejects. */
const CASES = {
  ServiceEntry: [
    ["ports.0", { number: 15001, protocol: "HTTP" }, { number: 15001, protocol: "TLS" }],
    ["ports.0.number", 15002, 15006, 15021, 15090],
    ["hosts", ["A.example", text(236)], [text(237)], ["a.example", "A.example"]],
    ["endpoints.0.address", "2001:db8::1", "2001:db8::1%eth0"],
    ["endpoints", weights(2), weights(3)],
    ["resolution", "DNS", "DNS_ROUND_ROBIN"],
  ],
  VirtualService: [
    ["http.0.headers.request.set.a", "%REQ(a?:path):9% 5%%", "%CLIENT_IP%", "%REQ(a b)%", "%20a%"],
    [
      "http.0.route.0.headers.response.add.a",
      "%START_TIME(%s)%",
      "%START_TIME(%n)%",
      "é".repeat(8193),
    ],
    ["http.0.headers.request.remove.0", "a", "a\nb"],
    ["http.0.headers", headers(1000), headers(1001)],
    ["http.0", { headers: headers(501) }, { headers: headers(501), delegate: {} }],
    ["http.0.route", weights(2), weights(3)],
    ["http.0.match.0.uri.regex", "\\Q(\\E.{1000}", "[a-z]{1000}".repeat(40), "\\x{10FFFF}"],
    ["http.0.match.0.withoutHeaders.a.regex", "*", "\\p{Letter}"],
    ["http.0.match.0.queryParams", { [text(1024)]: {} }, { [text(1025)]: {} }, { "": {} }],
    ["http.0.fault.abort.httpStatus", 599, 600],
    ["http.0.directResponse.status", 599, 600],
    ["http.0.redirect", { redirectCode: 308 }, { redirectCode: 304 }, { uri: "\n" }],
    ["http.0.rewrite.authority", "a", "a\0"],
    ["http.0.timeout", { seconds: 9_223_372_035 }, { seconds: 9_223_372_036 }, { nanos: 2e9 }],
    ["tls.0.match", names(["a", "b"], ["a", "b"]), names(["a", "A"]), names(["a"], ["a", "b"])],
  ],
  DestinationRule: [
    [`${HASH}.ringHash.minimumRingSize`, 2 ** 23, 2 ** 23 + 1, 2n ** 64n - 1n],
    [`${HASH}.maglev.tableSize`, 2, 1],
    [`subsets.0.${HASH}.httpHeaderName`, "a", "", "a\nb"],
    [`${HASH}.httpCookie.ttl.seconds`, 0, -1],
    ["trafficPolicy.loadBalancer.warmup.minimumPercent.value", 100, NaN],
    ["trafficPolicy.loadBalancer.localityLbSetting.failoverPriority", [...text(24)], [...text(25)]],
    ["trafficPolicy.loadBalancer.backendUtilization.weightUpdatePeriod.seconds", 1, 1e12],
    ["trafficPolicy.outlierDetection.failurePercentageThreshold.value", 100, 101],
    ["trafficPolicy.retryBudget.percent.value", 100, 101],
    ["trafficPolicy.portLevelSettings.0.tls.sni", text(255), text(256), "a\0"],
    ["subsets", [{ name: text(36) }], [{ name: text(37) }], [{ name: "v1" }, { name: "V1" }]],
  ],
};

const BASE = {
  ServiceEntry: { location: "MESH_INTERNAL" },
  VirtualService: { hosts: ["a"] },
  DestinationRule: { host: text(200) },
};

function countAt(kind, path, value) {
  const nest = (inner, key) => key === "0" ? [inner] : { [key]: inner };
  const spec = { ...BASE[kind], ...path.split(".").reduceRight(nest, value) };
  return rejectedByEnvoy(kind, specCodec(kind).decode(specCodec(kind).encode(spec))).length;
}

for (const [kind, cases] of Object.entries(CASES)) {
  Deno.test(`envoy limits: ${kind}`, () => {
    for (const [path, accepted, ...rejected] of cases) {
      const counts = [accepted, ...rejected].map((value) => countAt(kind, path, value));
      assertEquals(counts, [0, ...rejected.map(() => 1)], path);
    }
  });
}

const file = (code) => `services:
  - name: till
    ports: ["15001/TLS"]
    endpoints: [192.0.2.1]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: closed }
spec:
  hosts: [till]
  http:
    - redirect: { uri: /, redirectCode: ${code} }
`;

Deno.test("envoy limits: validate warns with file and line, unless the value has an error", async () => {
  await using dir = await folder({ "warned.yaml": file(304), "invalid.yaml": file(400) });
  const warned = await pinnace("validate", "--config", `${dir.path}/warned.yaml`);
  assertEquals(warned.code, 0);
  assertMatch(warned.stdout, /warned.yaml:3:\d+: warning: .*15001.*\[pinnace\/envoy-rejects\]/);
  assertMatch(warned.stdout, /warned.yaml:12:\d+: warning: .*304.*\[pinnace\/envoy-rejects\]/);
  const invalid = await pinnace("validate", "--config", `${dir.path}/invalid.yaml`);
  assertEquals(invalid.stdout.match(/(?<=invalid.yaml:12:\d+: )\w+/g), ["error"]);
});

Deno.test("envoy limits: validate also checks the subsets that a service generates", async () => {
  const service = {
    name: "till",
    hosts: [`${text(60)}.`.repeat(3) + "example"],
    ports: ["80/HTTP"],
    endpoints: [{ address: "192.0.2.1", labels: { version: text(50) } }],
    split: { [text(50)]: 1 },
  };
  await using dir = await folder({ "p.yaml": JSON.stringify({ services: [service] }) });
  const { stdout } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertMatch(stdout, /p.yaml:1:\d+: warning: .*server name.*\[pinnace\/envoy-rejects\]/);
});
