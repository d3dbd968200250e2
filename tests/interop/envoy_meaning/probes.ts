/**
 * Derives probes from the manifests of a case: each host and port in the spellings that clients
 * use, and requests that meet or narrowly miss each match.
 *
 * @module
 */
import { RE2JS } from "re2js";
import { GREETING_PORTS } from "./backends.ts";
import { type HttpProbe, type Probe, showProbe } from "./client.ts";
import { type Case, type HttpMatch, ofKind, type Port, type StringMatch } from "./manifest.ts";

/** What DNS is taken to return for a host without `addresses`. */
export const ANY_ADDRESS = "203.0.113.9";

const UUID = "123e4567-e89b-12d3-a456-426614174000";

/** A regex is probed with the first of these that it matches. */
const SAMPLES = [
  ...[`/items/${UUID}`, `/users/${UUID}/orders/${UUID}`, "/api/v2/x", "/img/a.png", "/a/b", UUID],
  ...["v2", "42", "POST", "a=1; user=jason; b=2", "Mozilla/5.0 (iPhone) Mobile", "a.shop.test"],
];

const PATHS = ["//a", "/x/../a/b", "/a%2fb", "/a/./b?q=%20&q=2", "/%61", "/a\\b", "/a;p=1"];

const HEADER_SETS: readonly HttpProbe["headers"][] = [
  [["x_under", "1"], ["x-empty", ""], ["x-twice", "1"], ["X-Twice", "2"], ["x-old", "mine"]],
  [["Connection", "Upgrade"], ["Upgrade", "websocket"]],
  [["Connection", "Upgrade, HTTP2-Settings"], ["Upgrade", "h2c"], ["HTTP2-Settings", "AAMAAABk"]],
  [["Connection", "Upgrade"], ["Upgrade", "TLS/1.2"]],
  [["X-Forwarded-For", "192.0.2.99"], ["X-Forwarded-Proto", "https"]],
];

interface Target {
  readonly host: string;
  readonly address: string;
  readonly port: Port;
}

type Change = Partial<HttpProbe>;

export function probesOf(one: Case): Probe[] {
  const routes = ofKind(one, "VirtualService").flatMap(({ spec }) => spec.http ?? []);
  const changes = routes.flatMap(({ match = [] }) => match).flatMap(aroundMatch);
  if (routes.some(({ corsPolicy }) => corsPolicy !== undefined)) {
    const headers = [
      ["origin", "https://app.test"],
      ["access-control-request-method", "PUT"],
    ] as const;
    changes.push({ headers }, { headers, method: "OPTIONS" });
  }
  const targets = targetsOf(one);
  const all = [...targets.flatMap((target) => probesFor(target, changes)), ...crossed(targets)];
  return [...new Map(all.map((probe) => [showProbe(probe), probe])).values()];
}

/** Returns the declared hosts and ports, then the other names of rules on each of those ports. */
function targetsOf(one: Case): Target[] {
  const declared = ofKind(one, "ServiceEntry").flatMap(({ spec }) => {
    const address = spec.addresses?.[0]?.split("/")[0] ?? ANY_ADDRESS;
    return spec.hosts.flatMap((host) =>
      (spec.ports ?? []).map((port) => ({ host, address, port }))
    );
  });
  const rules = ofKind(one, "VirtualService").map(({ spec }) => spec);
  const serverNames = rules.flatMap(({ tls = [] }) => tls).flatMap(({ match }) => match)
    .flatMap(({ sniHosts }) => sniHosts);
  const others = [...rules.flatMap(({ hosts = [] }) => hosts), ...serverNames, "unknown.invalid"]
    .filter((name) => name.includes(".") && !declared.some(({ host }) => host === name));
  const ports = new Map(declared.map(({ port }) => [`${port.number}/${port.protocol}`, port]));
  const undeclared = [...ports.values()].flatMap((port) =>
    others.map((host) => ({ host, address: ANY_ADDRESS, port }))
  );
  return [...declared, ...undeclared].map((target) => ({
    ...target,
    host: target.host.replace("*", "any"),
  }));
}

