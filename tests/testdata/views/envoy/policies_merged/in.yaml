# Several DestinationRules for one host. Subset settings override the host's, and port settings
# override both.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [80/HTTP, 81/HTTP]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }, { address: 192.0.2.2, labels: { version: v2 } }]
  - name: looked-up
    hosts: [a.example.com, b.example.com]
    ports: [80/HTTP]
destinationRules:
  default/a-subsets:
    host: orders.example.com
    subsets:
      - name: v1
        labels: { version: v1 }
        trafficPolicy:
          connectionPool: { tcp: { maxConnections: 5 } }
          portLevelSettings: [{ port: { number: 81 }, connectionPool: { tcp: { maxConnections: 6 } } }]
      - { name: v2, labels: { version: v2 } }
  default/b-first:
    host: orders.example.com
    trafficPolicy:
      connectionPool: { tcp: { maxConnections: 1 } }
      outlierDetection: { consecutive5xxErrors: { value: 1 } }
      portLevelSettings: [{ port: { number: 81 }, connectionPool: { tcp: { maxConnections: 2 } } }]
  default/c-late:
    host: orders.example.com
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 3 } } }
  default/d-wide:
    host: "*.example.com"
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 4 } } }
  default/e-one:
    host: b.example.com
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 7 } } }
  default/f-some:
    host: orders.example.com
    workloadSelector: { matchLabels: { app: web } }
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 8 } } }
  other/hidden:
    host: orders.example.com
    exportTo: ["."]
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 9 } } }
