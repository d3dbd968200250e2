/**
 * Generates the specs of VirtualServices and DestinationRules.
 *
 * @module
 */
import type { Dice } from "./dice.ts";
import type { Port } from "./manifest.ts";

/** One host of a ServiceEntry. */
export interface Service {
  readonly host: string;
  readonly namespace: string;
  readonly ports: readonly Port[];
  /** Whether a DestinationRule defines the subsets v1 and v2. */
  readonly subsets: boolean;
}

const UUID = "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}";

const CONDITIONS: readonly object[] = [
  ...["/a", "/a/", "/api", "/"].map((prefix) => ({ uri: { prefix } })),
  ...["/a/b", "/Exact"].map((exact) => ({ uri: { exact } })),
  ...["/items/[0-9a-f-]{36}", `/users/${UUID}/orders/${UUID}`, "^/api/v\\d+/.*", ".*\\.(png|jpg)$"]
    .map((regex) => ({ uri: { regex } })),
  { uri: { prefix: "/Case" }, ignoreUriCase: true },
  { uri: { regex: "/a/b" }, ignoreUriCase: true },
  ...[{ exact: "v2" }, { prefix: "v" }, { regex: "v[0-9]+" }, { regex: UUID }, {}].flatMap((
    value,
  ) => [
    { headers: { "x-version": value } },
    { withoutHeaders: { "x-skip": value } },
    { queryParams: { q: value } },
  ]),
  { headers: { cookie: { regex: "^(.*?; )?(user=jason)(;.*)?$" } } },
  { headers: { x_user: { exact: "a" }, "user-agent": { regex: ".*Mobile.*" } } },
  { withoutHeaders: { "x-skip": { regex: ".*" } } },
  { method: { exact: "POST" } },
  { method: { regex: "POST|PUT" } },
  { scheme: { exact: "http" } },
  { authority: { prefix: "a.shop" } },
  { authority: { exact: "a.shop.test" } },
  { port: 80 },
  { port: 8080 },
  { sourceLabels: { app: "web" } },
  { sourceLabels: { app: "other" } },
  { sourceNamespace: "shop" },
  { gateways: ["mesh"] },
];

const HEADER_CHANGES: readonly object[] = [
  { request: { set: { "x-old": "set" }, add: { "x-twice": "added" } } },
  { request: { remove: ["x-old", "x-version"] }, response: { remove: ["x-old"] } },
  { response: { set: { "x-old": "set" }, add: { "x-from": "rule" } } },
  { request: { set: { host: "set.example.com" } } },
  { request: { set: { "x-share": "100%%", "x-method": "%REQ(:METHOD)%" } } },
];

const REWRITES: readonly object[] = [
  { uri: "/" },
  { uri: "/new" },
  { authority: "new.example.com" },
  { uri: "/new/", authority: "new.example.com:81" },
  { uriRegexRewrite: { match: "^/([^/]+)/(.*)$", rewrite: "/\\2/\\1" } },
];

const REDIRECTS: readonly object[] = [
  { uri: "/moved" },
  { uri: "/moved?from=rule", redirectCode: 302 },
  { authority: "new.example.com", redirectCode: 308 },
  { scheme: "https", port: 8443 },
  { scheme: "https", derivePort: "FROM_PROTOCOL_DEFAULT" },
  { uri: "/moved", derivePort: "FROM_REQUEST_PORT" },
];

const POLICIES: readonly object[] = [
  { loadBalancer: { simple: "RANDOM" } },
  { tls: { mode: "SIMPLE", insecureSkipVerify: true } },
  { tls: { mode: "SIMPLE", sni: "sni.example.com" } },
  { tls: { mode: "DISABLE" } },
  { connectionPool: { http: { h2UpgradePolicy: "UPGRADE" } } },
  { connectionPool: { http: { useClientProtocol: true } } },
];

const SCOPES: readonly object[] = [
  { exportTo: ["."] },
  ...["web", "other"].map((app) => ({ workloadSelector: { matchLabels: { app } } })),
];

/** Returns a DestinationRule for a service, to be put in `namespace`. */
export function destinationRule(dice: Dice, service: Service, namespace: string): object {
  const policy = () => {
    const chosen = dice.pick(POLICIES);
    const port = { number: dice.pick(service.ports).number };
    return dice.chance(0.3) ? { portLevelSettings: [{ port, ...chosen }] } : chosen;
  };
  const subset = (name: string) => ({
    name,
    labels: { version: name },
    trafficPolicy: dice.maybe(0.15, policy),
  });
  return {
    host: spelling(dice, service, namespace),
    trafficPolicy: dice.maybe(service.subsets ? 0.3 : 1, policy),
    subsets: service.subsets ? ["v1", "v2"].map(subset) : undefined,
    ...dice.maybe(0.2, () => dice.pick(SCOPES)),
  };
}

