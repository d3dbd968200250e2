/** Matches a peer against the `peers` rules and determines its client kind. */
import type { AccessScope } from "./access.ts";
import { matchesIdentityPattern } from "./identity_pattern.ts";
import { matchesPattern } from "../util/pattern.ts";
import type { ClientKind, PeerMatch, PeerRule } from "./settings.ts";
import { xdsTypeByUrl } from "./xds_type.ts";

/** The attributes of a peer that rules can match. */
export interface PeerFacts {
  readonly protocol: "mcp" | "xds";
  /** The node id that the peer reports, or "" if it reports none. */
  readonly id: string;
  /** The user agent that the peer reports, such as `envoy` or `gRPC Go`. */
  readonly userAgent?: string;
  /** The first type URL that an xDS client requested. */
  readonly firstType?: string;
  /** Annotations of an MCP sink's node. */
  readonly annotations: Readonly<Record<string, string>>;
  /** Top-level string values in an xDS node's metadata. */
  readonly metadata: Readonly<Record<string, string>>;
  /** `LABELS` in an xDS node's metadata. */
  readonly labels?: Readonly<Record<string, string>>;
  /** URI and DNS names from the peer's certificate, and `token:NAME` or `jwt:SUBJECT`. */
  readonly identities: readonly string[];
  /** Upper bound on what the peer may read, whichever rule matches. Absent means unrestricted. */
  readonly rights?: AccessScope;
  /** The `listen` address that the peer connected to, as configured. */
  readonly listener?: string;
  /** The sink's name, for an outbound connection. */
  readonly sink?: string;
}

/** Returns the attributes of a sink that has no stream. */
export function sinkFacts(sink: string): PeerFacts {
  return { protocol: "mcp", id: "", annotations: {}, metadata: {}, identities: [], sink };
}

/** Returns the first rule whose conditions all match the peer. */
export function ruleFor(rules: readonly PeerRule[], peer: PeerFacts): PeerRule | undefined {
  return rules.find(({ match }) => matches(match, peer));
}

/**
 * Returns a peer's client kind, from its rule, its node or its first requested type, in that order.
 * A request for clusters, endpoints, listeners or routes indicates Envoy, or Dubbo if the node is a
 * sidecar without a user agent. Any other request indicates Istio.
 */
export function clientKind(rule: PeerRule | undefined, peer: PeerFacts): ClientKind {
  if (rule?.as !== undefined) return rule.as;
  const { protocol, id, metadata, userAgent = "", firstType } = peer;
  // Only istiod requests Istio objects (`GENERATOR=api`). Its node otherwise looks like a
  // sidecar's.
  if (protocol === "mcp" || ownValue(metadata, "GENERATOR") === "api") return "istio";
  if (userAgent.startsWith("gRPC")) return "grpc";
  if (userAgent === "envoy") return "envoy";
  if (firstType === undefined || xdsTypeByUrl(firstType) === undefined) return "istio";
  return userAgent === "" && id.startsWith("sidecar~") ? "dubbo" : "envoy";
}

function matches(match: PeerMatch, peer: PeerFacts): boolean {
  return matchesValue(match.id, peer.id) &&
    matchesValues(match.annotations, peer.annotations) &&
    matchesValues(match.metadata, peer.metadata) &&
    matchesIdentity(match.identity, peer.identities) &&
    matchesValue(match.listener, peer.listener) &&
    matchesValue(match.sink, peer.sink);
}

/** Whether the value matches the pattern. A missing value matches no pattern. */
function matchesValue(pattern: string | undefined, text: string | undefined): boolean {
  if (pattern === undefined) return true;
  return text !== undefined && matchesPattern(pattern, text);
}

function matchesIdentity(pattern: string | undefined, names: readonly string[]): boolean {
  return pattern === undefined || names.some((name) => matchesIdentityPattern(pattern, name));
}

function matchesValues(
  patterns: Readonly<Record<string, string>> | undefined,
  values: Readonly<Record<string, string>>,
): boolean {
  return Object.entries(patterns ?? {}).every(([key, pattern]) =>
    matchesValue(pattern, ownValue(values, key))
  );
}

function ownValue(values: Readonly<Record<string, string>>, key: string): string | undefined {
  return Object.hasOwn(values, key) ? values[key] : undefined;
}
