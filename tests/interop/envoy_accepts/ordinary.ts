/** The ordinary objects that cases start from. Each case later gets its own hosts and ports. */
import { allocateAddress, AUTO_RANGE } from "../../../lib/base/model/auto_address.ts";

export const KINDS = ["ServiceEntry", "VirtualService", "DestinationRule"] as const;
export type Kind = typeof KINDS[number];
export type Message = Record<string, unknown>;

export interface SiteObject {
  readonly kind: Kind;
  readonly spec: Message;
}

export const NAMESPACE = "shop";
export const HOST = `case-0.${NAMESPACE}.svc.cluster.local`;
export const SECOND_HOST = `case-0-b.${NAMESPACE}.svc.cluster.local`;
/** The only address that a site may give to {@link HOST}. */
export const VIRTUAL_IP = allocateAddress(AUTO_RANGE, NAMESPACE, HOST);
export const PORTS = { HTTP2: 20_000, TLS: 20_001, TCP: 20_002 } as const;

const SECOND = { seconds: 1 };
const destination = { host: HOST };
const route = [{ destination }];
const labels = { version: "v1" };

function entry(protocols: readonly (keyof typeof PORTS)[], more: Message = {}): Message {
  return {
    hosts: [HOST],
    ports: protocols.map((protocol, at) => ({ name: `p${at}`, number: PORTS[protocol], protocol })),
    resolution: "STATIC",
    endpoints: endpoints("192.0.2.1", "192.0.2.2"),
    ...more,
  };
}

function endpoints(...addresses: string[]): Message[] {
  return addresses.map((address, at) => ({ address, labels, locality: `region${at}/zone` }));
}

/** One for each type of cluster and listener. Only an entry with a TCP port gets an address. */
export const ENTRIES = {
  "static": entry(["TCP", "HTTP2", "TLS"]),
  "two-host": entry(["TLS", "HTTP2"], { hosts: [HOST, SECOND_HOST], location: "MESH_INTERNAL" }),
  "DNS": entry(["HTTP2", "TLS"], {
    resolution: "DNS",
    endpoints: endpoints("a.example", "b.example"),
  }),
  "unlocated DNS": entry(["HTTP2"], {
    resolution: "DNS",
    endpoints: [{ address: "a.example", labels }, { address: "b.example" }],
  }),
  "round-robin": entry(["HTTP2", "TCP"], {
    resolution: "DNS_ROUND_ROBIN",
    endpoints: endpoints("a.example"),
  }),
  "passthrough": entry(["TLS", "HTTP2"], { resolution: "NONE", endpoints: [] }),
} as const;

export type EntryName = keyof typeof ENTRIES;

/** By message name, the fields without which Istio refuses or ignores the others. */
export const REQUIRED: Readonly<Record<string, Message>> = {
  VirtualService: { http: [{ route }] },
  HTTPRoute: { route },
  TCPRoute: { route },
  TLSRoute: { route, match: [{ sniHosts: [HOST] }] },
  TLSMatchAttributes: { sniHosts: [HOST] },
  Destination: destination,
  HTTPMirrorPolicy: { destination },
  HTTPRedirect: { authority: "a.example" },
  HTTPDirectResponse: { status: 200 },
  RegexRewrite: { match: "/(a)", rewrite: "/b" },
  HTTPRetry: { attempts: 2 },
  Delay: { fixedDelay: SECOND },
  Abort: { httpStatus: 503 },
  Delegate: { name: "case-0-2" },
  DestinationRule: { host: HOST },
  Subset: { name: "v1", labels },
  TrafficPolicy: { outlierDetection: { interval: SECOND } },
  PortTrafficPolicy: { port: { number: PORTS.HTTP2 }, outlierDetection: { interval: SECOND } },
  TunnelSettings: { targetHost: HOST, targetPort: 443 },
  ConsistentHashLB: { useSourceIp: true },
  HTTPCookie: { name: "a" },
  Attribute: { name: "a" },
  WarmupConfiguration: { duration: SECOND },
  ConnectionKeepalive: { interval: SECOND, timeout: SECOND },
  OutlierDetection: { splitExternalLocalOriginErrors: true },
  ClientTLSSettings: { mode: "SIMPLE" },
  Distribute: { from: "region0/*", to: { "region1/*": 100 } },
  Failover: { from: "region0", to: "region1" },
  WorkloadEntry: { address: "192.0.2.3" },
};

/** The field that Istio does not allow beside another, though they share no oneof. */
export const EXCLUDED: Readonly<Record<string, string>> = {
  redirect: "route",
  directResponse: "route",
  delegate: "route",
  workloadSelector: "endpoints",
};

const subset = { host: HOST, subset: "v1", port: { number: PORTS.HTTP2 } };

export const SUBSET_ROUTES: SiteObject = {
  kind: "VirtualService",
  spec: { hosts: [HOST], http: [{ route: [{ destination: subset }] }] },
};

export function ordinaryObject(kind: Kind, name: EntryName): SiteObject {
  if (kind === "ServiceEntry") return { kind, spec: ENTRIES[name] };
  if (kind === "DestinationRule") return { kind, spec: REQUIRED[kind]! };
  return { kind, spec: { ...REQUIRED[kind], hosts: ENTRIES[name].hosts } };
}
