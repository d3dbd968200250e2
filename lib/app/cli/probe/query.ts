/** Derives the probe's protocol and subscriptions from its flags. */
import { kindByName, kindByTypeUrl, KINDS } from "../../../base/model/kind.ts";
import { type XdsType, xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import type { ProbeFlags, ProbeProtocol } from "./flags.ts";
import type { ProbeSubscription } from "./subscription_tracker.ts";
import { ProbeWalk, type WalkOptions } from "./walk.ts";
import { parseXdsType } from "../parse_xds_type.ts";
import { optionName } from "../flags.ts";

/** The protocol, client type and subscriptions of a probe. */
export interface ProbeQuery {
  readonly protocol: ProbeProtocol;
  /** The client type to emulate, if any. */
  readonly as?: ViewKind;
  /** The subscriptions in request order. Never empty. */
  readonly types: readonly ProbeSubscription[];
  /** The type URLs that stand for a whole kind, whose older API versions may be requested too. */
  readonly kinds?: readonly string[];
  /** If set, the probe also subscribes to referenced resources. */
  readonly walk?: WalkOptions;
  /** The type URLs to print. Defaults to all. */
  readonly shown?: ReadonlySet<string>;
  /** Whether the user chose types or a client type. If not, all Istio kinds are requested. */
  readonly named: boolean;
}

/** Flags that do not apply to MCP. */
const ADS_ONLY_FLAGS = ["as", "resource", "userAgent", "metadata"] as const;

/** Returns the query that the flags describe, or a usage error message. */
export function readQuery(flags: ProbeFlags): ProbeQuery | string {
  const { as, collection = [], type = [], resource = [] } = flags;
  const names = [...new Set([...collection, ...type])];
  const wanted = names.flatMap((name) => parseXdsType(name) ?? []);
  const protocol = flags.protocol ?? (as === undefined && wanted.length === 0 ? "mcp" : "ads");
  if (protocol === "mcp") {
    const adsFlag = ADS_ONLY_FLAGS.find((flag) => flags[flag] !== undefined);
    if (adsFlag !== undefined) {
      return `--${optionName(adsFlag)} requires --protocol ads or ads-delta`;
    }
    const xds = names.find((name) => parseXdsType(name) !== undefined);
    if (xds !== undefined) return `${xds} is not an MCP collection; use --protocol ads`;
  }
  if (names.length === 0) {
    return as === undefined ? allKindsQuery(protocol, resource) : walk(flags, as);
  }
  const query = { protocol, ...clientKindOf(as, wanted), named: true };
  const urls = [...new Set(names.map((name) => typeOf(name, protocol)))];
  if (resource.length > 0) {
    if (urls.length > 1) return "--resource requires exactly one --type";
    return { ...query, types: [{ typeUrl: urls[0]!, names: resource }] };
  }
  if (as === "grpc" && wanted.length > 0) {
    return "gRPC clients subscribe by name; add --resource NAME";
  }
  // EDS and RDS names come from clusters and listeners, so those must be requested first.
  if (wanted.every(({ wildcard }) => wildcard)) {
    return { ...query, types: urls.map((typeUrl) => ({ typeUrl })), ...kindsOf(names, protocol) };
  }
  if (wanted.length < urls.length) {
    return "EDS and RDS are requested by name; add --resource NAME";
  }
  return walkQuery(protocol, { as: as ?? "envoy", targets: [] }, urls);
}

/** Returns a query for every Istio kind. */
function allKindsQuery(protocol: ProbeProtocol, resource: readonly string[]): ProbeQuery | string {
  if (resource.length > 0) return "--resource requires --type or --as grpc";
  return {
    protocol,
    types: KINDS.map(({ kind }) => ({ typeUrl: typeOf(kind, protocol) })),
    ...kindsOf(KINDS.map(({ kind }) => kind), protocol),
    named: false,
  };
}

/** A kind is left out if another of its versions was requested by type URL. */
function kindsOf(names: readonly string[], protocol: ProbeProtocol): Pick<ProbeQuery, "kinds"> {
  const kinds = names.filter((name) =>
    kindByName(name) !== undefined &&
    !names.some((other) => kindByTypeUrl(other) === kindByName(name))
  );
  if (protocol === "mcp" || kinds.length === 0) return {};
  return { kinds: kinds.map((name) => typeOf(name, protocol)) };
}

/** Returns a query for everything that the client type subscribes to. */
function walk({ protocol = "ads", resource = [] }: ProbeFlags, as: ViewKind): ProbeQuery | string {
  if (as === "grpc" && resource.length === 0) {
    return "--as grpc requires --resource TARGET, the part of the target URI after xds:///";
  }
  if (as !== "grpc" && resource.length > 0) {
    return `--resource requires --type, because --as ${as} subscribes to all resources`;
  }
  return walkQuery(protocol, { as, targets: [...new Set(resource)] });
}

function walkQuery(
  protocol: ProbeProtocol,
  options: WalkOptions,
  shown?: readonly string[],
): ProbeQuery | string {
  const types = new ProbeWalk(options).types;
  const unsupported = shown?.find((url) => !types.some(({ typeUrl }) => typeUrl === url));
  if (unsupported !== undefined) {
    const { shortName } = xdsTypeByUrl(unsupported)!;
    return `--as ${options.as} does not request ${shortName} together with the other types`;
  }
  const only = shown === undefined ? {} : { shown: new Set(shown) };
  return { protocol, as: options.as, types, walk: options, ...only, named: true };
}

/** Returns the client type to emulate. Defaults to Envoy if xDS types are requested. */
function clientKindOf(
  as: ViewKind | undefined,
  xds: readonly XdsType[],
): { readonly as?: ViewKind } {
  const kind = as ?? (xds.length > 0 ? "envoy" : undefined);
  return kind === undefined ? {} : { as: kind };
}

/**
 * Maps a kind to its MCP collection or newest type URL, and an xDS type to its type URL. Returns
 * any other name unchanged.
 */
function typeOf(name: string, protocol: ProbeProtocol): string {
  const kind = kindByName(name);
  if (kind === undefined) return parseXdsType(name)?.typeUrl ?? name;
  return protocol === "mcp" ? kind.collection : `${kind.group}/${kind.versions[0]}/${kind.kind}`;
}
