/** The method with which `pinnace check` asks a receiver how it would treat a source's stream. */

/**
 * A unary method with an empty request. It is under the ResourceSink service, so that a proxy routes
 * it like the stream, and so that other servers reveal whether they have that service.
 */
export const ADMISSION_PATH = "/istio.mcp.v1alpha1.ResourceSink/PinnaceCheck";

/**
 * A unary method that judges pushes without taking them. `base/wire/push_list.ts` has its request, and the
 * response is a `DryRun` as JSON.
 */
export const DRY_RUN_PATH = "/istio.mcp.v1alpha1.ResourceSink/PinnaceDryRun";

/** The size limit of that request, in bytes: about 40,000 services. */
export const MAX_DRY_RUN_BYTES: number = 16 * 1024 * 1024;

/** The response of {@link ADMISSION_PATH}, as JSON. A source that would be rejected gets the status of that rejection. */
export interface AdmissionReport {
  /** The receiver's `instance`. */
  readonly receiver: string;
  /** The name of the source, and how it was established. */
  readonly source: string;
  readonly namedBy: string;
  /** Patterns of the namespaces that the source may write to. Empty allows all. */
  readonly namespaces: readonly string[];
  /** The MCP collections that the receiver would request. */
  readonly collections: readonly string[];
  /** The size limit of a push, in bytes. */
  readonly maxMessage?: number | undefined;
  /** The instance or address of another process that is connected under the source's name. */
  readonly usedBy?: string | undefined;
  /** Set if the site's other machine is served, so that this one would stand by. */
  readonly isStandby?: boolean | undefined;
  /** Absent if the source is not connected to this process, and nothing is known against it. */
  readonly serving?: ServingReport | undefined;
}

/** The state of the resources that a source last pushed. It names no other source or its data. */
export interface ServingReport {
  /** Describes all blocked objects, including those that the other fields cover. */
  readonly blocked?: string | undefined;
  /** The NACK of a push that no later push has superseded. */
  readonly refused?: string | undefined;
  /** An update of the source or its site that the guard holds. */
  readonly held?:
    | { readonly id: string; readonly removed: number; readonly of: number }
    | undefined;
  /** Set for an inactive member of a site. `differing` counts the names on which they disagree. */
  readonly standby?: { readonly site: string; readonly differing: number } | undefined;
  /** The resources that lost a conflict, grouped by its cause. */
  readonly conflicts: readonly LostConflicts[];
}

export interface LostConflicts {
  readonly over: "name" | "host";
  /** Whether the winner is the receiver's own configuration, and not another source. */
  readonly toLocal: boolean;
  readonly count: number;
  /** The first few, as `Kind namespace/name`, followed by the host if that is contested. */
  readonly examples: readonly string[];
}
