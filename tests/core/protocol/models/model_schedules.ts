/**
 * Random schedules of changes, ACKs, NACKs, stale nonces, subscription changes and reconnects, run
 * against a model client of each protocol.
 *
 * @module
 */
import fc from "../../../fast_check.ts";
import { DeltaMachine } from "../../../../lib/core/protocol/xds/delta.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import {
  IncrementalMeshConfigMachine,
  MeshConfigMachine,
  messageTypeResolver,
} from "../../../../lib/core/protocol/mcp/mesh_config.ts";
import { collectionResolver, typeUrlResolver } from "../../../../lib/core/protocol/resolve.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import type { Push, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import type {
  DeltaDiscoveryRequest,
  DiscoveryRequest,
  RequestResources,
} from "../../../../lib/base/wire/messages.ts";
import { collectionOf, ENVOY_TYPES, xdsResolverOf } from "../fixtures.ts";
import { DeltaPeer, McpPeer, SotwPeer, type Wanted } from "./model_peers.ts";
import type { Schedules } from "./schedules.ts";
import { type Action, World, type WorldOptions } from "./model_world.ts";

const NAMES = ["a", "b", "c", "d", "e", "f"];
const VERSIONS = ["1", "2", "3"];
const SERVICE_ENTRY = "networking.istio.io/v1/ServiceEntry";
const GATEWAY = "networking.istio.io/v1/Gateway";
const KINDS = ["ServiceEntry", "Gateway"];
const ALL: Wanted = { all: true, names: [] };

const index = fc.nat({ max: 1 });
const change: fc.Arbitrary<Action> = fc.record({
  do: fc.constant("change" as const),
  kind: index,
  name: fc.constantFrom(...NAMES),
  version: fc.option(fc.constantFrom(...VERSIONS), { nil: undefined }),
});
const write: fc.Arbitrary<Action> = fc.constant({ do: "write" });
const toServer: fc.Arbitrary<Action> = fc.constant({ do: "to server" });
const toClient: fc.Arbitrary<Action> = fc.integer({ min: 0, max: 3 }).map((n) => ({
  do: "to client",
  accept: n > 0,
}));
const stale: fc.Arbitrary<Action> = index.map((peer) => ({ do: "stale", peer }));
const flip: fc.Arbitrary<Action> = index.map((peer) => ({ do: "flip", peer }));
const reopen = (versions: boolean): fc.Arbitrary<Action> =>
  fc.record({
    do: fc.constant("reopen" as const),
    peer: index,
    versions: versions ? fc.boolean() : fc.constant(false),
  });
const reconnect = (versions: boolean): fc.Arbitrary<Action> =>
  (versions ? fc.boolean() : fc.constant(false)).map((v) => ({ do: "reconnect", versions: v }));
const rename = (all: boolean): fc.Arbitrary<Action> =>
  fc.record({
    do: fc.constant("rename" as const),
    peer: index,
    wanted: fc.record({
      all: all ? fc.boolean() : fc.constant(false),
      names: fc.subarray(NAMES),
    }),
  });

/**
 * Builds random schedules. After each one settles, a state with all-new versions must arrive in
 * full.
 */
function convergenceSchedules<Request>(
  title: string,
  world: () => WorldOptions<Request>,
  rare: readonly fc.Arbitrary<Action>[],
): Schedules {
  const often = [change, change, write, write, toServer, toServer, toClient, toClient]
    .map((arbitrary) => ({ arbitrary, weight: 3 }));
  const seldom = rare.map((arbitrary) => ({ arbitrary, weight: 2 }));
  const schedule = fc.array(fc.oneof(...often, ...seldom), { maxLength: 80, size: "max" });
  const property = fc.property(schedule, (actions) => {
    const running = new World(world());
    for (const action of actions) running.step(action);
    running.settle();
    running.checkHeld();
    for (const kind of running.kinds) {
      for (const name of NAMES) running.publish(kind, name, `new-${name}`);
    }
    running.settle();
    running.checkExact();
    running.publish(running.kinds[0]!, "a", undefined);
    running.settle();
    running.checkHeld();
  });
  return { title, property };
}

