/** Generates valid and invalid route features and DestinationRule policies. */
import fc from "../../../fast_check.ts";
import { featuresOf, type RouteFeatures } from "../../../../lib/core/view/rules/route_features.ts";
import type { HostPolicies } from "../../../../lib/core/view/rules/traffic_policies.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../../../lib/base/wire/messages.ts";

type Route = NonNullable<Partially<VirtualService>["http"]>[number];
type Policy = NonNullable<Partially<DestinationRule>["trafficPolicy"]>;

/** Generates objects in which each key is absent or has one of its listed values. */
function some<T extends object>(
  values: { readonly [K in keyof T]: readonly T[K][] },
): fc.Arbitrary<Partial<T>> {
  const parts = Object.entries(values).map(([key, of]) =>
    fc.option(fc.constantFrom(...of as unknown[]), { nil: undefined, freq: 1 })
      .map((value) => [key, value] as const)
  );
  return fc.tuple(...parts).map((pairs) =>
    Object.fromEntries(pairs.filter(([, value]) => value !== undefined)) as Partial<T>
  );
}

const HEADERS = { "x-a": "1", host: "a.example.com", "a b": "x", "x-b": "%REQ(:path)%" };
const INVALID_HEADERS = { ":path": "/", "x-c": "50%", "x-d": "%NOBODY%", "x-e": "a\nb", "": "x" };

const routes: fc.Arbitrary<Route> = some<Route>({
  fault: [
    { delay: { fixedDelay: { nanos: 1 }, percent: 200 } },
    { abort: { httpStatus: 700, percentage: { value: 3 } } },
    { abort: { grpcStatus: "unavailable", percentage: { value: -1 } }, delay: {} },
  ],
  retries: [
    { attempts: 3, retryOn: "5xx,429, ,nobody-knows", backoff: { nanos: 1 } },
    { attempts: -1 },
    { attempts: 2 ** 31 - 1, perTryTimeout: { seconds: 1e11 }, retryOn: "\n" },
  ],
  headers: [
    { request: { set: HEADERS, add: INVALID_HEADERS, remove: ["x-a", "host", "a b", ""] } },
    { response: { set: INVALID_HEADERS, add: HEADERS, remove: [":status", "server"] } },
  ],
  corsPolicy: [
    {},
    { allowOrigins: [{ exact: "*" }, { prefix: "" }, { regex: "" }, { regex: "[" }, {}] },
    { allowOrigin: ["*", "https://a"], allowMethods: ["GET"], maxAge: { seconds: -1 } },
  ],
  rewrite: [
    { uri: "/x", authority: "a.example.com" },
    { uri: "\n", authority: "b" },
    { uriRegexRewrite: { match: "(a)(?P<x>b)", rewrite: "\\2\\1\\\\" } },
    { uriRegexRewrite: { match: "(a)", rewrite: "\\2\\" } },
    { uriRegexRewrite: { match: "", rewrite: "" } },
  ],
  redirect: [
    { uri: "/x", redirectCode: 307, port: 99999 },
    { prefixRewrite: "/y", scheme: "https", derivePort: "FROM_REQUEST_PORT" },
    { authority: "a\nb" },
  ],
  directResponse: [
    { status: 200, body: { string: "x".repeat(5000) } },
    { status: 99 },
    { status: 599, body: { bytes: new Uint8Array(2 ** 20 + 1) } },
  ],
  mirror: [{ host: "one.example.com" }, { host: "nobody.example.com", port: { number: 1 } }],
});

export const features: fc.Arbitrary<RouteFeatures | undefined> = routes.map((route) => {
  const bytes = virtualServiceCodec.encode({ http: [route] });
  const [http] = virtualServiceCodec.decode(bytes).http;
  return featuresOf(http!, "a route", ({ host, port }) => ({
    host,
    ...(port === undefined ? {} : { port: port.number }),
  }));
});

const settings: fc.Arbitrary<Policy> = some<Policy>({
  connectionPool: [
    { tcp: { maxConnections: -1, connectTimeout: {}, idleTimeout: {}, tcpKeepalive: {} } },
    { http: { maxRequestsPerConnection: 1, http2KeepAlive: { timeout: { nanos: 1 } } } },
    { http: { useClientProtocol: true, h2UpgradePolicy: "UPGRADE", idleTimeout: { nanos: 1 } } },
    { tcp: { tcpKeepalive: { time: { nanos: 1 } }, maxConnectionDuration: { seconds: 1e11 } } },
  ],
  outlierDetection: [
    {},
    {
      interval: {},
      maxEjectionPercent: 200,
      minHealthPercent: 200,
      baseEjectionTime: { nanos: 1 },
    },
    { consecutive5xxErrors: { value: 0 }, splitExternalLocalOriginErrors: true },
  ],
  loadBalancer: [
    { simple: "PASSTHROUGH" },
    { simple: "LEAST_REQUEST", warmup: { aggression: { value: 0 }, duration: { seconds: 1 } } },
    { warmup: { duration: { nanos: 1 }, minimumPercent: { value: 300 } } },
    { consistentHash: { httpHeaderName: "a b", ringHash: { minimumRingSize: 1e12 } } },
    { consistentHash: { useSourceIp: true, maglev: { tableSize: 65537 } } },
    {
      consistentHash: { httpCookie: { name: "", ttl: { seconds: -1 } }, maglev: { tableSize: 4 } },
    },
    { consistentHash: { httpQueryParameterName: "q", minimumRingSize: 3 } },
  ],
  tls: [
    { mode: "SIMPLE" },
    { mode: "MUTUAL", clientCertificate: "/a", privateKey: "/b", sni: "a" },
    { mode: "ISTIO_MUTUAL" },
    { mode: "SIMPLE", insecureSkipVerify: { value: true }, subjectAltNames: ["a"] },
  ],
  proxyProtocol: [{}, { version: "V2" }],
  retryBudget: [{}, { percent: { value: 300 }, budgetInterval: { nanos: 1 } }],
});

/** Traffic policies for a host and one subset. */
export const policies: fc.Arbitrary<HostPolicies> = fc.tuple(settings, settings).map(
  ([whole, ofSubset]) => {
    const { trafficPolicy, subsets } = destinationRuleCodec.decode(destinationRuleCodec.encode({
      trafficPolicy: whole,
      subsets: [{ name: "v1", trafficPolicy: ofSubset }],
    }));
    const subset = subsets[0]!.trafficPolicy;
    return {
      of: "default/rule",
      ...(trafficPolicy === undefined ? {} : { whole: trafficPolicy }),
      subsets: new Map(subset === undefined ? [] : [["v1", subset]]),
    };
  },
);
