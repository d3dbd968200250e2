/** The normalised `healthCheck` of a service. */
import type { CheckRequest, ClientTlsSettings, StatusRange } from "./settings.ts";

/** The request that a check makes. An empty gRPC `service` asks about the whole server. */
export type ProbeKind =
  | { readonly kind: "tcp" }
  | { readonly kind: "http"; readonly path: string; readonly http2?: true }
  | { readonly kind: "grpc"; readonly service: string };

export interface CheckTiming {
  /** Milliseconds between the starts of two checks. */
  readonly interval: number;
  /** Milliseconds. At most `interval`. */
  readonly timeout: number;
  /** The number of consecutive failures after which an endpoint is unhealthy. */
  readonly unhealthyAfter: number;
  /** The number of consecutive passes after which an unhealthy endpoint is healthy. */
  readonly healthyAfter: number;
}

/** A health check with all defaults applied. */
export type HealthCheck = ProbeKind & CheckTiming & CheckRequest & {
  /** The name of a port of the service, or a port number on the endpoints. */
  readonly port: string | number;
  /** Its paths are as written: unexpanded, and relative to the configuration folder. */
  readonly tls?: ClientTlsSettings;
  /** Set for `tls: false`, with which the check stays in plaintext even where callers encrypt. */
  readonly isPlaintext?: true;
  /** Set if the check chooses a database's primary, which is then the only endpoint served. */
  readonly primary?: true;
  /** Set beside `primary` for `primary: any`: every healthy member passes, and can be the primary. */
  readonly anyMember?: true;
};

/** Whether an endpoint has a network address. A Unix socket is on the machine of each client. */
export function isCheckable({ address }: { readonly address: string }): boolean {
  return address !== "" && !address.startsWith("unix://");
}

/** The codes that pass an HTTP check without `status`. */
export const DEFAULT_STATUS: readonly StatusRange[] = [[200, 299]];
