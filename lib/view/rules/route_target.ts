/** The destination of a route or mirror. */

/** A route destination. */
export interface Target {
  /** May belong to another service. */
  readonly host: string;
  /** Absent means all endpoints. */
  readonly subset?: string;
  /** Port of the target service. Defaults to the port that was called. */
  readonly port?: number;
}
