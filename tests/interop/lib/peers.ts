/**
 * Lists the peers that are built from source, with their Go modules.
 *
 * @module
 */

/** A peer program. */
export interface Peer {
  /** The name of the binary in `bin/`. */
  readonly binary: string;
  /** A description for progress messages. */
  readonly what: string;
}

/** A peer that is built from source. */
export interface BuiltPeer extends Peer {
  /** The directory of its Go module, which pins all versions. */
  readonly module: string;
  /** The Go package to build. */
  readonly package: string;
}

/** All peers built from source. */
export const PEERS: readonly BuiltPeer[] = [
  {
    binary: "xds-client",
    module: "peers/xds",
    package: "./cmd/xds-client",
    what: "xDS client, state of the world and delta, with go-control-plane's types",
  },
  {
    binary: "grpc-go",
    module: "peers/grpc-go",
    package: "./cmd/grpc-go",
    what: "Go gRPC client (grpc-go)",
  },
  {
    binary: "grpc-backend",
    module: "peers/grpc-go",
    package: "./cmd/grpc-backend",
    what: "gRPC server that responds with its name",
  },
  {
    binary: "abuser",
    module: "peers/grpc-go",
    package: "./cmd/abuser",
    what: "client that exceeds limits, using grpc-go and x/net/http2",
  },
  {
    binary: "ads-spoiler",
    module: "peers/grpc-go",
    package: "./cmd/ads-spoiler",
    what: "ADS proxy that corrupts responses",
  },
  {
    binary: "go-control-plane",
    module: "peers/go-control-plane",
    package: "./cmd/go-control-plane",
    what: "go-control-plane server, with a relay and a client for comparisons",
  },
  {
    binary: "side-client",
    module: "peers/grpc-tools",
    package: "./cmd/side-client",
    what: "reflection and health client, with go-control-plane's and grpc-go's types",
  },
  {
    binary: "grpcurl",
    module: "peers/grpc-tools",
    package: "github.com/fullstorydev/grpcurl/cmd/grpcurl",
    what: "grpcurl, a reflection-based client",
  },
  {
    binary: "grpc-health-probe",
    module: "peers/grpc-tools",
    package: "github.com/grpc-ecosystem/grpc-health-probe",
    what: "grpc-health-probe, a health checker for Kubernetes",
  },
  {
    binary: "h2spec",
    module: "peers/h2spec",
    package: "github.com/summerwind/h2spec/cmd/h2spec",
    what: "HTTP/2 conformance suite",
  },
  {
    binary: "connectconformance",
    module: "peers/conformance",
    package: "connectrpc.com/conformance/cmd/connectconformance",
    what: "gRPC conformance suite",
  },
  {
    binary: "mcp-sink-client",
    module: "peers/istio15",
    package: "./cmd/mcp-sink-client",
    what: "MCP sink client of Istio 1.5.10",
  },
  {
    binary: "mcp-sink-server",
    module: "peers/istio15",
    package: "./cmd/mcp-sink-server",
    what: "MCP sink server of Istio 1.5.10",
  },
  {
    binary: "mcp-source",
    module: "peers/istio15",
    package: "./cmd/mcp-source",
    what: "MCP source of Istio 1.5.10, as used by Galley",
  },
  {
    binary: "mesh-config-client",
    module: "peers/istio11",
    package: "./cmd/mesh-config-client",
    what: "legacy MCP client of Istio 1.1, with the protocol of 1.0",
  },
  {
    binary: "pilot-1.5",
    module: "peers/istio15",
    package: "istio.io/istio/pilot/cmd/pilot-discovery",
    what: "Pilot 1.5.10 (the first build takes about 2 minutes)",
  },
  {
    binary: "istiod",
    module: "peers/istiod",
    package: "istio.io/istio/pilot/cmd/pilot-discovery",
    what: "istiod (the first build takes 5 to 8 minutes)",
  },
  {
    binary: "istio-validation",
    module: "validation",
    package: ".",
    what: "Istio's validation code",
  },
  {
    binary: "protos-current",
    module: "protos/current",
    package: ".",
    what: "the Go protobuf types of Istio, Envoy and Google",
  },
  {
    binary: "protos-legacy",
    module: "protos/legacy",
    package: ".",
    what: "the Go protobuf types of MCP",
  },
];
