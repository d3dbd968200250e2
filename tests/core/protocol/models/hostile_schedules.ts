/**
 * Runs each machine against a peer that ignores the protocol. A machine must never throw, have more
 * than one unanswered push per type, reuse a nonce or exceed its limits. It must stop pushing when
 * the peer is silent, and serve the peer correctly once it follows the protocol.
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
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import type { Node } from "../../../../lib/base/wire/messages.ts";
import { ENVOY_TYPES, xdsResolverOf } from "../fixtures.ts";
import { hostileAction, type RequestSpec, Stream, type Target } from "./hostile_peer.ts";
import type { Schedules } from "./schedules.ts";

const NODE: Node = {
  id: "hostile",
  cluster: "",
  userAgentName: "",
  extensions: [],
  clientFeatures: [],
  listeningAddresses: [],
  dynamicParameters: {},
};
const REFUSAL = { errorDetail: { code: 0, message: "", details: [] } };

function against<Request>(target: Target<Request>): Schedules {
  const property = fc.property(
    fc.array(hostileAction, { maxLength: 60, size: "max" }),
    (actions) => {
      const stream = new Stream(target);
      for (const happening of actions) stream.step(happening);
      stream.checkQuiet();
      stream.checkServed();
    },
  );
  return { title: `${target.title}: tolerates a peer that ignores the protocol`, property };
}

const ENVOY = ["CDS", "EDS", "LDS", "RDS"].map((kind) => [ENVOY_TYPES.get(kind)!, kind] as const);
const COLLECTIONS = ["ServiceEntry", "Gateway", "Sidecar"].map((kind) => {
  const name = { ServiceEntry: "serviceentries", Gateway: "gateways", Sidecar: "sidecars" }[kind]!;
  return [`istio/networking/v1alpha3/${name}`, kind] as const;
});
const MESSAGES = ["ServiceEntry", "Gateway", "Sidecar"].map((kind) =>
  [`type.googleapis.com/istio.networking.v1alpha3.${kind}`, kind] as const
);
const collections = collectionResolver({ unknownCollection: "empty" });
const error = ({ refuses }: RequestSpec) => refuses ? REFUSAL : {};
const envoy = xdsResolverOf("envoy");

export const HOSTILE_SCHEDULES: readonly Schedules[] = [
  against({
    title: "sotw",
    types: ENVOY,
    reopens: true,
    namesAgain: true,
    machine: (options) => new SotwMachine({ ...options, resolver: envoy }),
    request: (spec, typeUrl, responseNonce) => ({
      versionInfo: "",
      node: NODE,
      resourceNames: spec.names,
      typeUrl,
      responseNonce,
      resourceLocators: [],
      ...error(spec),
    }),
  }),
  against({
    title: "delta",
    types: ENVOY,
    reopens: false,
    namesAgain: false,
    machine: (options) => new DeltaMachine({ ...options, resolver: envoy }),
    request: (spec, typeUrl, responseNonce) => ({
      node: NODE,
      typeUrl,
      resourceNamesSubscribe: spec.names,
      resourceNamesUnsubscribe: spec.dropped,
      initialResourceVersions: spec.versions,
      responseNonce,
      resourceLocatorsSubscribe: [],
      resourceLocatorsUnsubscribe: [],
      ...error(spec),
    }),
  }),
  against({
    title: "mcp",
    types: COLLECTIONS,
    reopens: true,
    namesAgain: false,
    machine: (options) => new McpSourceMachine({ ...options, resolver: collections }),
    request: (spec, collection, responseNonce) => ({
      collection,
      initialResourceVersions: spec.versions,
      responseNonce,
      incremental: spec.incremental,
      ...error(spec),
    }),
  }),
  against({
    title: "mesh config",
    types: MESSAGES,
    reopens: true,
    namesAgain: false,
    machine: (options) => {
      return new MeshConfigMachine({ ...options, resolver: messageTypeResolver(collections) });
    },
    request: (spec, typeUrl, responseNonce) => ({
      typeUrl,
      responseNonce,
      versionInfo: "",
      ...error(spec),
    }),
  }),
  against({
    title: "mesh config incremental",
    types: MESSAGES,
    reopens: true,
    namesAgain: false,
    machine: (options) => {
      const resolver = messageTypeResolver(collections);
      return new IncrementalMeshConfigMachine({ ...options, resolver });
    },
    request: (spec, typeUrl, responseNonce) => ({
      typeUrl,
      initialResourceVersions: spec.versions,
      responseNonce,
      ...error(spec),
    }),
  }),
];
