/** The probe's ADS client, for both the state-of-the-world and the delta variant. */
import { MCP_RESOURCE_TYPE_URL } from "../../../base/model/kind.ts";
import { AdsClientMachine, type AdsRequest } from "../../../core/protocol/xds/ads_client.ts";
import { ADS_PATHS } from "../../../core/server/services/method_paths.ts";
import { decode } from "../../../base/wire/codec.ts";
import type { Any, DeltaResource } from "../../../base/wire/messages.ts";
import {
  deltaDiscoveryRequestCodec,
  deltaDiscoveryResponseCodec,
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
} from "../../../base/wire/messages.ts";
import type { ProbeClient } from "./client.ts";
import { SubscriptionTracker } from "./subscription_tracker.ts";
import { OlderVersions } from "./older_versions.ts";
import type { ProbeOptions } from "./options.ts";
import { decodeLimits, fromMcp, type ProbedPush, type ProbedResource } from "./push.ts";
import { ProbeWalk } from "./walk.ts";

/** Creates an ADS client. If `walk` is set, it also subscribes to referenced resources. */
export function adsClient(options: ProbeOptions): ProbeClient {
  const { node, types, protocol, walk: walkOptions, kinds = [], nack } = options;
  const older = new OlderVersions(nack === undefined ? kinds : []);
  const variant = protocol === "ads" ? "sotw" : "delta";
  const machine = new AdsClientMachine({
    variant,
    node,
    types,
  });
  const tracker = new SubscriptionTracker(types);
  const walk = walkOptions && new ProbeWalk(walkOptions);
  const read = variant === "sotw" ? readSotw : readDelta;
  const requestOlderVersions = () => {
    for (const typeUrl of older.takeRequests()) machine.subscribe({ typeUrl });
  };
  return {
    path: ADS_PATHS[variant],
    next() {
      const request = machine.next();
      return request && encodeAds(request);
    },
    receive(bytes) {
      const push = read(bytes);
      const received = machine.receive(push);
      switch (received.kind) {
        case "unfit":
          return { kind: "wrong", message: received.message };
        case "unasked":
          return { kind: "other", message: `received ${push.type}, which was not requested` };
        case "response":
          return { kind: "push", push, isRedundant: !older.record(push) };
      }
    },
    settle(push, error) {
      machine.settle(push.type, push.nonce, error);
      tracker.record({ ...push, type: older.answeredType(push) }, error !== undefined);
      // These come last, because a server may end the stream at a version that it does not know.
      if (kinds.length > 0 && tracker.progress().missing.length === 0) requestOlderVersions();
      if (error !== undefined || walk === undefined) return;
      const wanted = walk.record(push);
      tracker.setNames(wanted);
      for (const [typeUrl, names] of wanted) machine.setNames(typeUrl, names);
    },
    progress: () => tracker.progress(),
    requestOlderVersions,
    awaitsOlderVersion: () => older.isWaiting,
  };
}

function encodeAds(request: AdsRequest): Uint8Array {
  return request.variant === "sotw"
    ? discoveryRequestCodec.encode(request.message)
    : deltaDiscoveryRequestCodec.encode(request.message);
}

function readSotw(bytes: Uint8Array): ProbedPush {
  const { typeUrl: type, versionInfo: version, nonce, resources } = discoveryResponseCodec
    .decode(bytes, decodeLimits(bytes));
  return {
    type,
    version,
    nonce,
    incremental: false,
    resources: resources.map((any) => fromAny(any)),
    removed: [],
  };
}

function readDelta(bytes: Uint8Array): ProbedPush {
  const { typeUrl: type, systemVersionInfo: version, nonce, resources, removedResources } =
    deltaDiscoveryResponseCodec.decode(bytes, decodeLimits(bytes));
  return {
    type,
    version,
    nonce,
    incremental: true,
    resources: resources.map(({ name, version, resource }) => ({
      ...fromAny(resource ?? EMPTY_ANY),
      name,
      version,
    })),
    removed: removedResources,
  };
}

const WRAPPED = "envoy.service.discovery.v3.Resource";
const WRAPPER = `type.googleapis.com/${WRAPPED}`;
const EMPTY_ANY: Any = { typeUrl: "", value: new Uint8Array() };

/**
 * Unwraps a resource. Istio kinds are wrapped in an MCP resource, and some servers use a discovery
 * `Resource` with a name and version. For all other types, the first field is the name.
 */
function fromAny(any: Any): ProbedResource {
  if (any.typeUrl === MCP_RESOURCE_TYPE_URL) return fromMcp(mcpResourceCodec.decode(any.value));
  if (any.typeUrl === WRAPPER) {
    const { name, version, resource } = decode<DeltaResource>(WRAPPED, any.value);
    return { name, version, content: { kind: "any", any: resource ?? EMPTY_ANY } };
  }
  return { name: leadingStringField(any.value), version: "", content: { kind: "any", any } };
}

/** Returns field 1 as a string if the message starts with it. This is an Envoy resource's name. */
function leadingStringField(bytes: Uint8Array): string {
  if (bytes[0] !== 0x0a) return "";
  let length = 0;
  let at = 1;
  for (let shift = 0; shift < 28; shift += 7) {
    const byte = bytes[at++] ?? 0;
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return new TextDecoder().decode(bytes.subarray(at, Math.min(at + length, at + MAX_NAME_BYTES)));
}

const MAX_NAME_BYTES = 1000;
