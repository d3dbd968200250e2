// timing: none
/**
 * Sends an object of every kind over every path to a mesh: MCP to Istio 1.5 sinks in both dial
 * directions, MCP over xDS in both variants and every API version, and through a receiver to
 * istiod.
 */
import { assertEquals, assertNotEquals } from "@std/assert";
import { renderResource } from "../../lib/core/convert/render.ts";
import { completeShortHosts } from "../../lib/core/convert/short_hosts.ts";
import { KINDS } from "../../lib/base/model/kind.ts";
import { isKindName, specCodec } from "../../lib/base/wire/istio.ts";
import { interopTest } from "./lib/binaries.ts";
import { receiving } from "./lib/edges.ts";
import { Istiod } from "./lib/istiod.ts";
import { type Manifest, withManifests } from "./lib/manifests.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { Sink } from "./lib/sink.ts";
import { XdsClient } from "./lib/xds_client.ts";
import { askIstio, VALIDATION } from "./validation/program.ts";
import { objectsOf } from "./validation/samples.ts";
import { encodeResource } from "../../lib/base/wire/encode_resource.ts";

/** The largest sample of each kind, each in its own namespace, with full hosts. */
const MANIFESTS: readonly Manifest[] = KINDS.map(({ kind }): Manifest => {
  if (!isKindName(kind)) throw new TypeError(kind);
  const metadata = { name: "one", namespace: kind.toLowerCase(), labels: {}, annotations: {} };
  const encoded = objectsOf(kind, "samples").map(({ spec }) => {
    const codec = specCodec(kind);
    const scope = { namespace: metadata.namespace, domain: "svc.cluster.local" };
    const complete = completeShortHosts(kind, codec.decode(codec.encode(spec)), scope);
    return encodeResource(metadata, codec.pack(complete));
  });
  const [largest] = encoded.toSorted((a, b) => b.bytes.length - a.bytes.length);
  const { apiVersion, spec } = renderResource(largest!);
  // Otherwise istiod alone would get the entry with a virtual IP.
  const own = kind === "ServiceEntry" && { addresses: ["240.0.0.1"] };
  return { apiVersion, kind, name: largest!.name, spec: { ...own, ...spec } };
});

const NAMES = new Map(MANIFESTS.map(({ kind, name }) => [kind, name]));

/** Kinds that Istio 1.5 requests. */
const ISTIO_15_KINDS = KINDS.filter(({ kind }) =>
  [
    "AuthorizationPolicy",
    "DestinationRule",
    "EnvoyFilter",
    "Gateway",
    "PeerAuthentication",
    "RequestAuthentication",
    "ServiceEntry",
    "Sidecar",
    "VirtualService",
  ].includes(kind)
);

/** An object as the peer received it. */
interface Received {
  readonly kind: string;
  /** The spec as the peer serializes it. */
  readonly held: unknown;
}

/** Fields added after Istio 1.5, which ignores them, as `parent.field`. */
const NEWER_FIELDS: readonly string[] = [
  ...["http.connectionPool", "ingress.connectionPool", "localityLbSetting.failoverPriority"],
  ...[
    "tls.caCrl",
    "servers.name",
    "spec.targetRef",
    "ports.targetPort",
    "endpoints.serviceAccount",
  ],
  ...["fromCookies", "outputClaimToHeaders", "spaceDelimitedClaims", "timeout", "presence"]
    .map((key) => `jwtRules.${key}`),
  ...["withoutHeaders", "sourceNamespace", "statPrefix"].map((key) => `match.${key}`),
  ...["retries.retryRemoteLocalities", "retries.backoff", "redirect.port", "redirect.scheme"],
];

/** Returns a copy without these fields. */
function without(fields: readonly string[], value: unknown, name = "spec"): unknown {
  if (Array.isArray(value)) return value.map((item) => without(fields, item, name));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).filter(([key]) => !fields.includes(`${name}.${key}`))
      .map(([key, item]) => [key, without(fields, item, key)]),
  );
}

