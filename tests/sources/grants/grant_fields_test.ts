/** The fields and values that a confined source may use, and the grants that allow the others. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { load } from "js-yaml";
import protobuf from "protobufjs/light.js";
import { withVirtualIps } from "../../../lib/sources/ingest/virtual_ips.ts";
import { GENERATED_KINDS } from "../../../lib/base/model/generated_names.ts";
import { ClusterHolders } from "../../../lib/kubernetes/sink/live/cluster_holders.ts";
import { ObjectIndex } from "../../../lib/kubernetes/sink/live/object_index.ts";
import { liveClaims } from "../../../lib/kubernetes/sink/judge/confinement.ts";
import { manifestOf, summarizeLive } from "../../../lib/kubernetes/sink/live/objects.ts";
import { admit } from "../../../lib/sources/grants/admission.ts";
import { claimsOfResource } from "../../../lib/sources/grants/claims.ts";
import { FIELD_TABLE, TABLE_PACKAGE } from "../../../lib/sources/grants/fields/table.ts";
import { Holders } from "../../../lib/sources/grants/holders.ts";
import { messageType } from "../../../lib/base/wire/descriptor_root.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { readIstioJson } from "../../../lib/base/wire/istio_json.ts";
import { grantedAddresses } from "../../core/safety/resolve/entries.ts";

const DOMAIN = "svc.cluster.local";
const CONFINED = { namespaces: ["shop"], confined: true };
const TILL = `till.shop.${DOMAIN}`;
const LEDGER = `ledger.bank.${DOMAIN}`;

/** `extra` is appended to the encoded spec. */
function object(kind, spec, { name = "x", extra = [] } = {}) {
  const codec = specCodec(kind);
  const { message, problems } = readIstioJson(codec.typeName, spec);
  assertEquals(problems, []);
  const body = { typeUrl: codec.typeUrl, value: Uint8Array.of(...codec.encode(message), ...extra) };
  const resource = encodeResource({ namespace: "shop", name, labels: {}, annotations: {} }, body);
  return { ...claimsOfResource(kind, resource, DOMAIN), resource };
}

function inCluster({ kind, resource }) {
  return liveClaims(summarizeLive(kind, manifestOf(resource, "fra")), DOMAIN);
}

const to = (host, more) => [{ destination: { host, ...more } }];
const entry = (spec, more) => object("ServiceEntry", { hosts: [TILL], ...spec }, more);
const routes = (spec) => object("VirtualService", { hosts: [TILL], ...spec });
const http = (route) => routes({ http: [{ route: to(TILL), ...route }] });
const header = (value, name = "x") => http({ headers: { request: { set: { [name]: value } } } });
const rule = (spec) => object("DestinationRule", { host: TILL, ...spec });
const policy = (trafficPolicy) => rule({ trafficPolicy });
const tls = (settings) => policy({ tls: { mode: "SIMPLE", ...settings } });
const delegate = (host) =>
  object("VirtualService", { http: [{ route: to(host) }] }, { name: "part" });
const port = (number, protocol, address = "192.0.2.1") =>
  entry({ ports: [{ number, protocol }], endpoints: [{ address }] });
const weighted = (weight, address = "192.0.2.1") =>
  entry({ endpoints: [{ address, weight }, { address: "192.0.2.2", weight }] });

const OWN = entry({ hosts: [TILL, `stock.shop.${DOMAIN}`] }, { name: "own" });

function judge(candidates, grants = CONFINED) {
  const holders = new Holders().queries(new Set());
  const existing = { holders, ownerOf: () => "source", domain: DOMAIN };
  return admit([...candidates, { served: OWN, wanted: OWN }], grants, existing);
}

function refusalOf(wanted, grants, served) {
  return [...judge([{ served, wanted }], grants).refused.values()][0];
}

