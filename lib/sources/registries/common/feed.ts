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
  /** Plain tags, which may name the protocol or the purpose of the port. */
  readonly tags?: readonly string[] | undefined;
  /** Whether it declares TLS, as Spring Cloud does with `secure=true`. It counts as the tag `https`. */
  readonly isSecure?: boolean | undefined;
  /** The protocol, in Istio's spelling, with which the registry checks this very port. */
  readonly checkedWith?: string | undefined;
  readonly morePorts?: readonly FurtherPort[] | undefined;
  /** Set on a stored endpoint that is kept: the number of the service's port that leads to it. */
  readonly servedOn?: number;
  /** `region/zone/subzone`, or a prefix of it. */
  readonly locality?: string | undefined;
  readonly metadata: Readonly<Record<string, string>>;
}

/** A port of an instance besides the registered one. */
export interface FurtherPort {
  readonly port: number;
  /** It counts as a tag, and ports of different names are never pooled. */
  readonly name: string;
}

/** Reads the metadata in which grpc-spring and Spring Cloud register a gRPC server. */
export function grpcPortOf(metadata: RegistryInstance["metadata"]): FurtherPort[] {
  const port = Number(metadata.gRPC_port ?? metadata["gRPC.port"]);
  return port > 0 ? [{ port, name: "grpc" }] : [];
}

/** Returns `region/zone/subzone`, up to the first level that is missing. */
export function joinLocality(levels: readonly (string | undefined)[]): string | undefined {
  const missing = levels.findIndex((level) => !level);
  return (missing < 0 ? levels : levels.slice(0, missing)).join("/") || undefined;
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

/** The selection of one entry, and the advice that depends on its kind. */
export interface RegistrySelection {
  /**
   * Whether the kind's own keys select a service with these names. A stored service that is no
   * longer selected is removed without a grace period. `services` is checked by the caller.
   */
  selects(names: RegistryService["names"]): boolean;
  /**
   * The part of the selection that names do not show, such as tags, in a canonical form. When it
   * changes, missing services and instances are removed without a grace period.
   */
  readonly filter?: string | undefined;
  /** The likely causes of an answer without services, as a remedy: "check that …". */
  readonly emptyHint: string;
}

/** The part of a source that speaks a registry's protocol. */
export interface RegistryClient extends RegistrySelection {
  /** The servers, with variables expanded and without secrets. They are tried in turn. */
  readonly addresses: readonly string[];
  /**
   * Connects to one server and feeds its state until `signal` is aborted. Rejects, with a message
   * for the status, if the connection fails. The feed ignores calls after that.
   */
  follow(address: string, feed: RegistryFeed, signal: AbortSignal): Promise<void>;
}
