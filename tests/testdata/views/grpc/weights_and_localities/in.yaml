# Clients use round robin within a locality, so each weight gets its own locality.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, locality: eu/fra/a }
      - { address: 192.0.2.2, locality: eu/fra/a, weight: 3 }
      - { address: 192.0.2.3, locality: eu/fra/b, weight: 5 }
      - { address: 192.0.2.4, locality: us, weight: 2 }
      - { address: 192.0.2.5, weight: 4294967295 }
      - { address: 192.0.2.6, weight: 1 }
