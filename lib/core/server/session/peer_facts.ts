/** Collects the attributes of a peer that the `peers` rules match on. */
import { bearerName, isLimited } from "../../../base/model/access.ts";
import type { PeerFacts } from "../../../base/model/peer_rules.ts";
import type { Peer } from "../../net/grpc/push_stream.ts";
import type { PeerIntroduction, ProtocolName } from "./session_info.ts";

export interface FactSources {
  readonly protocol: ProtocolName;
  readonly peer: Peer;
  readonly introduction: PeerIntroduction | undefined;
  /** The sink name, for a dial-out. */
  readonly sink: string | undefined;
  /** The first type URL that an xDS client requested. */
  readonly firstType?: string | undefined;
}

/** Returns the attributes of a peer for rule matching. */
export function factsOf({ protocol, peer, introduction, sink, firstType }: FactSources): PeerFacts {
  const { id = "", userAgent, annotations = {}, metadata = {}, labels } = introduction ?? {};
  const { listener } = peer;
  const rights = peer.grant?.rule;
  return {
    protocol: protocol === "ads" || protocol === "ads-delta" ? "xds" : "mcp",
    id,
    annotations,
    metadata,
    identities: identitiesOf(peer),
    ...(isLimited(rights) ? { rights } : {}),
    ...(userAgent === undefined ? {} : { userAgent }),
    ...(labels === undefined ? {} : { labels }),
    ...(firstType === undefined ? {} : { firstType }),
    ...(listener === undefined ? {} : { listener }),
    ...(sink === undefined ? {} : { sink }),
  };
}

/**
 * Returns the certificate's URIs, then its DNS names, then the token's identity. The list is empty
 * for an unauthenticated peer.
 */
export function identitiesOf({ identity, grant }: Peer): readonly string[] {
  const { uris = [], dnsNames = [] } = identity ?? {};
  return [...uris, ...dnsNames, ...grant?.bearer === undefined ? [] : [bearerName(grant.bearer)]];
}
