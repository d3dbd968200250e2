/**
 * What is known of a peer, gathered for the rules of `peers`.
 *
 * @module
 */
import { bearerName, isLimited } from "../../model/access.ts";
import type { PeerFacts } from "../../view/peer_rules.ts";
import type { Peer } from "../../net/grpc/push_stream.ts";
import type { PeerIntroduction, ProtocolName } from "./session_info.ts";

/** Where what is known of a peer comes from. */
export interface FactSources {
  readonly protocol: ProtocolName;
  readonly peer: Peer;
  readonly introduction: PeerIntroduction | undefined;
  /** Name of the sink, where we dialled. */
  readonly sink: string | undefined;
  /** Type URL that an xDS client asked for first. */
  readonly firstType?: string | undefined;
}

/** What is known of a peer. */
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

/** URIs, then DNS names of the peer's certificate, then whom its token proves; empty where it proved nothing. */
export function identitiesOf({ identity, grant }: Peer): readonly string[] {
  const { uris = [], dnsNames = [] } = identity ?? {};
  return [...uris, ...dnsNames, ...grant?.bearer === undefined ? [] : [bearerName(grant.bearer)]];
}