/** Returns a request for each host on the HTTP ports of the others. */
function crossed(targets: readonly Target[]): Probe[] {
  const plain = { kind: "HTTP/1.1", method: "GET", path: "/", headers: [] } as const;
  return targets.filter(({ port }) => port.protocol === "HTTP").flatMap(({ port }) =>
    targets.map(({ host, address }) => ({ ...plain, address, port: port.number, authority: host }))
  );
}

function probesFor({ host, address, port }: Target, changes: readonly Change[]): Probe[] {
  const at = { address, port: port.number };
  const plain = { ...at, kind: "HTTP/1.1", method: "GET", authority: host, path: "/" } as const;
  const http = (change: Change): Probe => ({ ...plain, headers: [], ...change });
  const tls = (sni: string): Probe => ({ ...at, kind: "tls", sni });
  const protocol = port.protocol?.toUpperCase() ?? "";
  if (protocol === "UDP") return [];
  if (GREETING_PORTS.includes(port.targetPort ?? port.number)) return [{ ...at, kind: "silent" }];
  if (/^(TLS|HTTPS)$/.test(protocol)) return [host, host.toUpperCase(), `x.${host}`, ""].map(tls);
  const opaque: Probe[] = [{ ...at, kind: "bytes" }, tls(host)];
  if (/^(TCP|MONGO|MYSQL|REDIS)$/.test(protocol)) return [...opaque, http({})];
  if (host === "unknown.invalid") return [http({})];
  return [
    ...(protocol === "" ? opaque : []),
    ...spellings(host, address, port.number).map((authority) => http({ authority })),
    ...(["HTTP/1.0", "absolute", "h2c"] as const).map((kind) => http({ kind })),
    ...PATHS.map((path) => http({ path })),
    ...HEADER_SETS.map((headers) => http({ headers })),
    ...changes.map(http),
  ];
}

function spellings(host: string, address: string, port: number): string[] {
  const labels = host.split(".");
  const short = [1, 2, 3].map((count) => labels.slice(0, count).join("."));
  const names = [host, `${host}.`, ...(labels[2] === "svc" ? short : short.slice(0, 1))];
  if (address !== ANY_ADDRESS) names.push(address);
  return [
    ...names.flatMap((name) => [name, `${name}:${port}`]),
    `${host}:1234`,
    host.toUpperCase(),
  ];
}

/** Returns a request that meets a match, and variants that change one thing. */
function aroundMatch(match: HttpMatch): Change[] {
  const pairs = (fields: HttpMatch["headers"] = {}) =>
    Object.entries(fields).map(([name, value]) => [name, sampleOf(value)] as const);
  const uri = match.uri === undefined ? "/" : sampleOf(match.uri).replace(/^\/?/, "/");
  const query = pairs(match.queryParams).map((pair) => pair.join("=")).join("&");
  const withQuery = (path: string) => query === "" ? path : `${path}?${query}`;
  const headers = pairs(match.headers);
  const hit: Change = {
    path: withQuery(uri),
    headers,
    ...(match.method && { method: sampleOf(match.method) }),
    ...(match.authority && { authority: sampleOf(match.authority) }),
  };
  const paths = [`${uri}x`, `${uri}/x`, uri.toUpperCase(), `/x/..${uri}`, `/${uri}`];
  const variants: Change[] = [
    {},
    ...(match.uri ? [...paths.map(withQuery), `${uri}?z=1`] : []).map((path) => ({ path })),
    ...(query === "" ? [] : [`${query}x`, query.split("=")[0], `z=1&${query}`])
      .map((other) => ({ path: `${uri}?${other}` })),
    ...[...headers, ...pairs(match.withoutHeaders)].flatMap(([name, value]) => {
      const rest = headers.filter(([other]) => other !== name);
      return [[value], [`${value}x`], [""], [value, value]].map((values) => ({
        headers: [...rest, ...values.map((one) => [name, one] as const)],
      }));
    }),
  ];
  return variants.map((variant) => ({ ...hit, ...variant }));
}

function sampleOf({ exact, prefix, regex }: StringMatch): string {
  if (regex === undefined) return exact ?? prefix ?? "some";
  return SAMPLES.find((sample) => regex !== "*" && RE2JS.matches(regex, sample)) ?? "some";
}
