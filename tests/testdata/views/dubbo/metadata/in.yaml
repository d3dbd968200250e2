# Providers whose metadata Dubbo consumers cannot fetch.
services:
  - name: one-machine
    ports: [{ name: tri, number: 50051, protocol: GRPC }]
    endpoints:
      - { address: 192.0.2.1, ports: { tri: 50051 } }
      - { address: 192.0.2.1, ports: { tri: 50052 } }
      - { address: 192.0.2.2, ports: { tri: 50051 } }
  - name: other-numbers
    ports:
      - { name: tri, number: 50051, protocol: GRPC }
      - { name: metadata, number: 20885, protocol: TCP }
    endpoints:
      - { address: 192.0.2.1, ports: { tri: 50051, metadata: 20885 } }
      - { address: 192.0.2.2, ports: { tri: 50051, metadata: 20886 } }
      - { address: 192.0.2.3, ports: { tri: 50051 } }
  - name: as-it-should-be
    ports: [50051/GRPC, 20885/TCP]
    endpoints: [192.0.2.1, 192.0.2.2]
