/** Tests the findings for documents that were meant to be manifests but are malformed. */
import { assertEquals } from "@std/assert";
import { Case } from "./testdata/manifest_case.ts";

function messagesFor(text: string, name = "x.yaml"): string[] {
  using test = new Case({ [`istio/${name}`]: text });
  return test.load().findings.map(({ message, hint }) => `${message}; ${hint}`);
}

const BODY = "metadata: { name: a }\nspec: { servers: [] }\n";
const KINDS = "supported kinds: ServiceEntry, WorkloadEntry, WorkloadGroup, VirtualService, " +
  "DestinationRule, Gateway, Sidecar, EnvoyFilter, ProxyConfig, AuthorizationPolicy, " +
  "PeerAuthentication, RequestAuthentication, Telemetry, WasmPlugin, TrafficExtension";

Deno.test("manifests: suggests a fix for a missing, misspelled or unsupported kind", () => {
  const api = "apiVersion: networking.istio.io/v1\n";
  const cases: [string, string][] = [
    [
      `apiversion: networking.istio.io/v1\nkind: Gateway\n${BODY}`,
      'unknown manifest key "apiversion"; did you mean apiVersion?',
    ],
    [`${api}Kind: Gateway\n${BODY}`, 'unknown manifest key "Kind"; did you mean kind?'],
    [`kind: Gateway\n${BODY}`, "`apiVersion` is required; use networking.istio.io/v1"],
    [
      BODY,
      "`apiVersion` and `kind` are missing; for example apiVersion: networking.istio.io/v1, kind: VirtualService",
    ],
    [
      `apiVersion: networking.istio.io\nkind: Gateway\n${BODY}`,
      '"networking.istio.io" has no version; use networking.istio.io/v1',
    ],
    [
      `${api}kind: VirtualServce\n${BODY}`,
      'unsupported kind "VirtualServce.networking.istio.io"; did you mean VirtualService?',
    ],
    [
      `${api}kind: ConfigMap\n${BODY}`,
      `unsupported kind "ConfigMap.networking.istio.io"; ${KINDS}`,
    ],
  ];
  for (const [text, expected] of cases) assertEquals(messagesFor(text), [expected]);
  const marked = `${api}kind: Gateway\n${BODY}---\n\u{feff}${api}kind: Gateway\n${BODY}`;
  assertEquals(messagesFor(marked).at(-1)!.split("; ").slice(1), [
    "remove the byte order mark before the key",
  ]);
});

Deno.test("manifests: treats a file with a services key as a service file", () => {
  assertEquals(messagesFor("kind: x\nservices: []\n"), [
    "unknown key `kind`; valid keys: services; a key for anchors must start with x-",
  ]);
});

Deno.test("manifests: a list requires items and rejects unknown keys", () => {
  for (const kind of ["List", "VirtualServiceList"]) {
    assertEquals(messagesFor(`apiVersion: v1\nkind: ${kind}\n`), [
      "`items` must be a list, not nothing; for an empty list, write `items: []`",
    ]);
    assertEquals(messagesFor(`apiVersion: v1\nkind: ${kind}\nitem: []\n`), [
      "unknown key `item` in a list; did you mean items?",
    ]);
  }
  assertEquals(messagesFor('[{ "apiVersion": "v1", "kind": "Gateway" }]\n', "x.json"), [
    "the file must be a mapping, not a list; use { apiVersion: v1, kind: List, items: […] }, " +
    "or one document per manifest",
  ]);
});
