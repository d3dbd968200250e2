# Weights and failover are ignored, and each produces a finding.
services:
  - name: weighed
    ports: [50051/GRPC]
    endpoints: [{ address: 192.0.2.1, weight: 3 }, 192.0.2.2]
  - name: near-first
    ports: [50051/GRPC]
    endpoints: [{ address: 192.0.2.1, locality: eu/fra }, { address: 192.0.2.2, locality: eu/ams }]
    failover: [eu/fra]
