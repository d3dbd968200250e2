# A locality name collides with one generated for a weight. Clients reject duplicate localities.
services:
  - name: orders
    namespace: shop
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, locality: eu/fra }
      - { address: 192.0.2.2, locality: eu/fra, weight: 3 }
      - { address: 192.0.2.3, locality: eu/fra/(weight 3) }
      - { address: 192.0.2.4, locality: eu/fra/(weight 3), weight: 2 }
