# A passthrough service is resolved by its host name. A wildcard host cannot be resolved.
services:
  - name: outside
    hosts: [api.example.com]
    ports: [443/GRPC]
    resolution: NONE
  - name: many
    hosts: ["*.example.org", www.example.org]
    ports: [443/TLS]
    resolution: NONE
  - name: all
    hosts: ["*.example.net"]
    ports: [443/TLS]
    resolution: NONE
