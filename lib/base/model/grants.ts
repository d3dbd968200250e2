/** The rights of a source within its namespaces and kinds. docs/reference/grants.md explains each. */

/** Patterns of the namespaces whose objects affect the whole mesh or cluster. No site gets one. */
export const SYSTEM_NAMESPACES: readonly string[] = ["istio-system", "kube-*"];

export interface Grants {
  /** Patterns of namespaces that `namespaces` allows only if it names them exactly. */
  readonly exceptNamespaces?: readonly string[];
  /** Whether the source may use only default host names, and nothing else that is not granted. */
  readonly confined?: boolean;
  /** Set if a site record has these grants, which `receive.from` then cannot change. */
  readonly isInvited?: true;
  /** Set for a revoked site. Its objects stay, but none of its `ALLOW` policies takes over. */
  readonly isRevoked?: true;
  /** Patterns of hosts. */
  readonly hosts?: readonly string[];
  /** Patterns that the source once had in `hosts`. */
  readonly withdrawnHosts?: readonly string[];
  /** CIDR ranges. */
  readonly addresses?: readonly string[];
  /** Patterns of `namespace/name`. */
  readonly gateways?: readonly string[];
  /** Patterns of label and annotation keys. */
  readonly metadata?: readonly string[];
  /** Patterns of field paths, which start with the kind. */
  readonly fields?: readonly string[];
  /** Namespaces that may call its tunnelled endpoints, besides its own. */
  readonly callers?: readonly string[];
  /** CIDR ranges. If set, endpoints that are not tunnelled must lie in them. */
  readonly endpointRanges?: readonly string[];
  /** CIDR ranges, and patterns of DNS names and Unix sockets, that endpoints may always have. */
  readonly allowEndpoints?: readonly string[];
  readonly quota?: Quota;
}

export interface Quota {
  readonly objects?: number | undefined;
  readonly endpoints?: number | undefined;
}

const LISTS = [
  "exceptNamespaces",
  "hosts",
  "addresses",
  "gateways",
  "metadata",
  "fields",
  "callers",
  "endpointRanges",
  "allowEndpoints",
] as const;

/** Returns a text that is equal for equal grants. */
export function describeGrants(grants: Grants): string {
  const { confined = false, quota } = grants;
  const lists = LISTS.map((key) => grants[key]?.toSorted());
  return JSON.stringify([lists, confined, quota?.objects, quota?.endpoints]);
}
