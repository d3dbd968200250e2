# Weights and subsets split HTTP by route and TCP by connection.
services:
  - name: orders
    ports: [80/HTTP, 5432/TCP, 443/TLS]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
      - { address: 192.0.2.3, labels: { version: v3 } }
    split: { v1: 80, v2: 20 }
  - name: colors
    ports: [81/GRPC]
    endpoints:
      - { address: 192.0.2.1, labels: { color: blue } }
      - { address: 192.0.2.2, labels: { color: green } }
    subsets: { blue: { color: blue }, green: { color: green }, red: { color: red } }