Deno.test("fields: the table has exactly the fields and enum values of the protos", () => {
  const fields = {};
  const refusedValues = [];
  const types = new Set(GENERATED_KINDS.map((kind) => messageType(TABLE_PACKAGE + kind)));
  for (const type of types) {
    const typeName = type.fullName.slice(1).replace(TABLE_PACKAGE, "");
    if (typeName.startsWith("google.")) {
      assertMatch(type.name, /^(?:Duration|(?:Bool|Double|UInt32)Value)$/);
      continue;
    }
    fields[typeName] = Object.keys(type.fields).sort();
    for (const { name, resolvedType } of type.fieldsArray) {
      if (resolvedType instanceof protobuf.Type) types.add(resolvedType);
      if (!(resolvedType instanceof protobuf.Enum)) continue;
      const objection = FIELD_TABLE[typeName]?.[name]?.objection;
      assert(objection?.(99), `${typeName}.${name} must list its values`);
      refusedValues.push(...Object.keys(resolvedType.values).filter(objection));
    }
  }
  const listed = Object.entries(FIELD_TABLE).map(([name, all]) => [name, Object.keys(all).sort()]);
  assertEquals(Object.fromEntries(listed), fields);
  assertEquals(refusedValues, ["DYNAMIC_DNS"]);
});

/** Each object with its refused field. */
const REFUSED = [
  ...["TLS", "HTTP"].map((protocol) => [port(15001, protocol), "ports"]),
  [port(15008, "TLS"), "ports"],
  [weighted(2 ** 31), "endpoints"],
  [entry({ resolution: "DYNAMIC_DNS" }), "resolution"],
  [entry({ location: 7 }), "location"],
  ...[LEDGER, "Ledger.bank.svc.", "absent", "example.org", "10.96.0.1", "*"]
    .map((host) => [http({ route: to(host) }), "http.route.destination.host"]),
  [http({ mirror: { host: LEDGER } }), "http.mirror.host"],
  [http({ mirrors: [...to(TILL), ...to(LEDGER)] }), "http.mirrors.destination.host"],
  [routes({ tcp: [{ route: to(LEDGER) }] }), "tcp.route.destination.host"],
  [routes({ tls: [{ route: to(LEDGER) }] }), "tls.route.destination.host"],
  [delegate(LEDGER), "http.route.destination.host"],
  [http({ delegate: { name: "part", namespace: "bank" } }), "http.delegate"],
  [http({ delegate: { name: "part" } }), "http.delegate"],
  ...["%CLIENT_IP%", "5%", "%PROTOCOL%%ENVIRONMENT(KEY)%", "%HOSTNAME%", "%CEL(xds.node)%"]
    .map((value) => [header(value), "http.headers.request.set"]),
  [
    http({
      route: [{ ...to(TILL)[0], headers: { response: { add: { x: "%FILTER_STATE(a)%" } } } }],
    }),
    "http.route.headers.response.add",
  ],
  [http({ fault: { abort: { httpStatus: 600 } } }), "http.fault.abort.httpStatus"],
  [http({ match: [{ headers: { exact: { regex: "(" } } }] }), "http.match.headers.regex"],
  ...[
    "credentialName",
    "caCertCredentialName",
    "clientCertificate",
    "privateKey",
    "caCertificates",
    "caCrl",
  ]
    .map((key) => [tls({ [key]: "bank" }), `trafficPolicy.tls.${key}`]),
  [tls({ sni: `outbound_.80_._.${LEDGER}` }), "trafficPolicy.tls.sni"],
  [
    rule({ subsets: [{ trafficPolicy: { portLevelSettings: [{ tls: { privateKey: "/k" } }] } }] }),
    "subsets.trafficPolicy.portLevelSettings.tls.privateKey",
  ],
  [policy({ tunnel: { targetHost: LEDGER, targetPort: 80 } }), "trafficPolicy.tunnel.targetHost"],
  [policy({ outlierDetection: { interval: "1ms" } }), "trafficPolicy.outlierDetection.interval"],
  [
    policy({ loadBalancer: { consistentHash: { ringHash: { minimumRingSize: 8_000_000 } } } }),
    "trafficPolicy.loadBalancer.consistentHash.ringHash.minimumRingSize",
  ],
];

