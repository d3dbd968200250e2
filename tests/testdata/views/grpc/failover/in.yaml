# The first available locality gets all calls. Priorities have no gaps.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, locality: us/nyc }
      - { address: 192.0.2.2, locality: eu/fra/a }
      - { address: 192.0.2.3, locality: asia }
    failover: [eu/ams, eu/fra, us]
