include: [istio.yaml]

# Unlike Istio's locality failover, `failover` sets one order for all clients, wherever they run.
# It also works for Envoy and gRPC clients without istiod. See docs/reference/clients.md.
services:
  - name: ledger
    namespace: shop
    hosts: [ledger.shop.example.com]
    ports: ["80:8080/HTTP"]
    endpoints:
      - { address: 192.0.2.51, locality: eu/fra/a }
      - { address: 192.0.2.52, locality: eu/ams/a }
    failover: [eu/fra, eu/ams]
