/** Manifests that reach each CRD limit, and are otherwise valid. */
import { KINDS } from "../../../../lib/base/model/kind.ts";

type Spec = Readonly<Record<string, unknown>>;

/** `spec` builds a spec in which the value at `path` has the size `n`. */
export type Boundary = readonly [
  kind: string,
  path: string,
  max: number,
  spec: (n: number) => Spec,
];

export function list<T>(n: number, item: (index: number) => T): T[] {
  return Array.from({ length: n }, (_, index) => item(index));
}

export const ip = (index: number): string => `10.0.${index >> 8}.${index & 255}`;
const text = (n: number, letter = "a") => letter.repeat(n);
const map = (n: number, value: unknown = "v") =>
  Object.fromEntries(list(n, (i) => [`k${i}`, value]));
const ports = (n: number) => list(n, (i) => ({ name: `k${i}`, number: i + 1, protocol: "HTTP" }));

export const entry = (more: Spec = {}): Spec => ({
  hosts: ["a.example"],
  ports: ports(1),
  resolution: "STATIC",
  ...more,
});

export function manifest(kind: string, spec: Spec, metadata: Spec = {}): Spec {
  const { group, versions } = KINDS.find((one) => one.kind === kind)!;
  return {
    apiVersion: `${group}/${versions[0]}`,
    kind,
    metadata: { name: "a", ...metadata },
    spec,
  };
}

const ENDPOINT: readonly (readonly [string, number, (n: number) => Spec])[] = [
  ["labels", 256, (n) => ({ labels: map(n) })],
  ["ports", 128, (n) => ({ ports: map(n, 80) })],
  [`ports.${text(63)}`, 62, (n) => ({ ports: { [text(n)]: 80 } })],
  ["serviceAccount", 253, (n) => ({ serviceAccount: text(n) })],
  ["network", 2048, (n) => ({ network: text(n, "😀") })],
  ["locality", 2048, (n) => ({ locality: text(n) })],
];

const endpoints = ENDPOINT.flatMap(([path, max, fields]): Boundary[] => {
  const endpoint = (n: number) => ({ address: ip(1), ...fields(n) });
  const names = (n: number) => Object.keys(fields(n).ports ?? { k0: 0 });
  const portsOf = (n: number) =>
    ports(names(n).length).map((p, i) => ({ ...p, name: names(n)[i] }));
  return [
    ["WorkloadEntry", path, max, endpoint],
    ["WorkloadGroup", `template.${path}`, max, (n) => ({ template: fields(n) })],
    [
      "ServiceEntry",
      `endpoints.0.${path}`,
      max,
      (n) => entry({ ports: portsOf(n), endpoints: [endpoint(n)] }),
    ],
  ];
});

const url = "oci://a.example/plugin";
const target = (name: string) => ({ kind: "Service", name });
const POLICIES: Readonly<Record<string, Spec>> = {
  AuthorizationPolicy: {},
  RequestAuthentication: {},
  Telemetry: {},
  WasmPlugin: { url },
  TrafficExtension: { wasm: { url } },
};

const selectors = Object.entries({ ...POLICIES, PeerAuthentication: {}, ProxyConfig: {} })
  .flatMap(([kind, spec]): Boundary[] => [
    [kind, "selector.matchLabels", 4096, (n) => ({ ...spec, selector: { matchLabels: map(n) } })],
    [
      kind,
      "selector.matchLabels.k0",
      63,
      (n) => ({ ...spec, selector: { matchLabels: map(1, text(n)) } }),
    ],
  ]);

const targets = Object.entries({ ...POLICIES, EnvoyFilter: {} }).flatMap((
  [kind, spec],
): Boundary[] => [
  [kind, "targetRefs", 16, (n) => ({ ...spec, targetRefs: list(n, (i) => target(`s${i}`)) })],
  [kind, "targetRefs.0.name", 253, (n) => ({ ...spec, targetRefs: [target(text(n))] })],
]);

const workloadSelectors = Object.entries({
  ServiceEntry: entry(),
  Sidecar: { egress: [{ hosts: ["./*"] }] },
  EnvoyFilter: {},
}).flatMap(([kind, spec]): Boundary[] => [
  [
    kind,
    "workloadSelector.labels",
    256,
    (n) => ({ ...spec, workloadSelector: { labels: map(n) } }),
  ],
  [
    kind,
    "workloadSelector.labels.k0",
    63,
    (n) => ({ ...spec, workloadSelector: { labels: map(1, text(n)) } }),
  ],
]);

