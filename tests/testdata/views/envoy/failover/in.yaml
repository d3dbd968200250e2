# Preferred localities come first, then all remaining endpoints.
services:
  - name: orders
    ports: [80/HTTP]
    endpoints:
      - { address: 192.0.2.1, locality: eu/fra/a }
      - { address: 192.0.2.2, locality: eu/ams, weight: 2 }
      - { address: 192.0.2.3, locality: us/nyc }
      - 192.0.2.4
    failover: [eu/fra, eu]
