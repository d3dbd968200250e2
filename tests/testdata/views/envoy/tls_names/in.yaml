# Several TLS hosts, each with its own route.
services:
  - name: far
    hosts: [a.far.example.com, b.far.example.com, c.far.example.com, other.example.com]
    ports: [443/TLS]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    subsets: { v1: { version: v1 }, v2: { version: v2 } }
  - name: wild
    hosts: ["*.wild.example.com"]
    ports: [443/TLS]
    endpoints: [192.0.2.3]
virtualServices:
  default/far:
    hosts: ["*.far.example.com"]
    tls:
      - match: [{ sniHosts: [a.far.example.com] }]
        route: [{ destination: { host: a.far.example.com, subset: v1 } }]
      - match: [{ sniHosts: [a.far.example.com, b.far.example.com] }]
        route:
          - { destination: { host: a.far.example.com, subset: v1 }, weight: 25 }
          - { destination: { host: a.far.example.com, subset: v2 }, weight: 75 }
  default/wild:
    hosts: ["*.wild.example.com"]
    tls:
      - match: [{ sniHosts: [a.wild.example.com] }]
        route: [{ destination: { host: a.far.example.com, subset: v1 } }]
      - match: [{ sniHosts: ["*.wild.example.com"] }]
        route: [{ destination: { host: "*.wild.example.com" } }]