function sotw(wanted: Wanted, partial = false): WorldOptions<DiscoveryRequest> {
  const resolver = typeUrlResolver();
  const options = partial ? { partial, poison } : {};
  return {
    types: [SERVICE_ENTRY, GATEWAY].map((type, i) => ({
      kind: KINDS[i]!,
      complete: true,
      peer: new SotwPeer({ type, complete: true }, wanted, options),
    })),
    machine: (prefix) => new SotwMachine({ prefix, resolver }),
    typeOf: (request) => request.typeUrl,
    nonceOf: (request) => request.responseNonce,
    reopens: true,
    strict: !partial,
    ...(partial ? { accepts: isAcceptable } : {}),
  };
}

function delta(wanted: Wanted, partial = false): WorldOptions<DeltaDiscoveryRequest> {
  const resolver = typeUrlResolver();
  const options = partial ? { partial, poison } : {};
  return {
    types: [SERVICE_ENTRY, GATEWAY].map((type, i) => ({
      kind: KINDS[i]!,
      complete: true,
      peer: new DeltaPeer({ type, complete: true }, wanted, options),
    })),
    machine: (prefix) => new DeltaMachine({ prefix, resolver }),
    typeOf: (request) => request.typeUrl,
    nonceOf: (request) => request.responseNonce,
    reopens: false,
    strict: !partial,
    ...(partial ? { accepts: isAcceptable } : {}),
  };
}

function endpoints(): WorldOptions<DiscoveryRequest> {
  const resolver = xdsResolverOf("envoy");
  return {
    types: ["EDS", "RDS"].map((kind) => {
      const type = ENVOY_TYPES.get(kind)!;
      const wanted = { all: false, names: ["a", "b"] };
      return { kind, complete: false, peer: new SotwPeer({ type, complete: false }, wanted) };
    }),
    machine: (prefix) => new SotwMachine({ prefix, resolver }),
    typeOf: (request) => request.typeUrl,
    nonceOf: (request) => request.responseNonce,
    reopens: true,
    strict: true,
  };
}

function mcp(incremental: boolean): WorldOptions<RequestResources> {
  const resolver = collectionResolver({ unknownCollection: "empty" });
  const collections = ["serviceentries", "gateways"].map((c) => `istio/networking/v1alpha3/${c}`);
  return {
    types: collections.map((type, i) => ({
      kind: KINDS[i]!,
      complete: true,
      peer: new McpPeer(type, incremental),
    })),
    machine: (prefix) => new McpSourceMachine({ prefix, resolver }),
    typeOf: (request) => request.collection,
    nonceOf: (request) => request.responseNonce,
    reopens: true,
    strict: true,
  };
}

/** Adapts an AggregatedMeshConfigService machine to `RequestResources`. */
function meshConfigMachine(prefix: string, incremental: boolean): StreamMachine<RequestResources> {
  const resolver = messageTypeResolver(collectionResolver({ unknownCollection: "empty" }));
  const options = { prefix, resolver };
  const [full, delta] = [
    new MeshConfigMachine(options),
    new IncrementalMeshConfigMachine(options),
  ];
  const machine = incremental ? delta : full;
  return {
    receive: ({ collection: typeUrl, incremental: _, ...request }) =>
      incremental
        ? delta.receive({ ...request, typeUrl })
        : full.receive({ ...request, typeUrl, versionInfo: "" }),
    retarget: (snapshot) => machine.retarget(snapshot),
    // In the incremental protocol, a full push adds to the versions that the client reported.
    next: () => incremental ? additive(machine.next()) : machine.next(),
    status: () => machine.status(),
    replySummary: () => machine.replySummary(),
  };
}