/**
 * Compares the received objects with the manifests using Istio's code, ignoring the fields in
 * `since`.
 */
async function assertContent(
  arrived: readonly Received[],
  since: readonly string[] = [],
): Promise<void> {
  const questions = arrived.map(({ kind, held }) => {
    const { spec } = MANIFESTS.find((manifest) => manifest.kind === kind)!;
    const written = without(since, spec);
    assertNotEquals(written, {});
    return { kind, written, held };
  });
  const unlike = (await askIstio(questions)).map((verdict) => verdict.unlike);
  assertEquals(unlike.filter((text) => text !== ""), []);
}

/** Waits until the sink has exactly one object of each kind, and checks its content. */
async function holdsAll(sink: Sink): Promise<void> {
  const arrived: Received[] = [];
  for (const { collection, kind, message } of ISTIO_15_KINDS) {
    const change = await sink.process.expect(
      `the ${kind} has arrived`,
      () => sink.changes(collection).find(({ resources }) => resources.length > 0),
    );
    const [one, ...others] = change.resources;
    assertEquals(
      [one!.name, one!.typeUrl, others.length],
      [NAMES.get(kind), `type.googleapis.com/${message}`, 0],
    );
    arrived.push({ kind, held: one!.body });
  }
  await assertContent(arrived, NEWER_FIELDS);
}

interopTest("kinds: an Istio 1.5 sink client receives every kind it requests", [
  "mcp-sink-client",
  VALIDATION,
], async () => {
  await using pinnace = await withManifests([], MANIFESTS);
  await using sink = Sink.dialling(pinnace.address, { collections: "pilot" });
  await holdsAll(sink);
});

interopTest("kinds: an Istio 1.5 sink server receives every kind it requests", [
  "mcp-sink-server",
  VALIDATION,
], async () => {
  const address = `127.0.0.1:${freePort()}`;
  await using sink = await Sink.listening(address, { collections: "pilot" });
  await using _pinnace = await withManifests([], MANIFESTS, { sinks: [address] });
  await holdsAll(sink);
});

for (const mode of ["sotw", "delta"] as const) {
  interopTest(`kinds: MCP over xDS (${mode}) serves every kind in every API version`, [
    "xds-client",
    VALIDATION,
  ], async () => {
    const types = KINDS.flatMap(({ kind, group, versions }) =>
      versions.map((version) => ({ kind, type: `${group}/${version}/${kind}` }))
    );
    await using pinnace = await withManifests([], MANIFESTS);
    await using client = new XdsClient(pinnace.address, {
      mode,
      types: types.map(({ type }) => type),
    });
    const arrived: Received[] = [];
    for (const { kind, type } of types) {
      const { resources, nack } = await client.response(type, 0);
      assertEquals([resources.map(({ name }) => name), nack], [[NAMES.get(kind)], ""], type);
      arrived.push({ kind, held: resources[0]!.body });
    }
    await assertContent(arrived);
  });
}

interopTest("kinds: every kind passes from an edge through a receiver to istiod", [
  "istiod",
  VALIDATION,
], async () => {
  const setup = receiving();
  await using receiver = await Pinnace.start(setup.config);
  await using _edge = await withManifests([], MANIFESTS, {
    instance: "edge",
    sinks: [{ name: "hub", address: setup.dialled, heartbeat: "1s" }],
  });
  await using istiod = await Istiod.start(receiver.address);
  const held = await istiod.process.expect("istiod has all objects", async () => {
    const objects = await istiod.allObjects();
    return objects.length === MANIFESTS.length && objects;
  });
  const names = held.map(({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`);
  assertEquals(names.sort(), [...NAMES].map(([kind, name]) => `${kind} ${name}`).sort());
  await assertContent(held.map(({ kind, spec }) => ({ kind, held: spec })));
});
