# yaml-language-server: $schema=./config.schema.json
#
# Serves three services to istiod and other clients on 127.0.0.1:15010, with a status page at
# http://127.0.0.1:15014/. Pinnace reloads this file when you save it.
# See docs/reference/config.md for the other keys and their defaults.

services:
  # Short form. A port is number:targetPort/PROTOCOL.
  # The host is orders.default.svc.cluster.local, and the port is named grpc-443.
  - name: orders
    ports: ["443:8443/GRPC"]
    endpoints:
      - 192.0.2.10 # or with its own port: 192.0.2.10:9443
      - { address: 192.0.2.11, weight: 3, labels: { version: v2 } }
    # healthCheck: { grpc: true } # withdraws endpoints that fail

  # Long form, with the field names of Istio's ServiceEntry.
  - name: billing
    namespace: shop
    hosts: [billing.shop.example.com]
    addresses: [240.0.0.10]
    ports:
      - { name: http, number: 80, protocol: HTTP, targetPort: 8080 }
    endpoints:
      - address: 192.0.2.20
        ports: { http: 9080 } # overrides targetPort
        labels: { app: billing }
        locality: eu/fra/a
        network: edge
        serviceAccount: billing

  # Without endpoints, the host is resolved through DNS.
  - name: search
    hosts: [search.example.com]
    ports: [443/HTTPS]

# To push the services to a receiver, or write them to a cluster:
# sinks:
#   - { name: hq, address: "hq.example.org:9901", tls: tls } # a folder with certificates
#   - { name: prod, kubernetes: { kubeconfig: kube/prod.yaml } }

# To add a folder of services and Istio manifests, or the services of a registry:
# include:
#   - services/
#   - consul: http://127.0.0.1:8500
