/** Istio objects that are written directly as manifests, rather than generated from services. */

/** A manifest and its file. The snapshot stores it as JSON under the name `Kind namespace/name`. */
export interface ManifestRecord {
  /** Relative to the configuration folder, with `/` separators. */
  readonly file: string;
  /** The object as written, with its namespace set and without cluster-managed fields. */
  readonly object: Readonly<Record<string, unknown>>;
}