/** Returns a VirtualService for a service, and perhaps a delegate, with their names. */
export function virtualServices(
  dice: Dice,
  name: string,
  service: Service,
  services: readonly Service[],
  { namespace, otherHosts }: { namespace: string; otherHosts: readonly string[] },
): [name: string, spec: object][] {
  const destination = (protocols: RegExp, withPort = false) => {
    const fits = ({ protocol }: Port) => protocols.test(protocol ?? "");
    const others = services.filter(({ ports }) => ports.some(fits));
    const to = dice.chance(0.6) ? service : dice.pick(others);
    const needsPort = withPort || to.ports.length > 1 && (to !== service || dice.chance(0.5));
    return {
      host: spelling(dice, to, namespace),
      subset: dice.maybe(to.subsets ? 0.7 : 0, () => dice.pick(["v1", "v2"])),
      port: needsPort ? { number: dice.pick(to.ports.filter(fits)).number } : undefined,
    };
  };
  const route = (protocols: RegExp, more: () => object = () => ({})) =>
    dice.pick([[undefined], [undefined], [undefined], [50, 50], [100, 0]])
      .map((weight) => ({ destination: destination(protocols), weight, ...more() }));
  const http = /^(HTTP|HTTP2|GRPC|GRPC-WEB|)$/;
  const headers = (probability: number) => ({
    headers: dice.maybe(probability, () => dice.pick(HEADER_CHANGES)),
  });
  const action = () => {
    if (dice.chance(0.15)) return { redirect: dice.pick(REDIRECTS), ...headers(0.2) };
    if (dice.chance(0.2)) {
      return { directResponse: { status: 418, body: { string: name } }, ...headers(0.2) };
    }
    const shares = route(http, () => headers(0.15));
    const mirror = dice.maybe(0.25, () => destination(http, true));
    // Round robin would pair each request with its copy, so they need different endpoints.
    const apart = shares.every((share) => entryOf(share.destination) !== entryOf(mirror));
    const changed = { route: shares, ...headers(0.3) };
    // Istio refuses a route that sets the authority twice.
    const setsHost = JSON.stringify(changed).includes("set.example.com");
    return {
      ...changed,
      rewrite: dice.maybe(setsHost ? 0 : 0.3, () => dice.pick(REWRITES)),
      mirror: apart ? mirror : undefined,
      fault: dice.maybe(0.05, () => ({ abort: { httpStatus: 429, percentage: { value: 100 } } })),
      corsPolicy: dice.maybe(0.05, () => ({
        allowOrigins: [{ prefix: "https://app" }],
        allowMethods: ["PUT"],
      })),
    };
  };
  const httpRoutes = (conditions: readonly object[]) => {
    const match = () => Object.assign({}, ...dice.some(conditions, 2));
    const matched = dice.pick([[], [1], [1], [2], [1, 1]])
      .map((length) => ({ match: Array.from({ length }, match), ...action() }));
    return matched.length === 0 || dice.chance(0.8) ? [...matched, action()] : matched;
  };
  const streamRoutes = (protocols: RegExp, match: object) => {
    const port =
      dice.pick(service.ports.filter((one) => protocols.test(one.protocol ?? ""))).number;
    const condition = dice.pick([{}, { port }, { port }, { sourceLabels: { app: "other" } }]);
    const all = { ...match, ...condition };
    return [{ match: Object.keys(all).length > 0 ? [all] : undefined, route: route(protocols) }];
  };
  const has = (protocols: RegExp) =>
    service.ports.some((one) => protocols.test(one.protocol ?? ""));
  const [tcp, tls] = [/^(TCP|)$/, /^(TLS|HTTPS)$/];
  const delegates = has(http) && dice.chance(0.15);
  const delegation = { match: [{ uri: { prefix: "/a" } }], delegate: { name: `${name}-part` } };
  const spec = {
    hosts: [
      has(tls) ? service.host : spelling(dice, service, namespace),
      ...otherHosts,
    ],
    exportTo: dice.maybe(0.1, () => ["."]),
    gateways: dice.maybe(0.15, () => dice.pick([["mesh"], ["edge", "mesh"], ["edge"]])),
    http: has(http) ? [...(delegates ? [delegation] : []), ...httpRoutes(CONDITIONS)] : undefined,
    tcp: has(tcp) && (!has(http) || dice.chance(0.6)) ? streamRoutes(tcp, {}) : undefined,
    tls: has(tls) ? streamRoutes(tls, { sniHosts: [service.host] }) : undefined,
  };
  const narrower = CONDITIONS.filter((one) => !JSON.stringify(one).includes("regex"));
  return delegates
    ? [[name, spec], [`${name}-part`, { http: httpRoutes(narrower) }]]
    : [[name, spec]];
}

/** Returns the host, or often its short form where that means the same. */
function spelling(dice: Dice, { host }: Service, namespace: string): string {
  return dice.chance(0.6) ? host.replace(`.${namespace}.svc.cluster.local`, "") : host;
}

/** Returns the letter that all hosts of an entry start with. */
function entryOf(destination: { host: string } | undefined): string | undefined {
  return destination?.host.match(/[a-z]/)?.[0];
}