/** Field 15 in the spec, in one of its ports, and `hosts` as a number. */
const UNKNOWN = [
  [0x78, 1],
  [0x1a, 8, 0x12, 4, ...new TextEncoder().encode("HTTP"), 0x78, 1],
  [0x08, 1],
]
  .map((extra) => [entry({}, { extra }), "unknown"]);

Deno.test("fields: each refusal quotes the grant that lifts it, and spares other sources", () => {
  for (const [wanted, path] of [...REFUSED, ...UNKNOWN]) {
    const refusal = refusalOf(wanted);
    assert(refusal, path);
    const quoted = { fields: [`${wanted.kind}.${path}`] };
    if (/would break other proxies|proxies reserve/.test(refusal.reason)) {
      // The grant lifts this refusal too, but the value would not work.
      assertEquals(refusal.remedy, `change or remove that value of ${quoted.fields[0]}`);
    } else assertEquals(load(/`([^`]*)` in the source's/.exec(refusal.remedy)[1]), quoted);
    assertEquals(refusalOf(wanted, { ...CONFINED, ...quoted }), undefined);
    assertEquals(refusalOf(wanted, { ...CONFINED, fields: [`${wanted.kind}.*`] }), undefined);
    assert(refusalOf(wanted, { ...CONFINED, fields: [`${wanted.kind}.exportTo`] }), path);
    assertEquals(refusalOf(wanted, { namespaces: ["shop"] }), undefined);
  }
});

Deno.test("fields: ordinary services, routes and TLS origination need no grant", () => {
  const ordinary = [
    entry({
      ports: [{ number: 443, protocol: "TLS", name: "tls", targetPort: 15001 }],
      location: "MESH_INTERNAL",
      resolution: "DNS",
      subjectAltNames: ["till.example.org"],
      endpoints: [{
        address: "till.example.org",
        network: "fra",
        serviceAccount: "till",
        weight: 9,
      }],
    }),
    http({ route: to("stock"), mirror: { host: `Stock.shop.${DOMAIN}` } }),
    http({ timeout: "5s", retries: { attempts: 3, perTryTimeout: "1s", retryOn: "5xx" } }),
    http({ match: [{ uri: { regex: "/v[12]/.*" } }], rewrite: { authority: "example.org" } }),
    header("%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT% %REQ(x-id)% %START_TIME(%s)% 5%%"),
    tls({ sni: "example.org", subjectAltNames: ["example.org"] }),
    tls({ caCertificates: "system" }),
    tls({ caCertificates: "/etc/ssl/certs/ca-certificates.crt" }),
    policy({
      loadBalancer: { consistentHash: { useSourceIp: true, maglev: { tableSize: 65537 } } },
    }),
    policy({ outlierDetection: { interval: "1s", consecutive5xxErrors: 3 } }),
  ];
  for (const wanted of ordinary) assertEquals(refusalOf(wanted), undefined);
});

Deno.test("fields: a route may lead to a host that is granted by name, but not by a pattern", () => {
  const wanted = http({ route: to("pay.example.org") });
  assertEquals(refusalOf(wanted, { ...CONFINED, hosts: ["pay.example.org"] }), undefined);
  assertMatch(refusalOf(wanted, { ...CONFINED, hosts: ["*"] }).reason, /names pay.example.org/);
});

Deno.test("fields: a delegate counts only while the source's own version is served", () => {
  const root = { wanted: http({ delegate: { name: "part" } }) };
  const isRefused = (part) => judge([root, part]).refused.has("VirtualService shop/x");
  assertEquals(isRefused({ wanted: delegate(TILL) }), false);
  assertEquals(isRefused({ served: delegate(TILL), wanted: delegate(LEDGER) }), false);
  assertEquals(isRefused({ wanted: delegate(LEDGER) }), true);
  assertEquals(isRefused({ wanted: delegate(TILL), isBlocked: true }), true);
  assertEquals(isRefused({ served: delegate(TILL) }), true);
});

for (const [place, asServed] of [["a store", (one) => ({ ...one })], ["a cluster", inCluster]]) {
  Deno.test(`fields: a value in ${place} stays, and is reported with its grant`, () => {
    for (const [wanted, path] of REFUSED) {
      const { refused, evicted, tolerated } = judge([{ served: asServed(wanted), wanted }]);
      assertEquals([refused.size, evicted.length, tolerated.length], [0, 0, 1], path);
      assert(tolerated[0].remedy.includes(path), path);
    }
  });

  Deno.test(`fields: an object in ${place} may change, but gains no refused value`, () => {
    const refusal = (served, wanted) => refusalOf(wanted, CONFINED, asServed(served));
    const foreign = http({ route: to(LEDGER) });
    const secret = tls({ credentialName: "a" });
    const allowed = [
      [port(15001, "TLS"), port(15001, "TLS", "192.0.2.9")],
      [weighted(2 ** 31), weighted(2 ** 31, "192.0.2.9")],
      [foreign, routes({ http: [{ route: to(TILL) }, { route: to(LEDGER), timeout: "1s" }] })],
      [secret, tls({ credentialName: "a", sni: "example.org" })],
    ];
    for (const [served, wanted] of allowed) assertEquals(refusal(served, wanted), undefined);
    const gains = [
      [port(15008, "HTTP"), port(15008, "TLS")],
      [foreign, http({ route: to(`loans.bank.${DOMAIN}`) })],
      [foreign, http({ route: to(LEDGER, { port: { number: 9000 } }) })],
      [foreign, http({ mirror: { host: LEDGER } })],
      [secret, tls({ credentialName: "b" })],
      [secret, tls({ credentialName: "a", mode: "MUTUAL" })],
      [header("%ENVIRONMENT(A)%"), header("%ENVIRONMENT(B)%")],
      [header("%ENVIRONMENT(A)%"), header("%ENVIRONMENT(A)%", "y")],
    ];
    for (const [served, wanted] of gains) {
      assertMatch(refusal(served, wanted).remedy, /fields: |that value of /);
    }
  });
}

Deno.test("fields: a served unknown field stays, but cannot change", () => {
  const withValue = (value) => entry({}, { extra: [0x78, value] });
  assertEquals(refusalOf(withValue(1), CONFINED, withValue(1)), undefined);
  assertMatch(refusalOf(withValue(2), CONFINED, withValue(1)).reason, /does not know/);
});

Deno.test("fields: an entry that gets a virtual IP keeps its unknown fields", () => {
  const spec = { resolution: "STATIC", ports: [{ name: "db", number: 5432, protocol: "TCP" }] };
  const [known, unknown] = [[], [0x78, 1]].map((extra) => {
    const sent = entry(spec, { extra });
    return claimsOfResource(sent.kind, withVirtualIps(sent.resource, sent, true), DOMAIN);
  });
  assertEquals(known.addresses.length, 2);
  assertEquals({ ...unknown, restricted: undefined }, known);
  assertMatch(refusalOf(unknown).reason, /does not know/);
  assertEquals(refusalOf(unknown, { ...CONFINED, fields: ["ServiceEntry.unknown"] }), undefined);
});

Deno.test("fields: a refused entry passes on its endpoints, unless they are the cause", () => {
  const service = (number, endpoints) =>
    entry({
      resolution: "STATIC",
      ports: [{ number, protocol: "HTTP", targetPort: 80 }],
      endpoints,
    });
  const served = service(80, [{ address: "192.0.2.1" }]);
  const kept = (wanted) => {
    assert(refusalOf(wanted, CONFINED, served));
    return grantedAddresses(judge([{ served, wanted }]), served.resource, wanted.resource);
  };
  assertEquals(kept(service(15001, [{ address: "192.0.2.9" }])), ["192.0.2.9"]);
  const steering = { address: "192.0.2.8", labels: { "istio.io/use-waypoint": "other" } };
  assertEquals(kept(service(80, [steering, { address: "192.0.2.9" }])), ["192.0.2.9"]);
});

Deno.test("fields: a port cannot add inspection to another owner's TCP listener", () => {
  const refusal = (theirs, wanted, { grants = CONFINED, served } = {}) => {
    const other = entry({ hosts: ["smtp.bank.example"], ...theirs }, { name: "smtp" });
    const objects = new ObjectIndex();
    objects.written(summarizeLive(other.kind, manifestOf(other.resource, "bank")));
    const inApi = new ClusterHolders(objects).existingHostsFor("fra", DOMAIN, new Set());
    const holders = new Holders();
    holders.set(other.name, other);
    const [single, replica] = [{ ...inApi, holders: holders.queries(new Set()) }, inApi]
      .map((existing) => [...admit([{ served, wanted }], grants, existing).refused.values()][0]);
    assertEquals(single, replica);
    return single?.reason;
  };
  const tcp = (number) => ({ ports: [{ number, protocol: "TCP" }] });
  for (const protocol of ["HTTP", "GRPC", "TLS"]) {
    assertMatch(refusal(tcp(2525), port(2525, protocol)), /port 2525 could stall/);
  }
  const web = port(2525, "HTTP");
  assertEquals(refusal(tcp(2526), web), undefined);
  assertEquals(refusal(tcp(443), port(443, "TLS")), undefined);
  assertEquals(refusal({ ...tcp(2525), addresses: ["198.51.100.1"] }, web), undefined);
  assertEquals(refusal(tcp(2525), port(2525, "HTTP", "192.0.2.9"), { served: web }), undefined);
  const grants = { ...CONFINED, fields: ["ServiceEntry.ports"] };
  assertEquals(refusal(tcp(2525), web, { grants }), undefined);
});

Deno.test("fields: a malformed body is left to validation", () => {
  for (const kind of GENERATED_KINDS) {
    assertEquals(object(kind, {}, { extra: [0x0a, 9] }).restricted, undefined);
  }
});

Deno.test("fields: a served value may keep its objection, but not exchange it for another", () => {
  const set = Object.fromEntries(Array.from({ length: 1001 }, (_, at) => [`x-${at}`, "1"]));
  const crowded = (side, timeout) =>
    http({ route: [{ destination: { host: TILL }, headers: { [side]: { set } } }], timeout });
  const served = crowded("request", "1s");
  assertEquals(refusalOf(crowded("request", "2s"), CONFINED, served), undefined);
  assertEquals(refusalOf(crowded("response", "1s"), CONFINED, served)?.code, "rejected");
});

Deno.test("fields: the grant for a setting of a rule covers it for every subset and port", () => {
  const settings = { tls: { mode: "SIMPLE", caCertificates: "/etc/ca.crt" } };
  const byPort = { portLevelSettings: [{ port: { number: 80 }, ...settings }] };
  const rules = [settings, byPort].flatMap((trafficPolicy) => [
    rule({ trafficPolicy }),
    rule({ subsets: [{ name: "a", trafficPolicy }] }),
  ]);
  for (const refused of rules) {
    const [, field] = /"(DestinationRule\S+caCertificates)"/.exec(refusalOf(refused).remedy);
    const grants = { ...CONFINED, fields: [field] };
    for (const one of rules) assertEquals(refusalOf(one, grants), undefined);
    assertMatch(refusalOf(tls({ credentialName: "key" }), grants).reason, /credentialName/);
  }
});
