# The written fields of outlierDetection replace those of failover, and the others stay.
services:
  - name: orders
    ports: [80/HTTP, 81/HTTP, 82/HTTP]
    endpoints:
      - { address: 192.0.2.1, locality: eu }
      - { address: 192.0.2.2, locality: us }
    failover: [eu]
    trafficPolicy:
      loadBalancer: { simple: RANDOM, warmup: { duration: 5s } }
      outlierDetection: { consecutive5xxErrors: 2, baseEjectionTime: 1m }
      portLevelSettings:
        - { port: { number: 81 }, connectionPool: { tcp: { connectTimeout: 1s } } }
        - { port: { number: 82 }, outlierDetection: { consecutiveLocalOriginFailures: 5 } }
  - name: no-standby
    ports: [80/HTTP]
    endpoints: [{ address: 192.0.2.1, locality: eu }]
    failover: [eu]
    trafficPolicy: { outlierDetection: { interval: 2s } }
