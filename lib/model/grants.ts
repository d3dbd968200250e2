/** The rights of a source within its namespaces and kinds. docs/security.md explains each. */

export interface Grants {
  /** Patterns of namespaces that `namespaces` allows only if it names them exactly. */
  readonly exceptNamespaces?: readonly string[];
  /** Whether the source may use only default host names, and nothing else that is not granted. */
  readonly confined?: boolean;
  /** Patterns of hosts. */
  readonly hosts?: readonly string[];
  /** CIDR ranges. */
  readonly addresses?: readonly string[];
  /** Patterns of `namespace/name`. */
  readonly gateways?: readonly string[];
  /** Patterns of label and annotation keys. */
  readonly metadata?: readonly string[];
  readonly quota?: Quota;
}

export interface Quota {
  readonly objects?: number | undefined;
  readonly endpoints?: number | undefined;
}

/** Returns a text that is equal for equal grants. */
export function describeGrants(grants: Grants): string {
  const { exceptNamespaces, confined = false, hosts, addresses, gateways, metadata, quota } =
    grants;
  const lists = [exceptNamespaces, hosts, addresses, gateways, metadata].map((one) =>
    one?.toSorted()
  );
  return JSON.stringify([lists, confined, quota?.objects, quota?.endpoints]);
}