const WASM: readonly (readonly [string, number, (n: number) => Spec])[] = [
  ["vmConfig.env", 256, (n) => ({ vmConfig: { env: list(n, (i) => ({ name: `K${i}` })) } })],
  ["vmConfig.env.0.value", 2048, (n) => ({ vmConfig: { env: [{ name: "K", value: text(n) }] } })],
];

const wasm = WASM.flatMap(([path, max, fields]): Boundary[] => [
  ["WasmPlugin", path, max, (n) => ({ url, ...fields(n) })],
  ["TrafficExtension", `wasm.${path}`, max, (n) => ({ wasm: { url, ...fields(n) } })],
]);

const portPolicies = (n: number) => ({
  portLevelSettings: list(n, (i) => ({ port: { number: i + 1 }, tls: { mode: "SIMPLE" } })),
});
const jwt = (more: Spec) => ({ jwtRules: [{ issuer: "a", ...more }] });
const server = (tls: Spec) => ({
  port: { name: "a", number: 443, protocol: "HTTPS" },
  tls: { mode: "SIMPLE", ...tls },
});
const certs = (n: number) => ({
  tlsCertificates: list(n, (i) => ({ serverCertificate: `/c${i}`, privateKey: `/k${i}` })),
});
const creds = (n: number) => ({ credentialNames: list(n, (i) => `c${i}`) });

export const BOUNDARIES: readonly Boundary[] = [
  ...endpoints,
  ...selectors,
  ...targets,
  ...workloadSelectors,
  ...wasm,
  [
    "ServiceEntry",
    "endpoints",
    4096,
    (n) => entry({ endpoints: list(n, (i) => ({ address: ip(i) })) }),
  ],
  ["ServiceEntry", "hosts", 256, (n) => entry({ hosts: list(n, (i) => `h${i}.example`) })],
  ["ServiceEntry", "addresses", 256, (n) => entry({ addresses: list(n, ip) })],
  ["ServiceEntry", "ports", 256, (n) => entry({ ports: ports(n) })],
  [
    "WorkloadGroup",
    "metadata.labels",
    256,
    (n) => ({ template: {}, metadata: { labels: map(n) } }),
  ],
  [
    "WorkloadGroup",
    "metadata.annotations",
    256,
    (n) => ({ template: {}, metadata: { annotations: map(n) } }),
  ],
  [
    "DestinationRule",
    "trafficPolicy.portLevelSettings",
    4096,
    (n) => ({ host: "a.example", trafficPolicy: portPolicies(n) }),
  ],
  [
    "DestinationRule",
    "subsets.0.trafficPolicy.portLevelSettings",
    4096,
    (n) => ({ host: "a.example", subsets: [{ name: "a", trafficPolicy: portPolicies(n) }] }),
  ],
  [
    "DestinationRule",
    "workloadSelector.matchLabels",
    4096,
    (n) => ({ host: "a.example", workloadSelector: { matchLabels: map(n) } }),
  ],
  [
    "ProxyConfig",
    "environmentVariables.k0",
    2048,
    (n) => ({ environmentVariables: map(1, text(n)) }),
  ],
  [
    "AuthorizationPolicy",
    "rules",
    512,
    (n) => ({ rules: list(n, (i) => ({ from: [{ source: { namespaces: [`n${i}`] } }] })) }),
  ],
  [
    "AuthorizationPolicy",
    "rules.0.from",
    512,
    (n) => ({ rules: [{ from: list(n, (i) => ({ source: { namespaces: [`n${i}`] } })) }] }),
  ],
  [
    "RequestAuthentication",
    "jwtRules",
    4096,
    (n) => ({ jwtRules: list(n, (i) => ({ issuer: `i${i}` })) }),
  ],
  [
    "RequestAuthentication",
    "jwtRules.0.jwksUri",
    2048,
    (n) => jwt({ jwksUri: "https://a.example/".padEnd(n, "a") }),
  ],
  [
    "RequestAuthentication",
    "jwtRules.0.spaceDelimitedClaims",
    64,
    (n) => jwt({ spaceDelimitedClaims: list(n, (i) => `c${i}`) }),
  ],
  [
    "Gateway",
    "servers.0.tls.credentialNames",
    2,
    (n) => ({ servers: [{ hosts: ["*"], ...server(creds(n)) }] }),
  ],
  [
    "Gateway",
    "servers.0.tls.tlsCertificates",
    2,
    (n) => ({ servers: [{ hosts: ["*"], ...server(certs(n)) }] }),
  ],
];
