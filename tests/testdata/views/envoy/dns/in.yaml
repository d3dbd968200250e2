# Envoy resolves DNS names. Without endpoints, each host resolves to itself.
services:
  - name: api
    hosts: [api.example.com, www.example.com]
    ports: [80/HTTP, "443:8443/TLS"]
  - name: db
    ports: [5432/TCP]
    endpoints: [db-1.example.com, { address: 192.0.2.7, locality: eu/fra }]
    resolution: DNS
  - name: turn
    hosts: [turn.example.com]
    ports: [81/HTTP]
    resolution: DNS_ROUND_ROBIN
  - name: selected
    hosts: [selected.example.com]
    ports: [82/HTTP]
    resolution: DNS
    workloadSelector: { labels: { app: x } }
