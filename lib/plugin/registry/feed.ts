/** The interface between the client of a service registry and the code that all registries share. */

/** One registered instance, as the registry reports it. Any string may be invalid for Istio. */
export interface RegistryInstance {
  /** An IP address or a host name. */
  readonly address: string;
  readonly port: number;
  /** Relative to the service's other instances; may be a fraction. 0 takes no traffic. */
  readonly weight: number;
  readonly healthy: boolean;
  /** The protocol that the instance declares, in the registry's spelling, such as `tri`. */
  readonly protocol?: string | undefined;
  /** `region/zone/subzone`, or a prefix of it. */
  readonly locality?: string | undefined;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface RegistryService {
  /** Unique and stable within the entry. Findings show it. */
  readonly id: string;
  /** The values of the host template's variables, such as `service`, as the registry has them. */
  readonly names: Readonly<Record<string, string>>;
  /** Includes unhealthy instances. Empty if the name is listed without any. */
  readonly instances: readonly RegistryInstance[];
}

/**
 * Receives the state of a registry over one connection. Calls return at once; changes that arrive
 * during a save are merged. A client never reports a failed or partial read as an empty result.
 */
export interface RegistryFeed {
  /**
   * Reports every selected service. It is the first call on a connection, and is repeated if the
   * server may have restarted, because missing services are then kept while they register again.
   */
  sync(services: readonly RegistryService[]): void;
  /** Reports new and changed services, and the IDs of those that are no longer listed. */
  update(changed: readonly RegistryService[], removed?: readonly string[]): void;
  /**
   * Reports a service that cannot be read, before or after {@link sync}. It keeps its last good
   * state, with a finding, until it is reported again.
   */
  unreadable(service: Omit<RegistryService, "instances">, reason: string): void;
}
