# The first TCP or TLS route that matches the port applies.
services:
  - name: db
    ports: [5432/TCP, 5433/TCP, 443/TLS]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }, 192.0.2.2]
    subsets: { v1: { version: v1 } }
  - name: other
    ports: [6000/TCP]
    endpoints: [192.0.2.3]
virtualServices:
  default/routes:
    hosts: [db.default.svc.cluster.local]
    tcp:
      - match: [{ port: 5433 }]
        route:
          - { destination: { host: other, port: { number: 6000 } }, weight: 25 }
          - { destination: { host: db, subset: v1 }, weight: 75 }
      - route: [{ destination: { host: db, subset: v1 } }]
    tls:
      - match: [{ sniHosts: [db.default.svc.cluster.local], port: 443 }]
        route: [{ destination: { host: db, subset: none } }]
