/**
 * The single-type xDS services: CDS, EDS, LDS and RDS. Each has a state-of-the-world stream, a
 * delta stream and a unary Fetch.
 */
import type { ClientKind } from "../../../base/model/settings.ts";
import { XDS_TYPES, type XdsType } from "../../../base/model/xds_type.ts";
import { DeltaMachine } from "../../protocol/xds/delta.ts";
import { STREAM_LIMITS, type StreamLimits } from "../../protocol/limits.ts";
import { oneTypeResolver } from "../../protocol/xds/one_type_resolver.ts";
import type { Resolver } from "../../protocol/resolve.ts";
import { SotwMachine } from "../../protocol/xds/sotw.ts";
import type { XdsResolvers } from "../../protocol/xds/resolver.ts";
import { deltaCodec, sotwCodec } from "../session/codecs.ts";
import { fetchOnce } from "./fetch.ts";
import { xdsPaths } from "./method_paths.ts";
import type { PushServer } from "../../net/grpc/server.ts";
import type { SessionCodec } from "../session/session_info.ts";
import type { Sessions } from "../session/sessions.ts";

export interface XdsServicesOptions {
  readonly sessions: Sessions;
  /** The instance name, sent as `control_plane.identifier` in each response. */
  readonly instance: string;
  /** Resolves type URLs, either for all clients or per client kind. */
  readonly typeUrls: Resolver | XdsResolvers;
  /** Subscription limits per stream. Defaults to {@link STREAM_LIMITS}. */
  readonly limits?: StreamLimits;
}

/** Registers the Stream, Delta and Fetch methods of CDS, EDS, LDS and RDS. */
export function addXdsServices(server: PushServer, options: XdsServicesOptions): void {
  for (const type of XDS_TYPES) addXdsService(server, type, options);
}

function addXdsService(server: PushServer, type: XdsType, options: XdsServicesOptions): void {
  const { sessions, typeUrls, instance, limits = STREAM_LIMITS } = options;
  const paths = xdsPaths(type);
  const sotw = withDefaultType(sotwCodec(instance), type);
  const delta = withDefaultType(deltaCodec(instance), type);
  const resolverOf: XdsResolvers = (kind) =>
    oneTypeResolver(typeof typeUrls === "function" ? typeUrls(kind) : typeUrls, type);
  server.addStream(paths.stream, (stream) => {
    const machine = (prefix: string, kind: () => ClientKind) =>
      new SotwMachine({ prefix, limits, resolver: resolverOf(kind) });
    sessions.open(stream, machine, sotw);
  });
  server.addStream(paths.delta, (stream) => {
    const machine = (prefix: string, kind: () => ClientKind) =>
      new DeltaMachine({ prefix, limits, resolver: resolverOf(kind) });
    sessions.open(stream, machine, delta);
  });
  server.addCall(paths.fetch, (stream, request) => {
    fetchOnce(stream, request, { sessions, type, codec: sotw, resolverOf, limits });
  });
}

/** Wraps a codec to fill in the type URL, which is optional on a single-type stream. */
function withDefaultType<Request extends { readonly typeUrl: string }>(
  codec: SessionCodec<Request>,
  { typeUrl }: XdsType,
): SessionCodec<Request> {
  return {
    ...codec,
    decode: (bytes, stream) => {
      const request = codec.decode(bytes, stream);
      return request.typeUrl === "" ? { ...request, typeUrl } : request;
    },
  };
}
