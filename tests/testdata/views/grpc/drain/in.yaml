# Draining endpoints get no new calls and add no weight to their locality.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, locality: eu/fra, weight: 2 }
      - { address: 192.0.2.2, locality: eu/fra, weight: 2, drain: true }
      - { address: 192.0.2.3, locality: eu/ams, drain: true }
      - { address: 192.0.2.4, locality: eu/ams }
  - name: nearly-all
    hosts: [nearly-all.example.com]
    ports: [443/GRPC]
    endpoints: [192.0.2.1, { address: 192.0.2.2, drain: true }, { address: 192.0.2.3, drain: true }]
    minHealthy: 0.5
