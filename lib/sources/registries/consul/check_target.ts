/** Finds the port and protocol that a check probes. */

export interface CheckTarget {
  readonly port: number;
  /** In Istio's spelling. */
  readonly protocol: string;
}

/** The start of a result, and of Go's error for a request. The response body follows later. */
const HTTP_OUTPUT = /^(?:HTTP [A-Z]+|[A-Z][a-z]+) "?(https?:\/\/[^\s"/?]*[^\s"/?:])/;
const GRPC_OUTPUT = /^gRPC check (\S+): success/;

/**
 * The catalog has the definition only of checks that were written to it directly. For those of an
 * agent, the target is in the output:
 * https://github.com/hashicorp/consul/blob/v1.21.0/agent/checks/check.go
 */
export function checkTarget(
  { HTTP, GRPC, GRPCUseTLS }: Readonly<Record<string, unknown>>,
  output: string,
): CheckTarget | undefined {
  const http = HTTP || HTTP_OUTPUT.exec(output)?.[1];
  const url = typeof http === "string" ? URL.parse(http) : null;
  if (url?.protocol === "https:") return { port: Number(url.port || 443), protocol: "HTTPS" };
  if (url?.protocol === "http:") return { port: Number(url.port || 80), protocol: "HTTP" };
  const grpc = GRPC || GRPC_OUTPUT.exec(output)?.[1];
  const port = typeof grpc === "string" ? /:(\d{1,5})(?:\/|$)/.exec(grpc)?.[1] : undefined;
  if (port === undefined) return undefined;
  return { port: Number(port), protocol: GRPCUseTLS === true ? "TLS" : "GRPC" };
}
