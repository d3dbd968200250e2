# Draining endpoints are omitted unless too few would remain.
services:
  - name: orders
    ports: [50051/GRPC]
    endpoints: [{ address: 192.0.2.1, drain: true }, 192.0.2.2]
  - name: nearly-all
    ports: [50051/GRPC]
    endpoints: [{ address: 192.0.2.1, drain: true }, { address: 192.0.2.2, drain: true }, 192.0.2.3]
    minHealthy: 0.5
