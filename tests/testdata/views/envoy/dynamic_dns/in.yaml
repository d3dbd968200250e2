# Envoy resolves whichever host under a wildcard is requested.
services:
  - name: any
    hosts: ["*.any.example.com"]
    resolution: DYNAMIC_DNS
    ports: [80/HTTP, "443:8443/TLS"]
  - name: odd
    hosts: ["*any.example.org"]
    resolution: DYNAMIC_DNS
    ports: [443/TLS, 81/HTTP2]
