/** The method with which `pinnace check` asks a receiver how it would treat a source's stream. */

/**
 * A unary method with an empty request. It is under the ResourceSink service, so that a proxy routes
 * it like the stream, and so that other servers reveal whether they have that service.
 */
export const ADMISSION_PATH = "/istio.mcp.v1alpha1.ResourceSink/PinnaceCheck";

/** The response, as JSON. A source that would be rejected gets the status of that rejection. */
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
}
