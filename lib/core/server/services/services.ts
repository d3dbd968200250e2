/** Registers the ADS and MCP services. Each stream runs its own protocol state machine. */
import type { ClientKind } from "../../../base/model/settings.ts";
import { hasFeature } from "../../../base/model/stream_headers.ts";
import { ResumingMachine } from "../../protocol/resume/resuming_machine.ts";
import { DeltaMachine } from "../../protocol/xds/delta.ts";
import { STREAM_LIMITS } from "../../protocol/limits.ts";
import { McpSourceMachine } from "../../protocol/mcp/source.ts";
import {
  IncrementalMeshConfigMachine,
  MeshConfigMachine,
  messageTypeResolver,
} from "../../protocol/mcp/mesh_config.ts";
import type { Resolver } from "../../protocol/resolve.ts";
import { SotwMachine } from "../../protocol/xds/sotw.ts";
import {
  deltaCodec,
  incrementalMeshConfigCodec,
  mcpCodec,
  meshConfigCodec,
  sotwCodec,
} from "../session/codecs.ts";
import { ADS_PATHS, RESOURCE_SOURCE_PATH } from "./method_paths.ts";
import type { PushServer } from "../../net/grpc/server.ts";
import type { XdsServicesOptions } from "./xds_services.ts";

const MESH_CONFIG = "/istio.mcp.v1alpha1.AggregatedMeshConfigService";

export interface ServiceOptions extends XdsServicesOptions {
  /** Called for each new stream, because the unknown-collection policy can change on reload. */
  readonly collections: () => Resolver;
}

/**
 * Registers MCP ResourceSource, its predecessor AggregatedMeshConfigService, and ADS. The last two
 * are served in both their state-of-the-world and incremental variants.
 */
export function addServices(server: PushServer, options: ServiceOptions): void {
  const { sessions, typeUrls, collections, limits = STREAM_LIMITS } = options;
  const resolvers = typeof typeUrls === "function" ? typeUrls : () => typeUrls;
  const sotw = sotwCodec(options.instance);
  const delta = deltaCodec(options.instance);
  const mcp = mcpCodec("mcp-source");
  server.addStream(ADS_PATHS.sotw, (stream) => {
    const machine = (prefix: string, kind: () => ClientKind) =>
      new SotwMachine({ prefix, limits, resolver: resolvers(kind) });
    sessions.open(stream, machine, sotw);
  });
  server.addStream(ADS_PATHS.delta, (stream) => {
    const resumes = hasFeature(stream.metadata, "digest");
    const machine = (prefix: string, kind: () => ClientKind) => {
      const givesVerdicts = () => hasFeature(stream.metadata, "verdicts");
      const options = { prefix, limits, resolver: resolvers(kind), givesVerdicts };
      const plain = new DeltaMachine(options);
      return resumes ? new ResumingMachine(plain, options) : plain;
    };
    sessions.open(stream, machine, delta);
    if (resumes) stream.sendHeaders?.({}); // the client waits for the features
  });
  server.addStream(RESOURCE_SOURCE_PATH, (stream) => {
    const machine = (prefix: string) =>
      new McpSourceMachine({ prefix, limits, resolver: collections() });
    sessions.open(stream, machine, mcp);
  });
  addMeshConfig(server, options);
}

/** Registers AggregatedMeshConfigService, which Istio 1.0 and 1.1 sinks use. */
function addMeshConfig(server: PushServer, options: ServiceOptions): void {
  const { sessions, collections, limits = STREAM_LIMITS } = options;
  const sotwMeshConfig = meshConfigCodec();
  const incremental = incrementalMeshConfigCodec();
  const resolver = () => messageTypeResolver(collections());
  server.addStream(`${MESH_CONFIG}/StreamAggregatedResources`, (stream) => {
    const machine = (prefix: string) =>
      new MeshConfigMachine({ prefix, limits, resolver: resolver() });
    sessions.open(stream, machine, sotwMeshConfig);
  });
  server.addStream(`${MESH_CONFIG}/IncrementalAggregatedResources`, (stream) => {
    const machine = (prefix: string) =>
      new IncrementalMeshConfigMachine({ prefix, limits, resolver: resolver() });
    sessions.open(stream, machine, incremental);
  });
}