function additive(push: Push | undefined): Push | undefined {
  if (push === undefined || push.content.kind === "delta") return push;
  const diff = push.content.collection.diff(NOTHING);
  return { ...push, content: { kind: "delta", diff } };
}

const NOTHING = collectionOf({});

/** A client for which empty initial versions mean that it has no resources, as in delta xDS. */
class ForgetfulPeer extends McpPeer {
  override connect(versions: boolean): RequestResources {
    if (!versions) this.held.clear();
    return super.connect(versions);
  }

  override reopen(versions: boolean): RequestResources {
    if (!versions) this.held.clear();
    return super.reopen(versions);
  }
}

function meshConfig(incremental: boolean): WorldOptions<RequestResources> {
  const Peer = incremental ? ForgetfulPeer : McpPeer;
  return {
    types: KINDS.map((kind) => {
      const type = `type.googleapis.com/istio.networking.v1alpha3.${kind}`;
      return { kind, complete: true, peer: new Peer(type, incremental) };
    }),
    machine: (prefix) => meshConfigMachine(prefix, incremental),
    typeOf: (request) => request.collection,
    nonceOf: (request) => request.responseNonce,
    reopens: true,
    strict: true,
  };
}

/** Returns whether a client rejects a resource: version 2 of `a`, `b` or `c`. */
function poison(name: string, version: string): boolean {
  return version === "2" && name <= "c";
}

function isAcceptable({ content }: Push): boolean {
  const resources = content.kind === "full" ? [...content.collection] : content.diff.changed;
  return !resources.some(({ name, version }) => poison(name, version));
}

export const MODEL_SCHEDULES: readonly Schedules[] = [
  convergenceSchedules(
    "sotw: a client converges on the newest state that it did not NACK",
    () => sotw(ALL),
    [stale, reopen(false), reconnect(true)],
  ),
  convergenceSchedules(
    "sotw: converges with changing names",
    () => sotw({ all: false, names: ["a", "b"] }),
    [
      stale,
      rename(true),
      reconnect(true),
    ],
  ),
  convergenceSchedules("sotw: converges for types without a wildcard", endpoints, [
    stale,
    rename(false),
    reopen(false),
    reconnect(true),
  ]),
  convergenceSchedules(
    "sotw: converges with a client that partially applies NACKed pushes",
    () => sotw(ALL, true),
    [stale, rename(true), reconnect(true)],
  ),
  convergenceSchedules(
    "delta: a client converges on the newest state that it did not NACK",
    () => delta(ALL),
    [stale, reconnect(true)],
  ),
  convergenceSchedules(
    "delta: converges with changing names",
    () => delta({ all: false, names: ["a", "b"] }),
    [
      stale,
      rename(true),
      reconnect(true),
    ],
  ),
  convergenceSchedules(
    "delta: converges with a client that partially applies NACKed pushes",
    () => delta(ALL, true),
    [stale, rename(true), reconnect(true)],
  ),
  convergenceSchedules(
    "mcp full: a sink converges on the newest state that it did not NACK",
    () => mcp(false),
    [stale, reopen(true), reconnect(true)],
  ),
  convergenceSchedules(
    "mcp incremental: a sink converges on the newest state that it did not NACK",
    () => mcp(true),
    [stale, reopen(true), reconnect(true)],
  ),
  convergenceSchedules(
    "mcp: converges with a sink that alternates between full and incremental",
    () => mcp(false),
    [stale, flip, reopen(true), reconnect(true)],
  ),
  convergenceSchedules(
    "mesh config: a sink converges on the newest state that it did not NACK",
    () => meshConfig(false),
    [stale, reopen(false), reconnect(false)],
  ),
  convergenceSchedules(
    "mesh config incremental: a sink converges on the newest state that it did not NACK",
    () => meshConfig(true),
    [stale, reopen(true), reconnect(true)],
  ),
];
