# A split by version produces weighted clusters and one cluster per subset.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
      - { address: 192.0.2.3, labels: { version: v2 } }
    split: { v1: 80, v2: 20 }
