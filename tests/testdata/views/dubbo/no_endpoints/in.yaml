# A service without endpoints is still found by name.
services:
  - name: orders
    ports: [50051/GRPC]
    endpoints: []
