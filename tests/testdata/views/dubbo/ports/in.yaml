# One port is served, preferring RPC, then HTTP, then TCP. The metadata port is never chosen.
services:
  - name: web-too
    ports: [8080/HTTP, 50051/GRPC]
    endpoints: [192.0.2.1]
  - name: target-port
    ports: ["80:50052/GRPC"]
    endpoints: [192.0.2.1]
  - name: two-rpc
    ports: [50051/GRPC, 50052/GRPC]
    endpoints: [192.0.2.1]
  - name: older-protocol
    ports: [{ name: metadata, number: 20885, protocol: TCP }, 20880/TCP]
    endpoints: [192.0.2.1]
  - name: not-for-dubbo
    ports: [443/TLS, 53/UDP]
    endpoints: [192.0.2.1]
