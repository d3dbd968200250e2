/** Headers that users may not set. */

/** Headers that HTTP/2 forbids or that gRPC sets itself. */
const RESERVED: ReadonlySet<string> = new Set([
  ...["te", "content-type", "content-length", "host"],
  ...["connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade"],
]);

/** Returns the reason that a lower-case header name is reserved, or undefined if it is not. */
export function reservedHeaderReason(name: string): string | undefined {
  if (name.startsWith("grpc-") || name.endsWith("-bin")) {
    return "names that start with grpc- or end with -bin are reserved for gRPC";
  }
  return RESERVED.has(name) ? "it is reserved or forbidden by HTTP/2 or gRPC" : undefined;
}
