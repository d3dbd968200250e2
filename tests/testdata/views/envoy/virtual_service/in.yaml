# The first matching VirtualService route applies. Requests without a destination fail.
services:
  - name: orders
    ports: [80/HTTP, 81/HTTP]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }, 192.0.2.2]
    subsets: { v1: { version: v1 } }
  - name: stock
    ports: [8080/HTTP]
    endpoints: [192.0.2.3]
virtualServices:
  default/routes:
    hosts: [orders.default.svc.cluster.local]
    http:
      - match:
          - { uri: { prefix: /v1/ }, headers: { x-user: { exact: anna } } }
          - { uri: { exact: /one }, method: { exact: GET } }
          - { uri: { regex: "/[a-z]+" }, port: 80, headers: { x-any: {}, x-p: { prefix: "" } } }
        route: [{ destination: { host: orders, subset: v1 } }]
        timeout: { seconds: 2, nanos: 500000000 }
      - match: [{ uri: { prefix: /stock } }]
        route:
          - { destination: { host: stock, port: { number: 8080 } }, weight: 90 }
          - { destination: { host: orders, port: { number: 80 } }, weight: 10 }
      - match: [{ uri: { prefix: /lost } }]
        route: [{ destination: { host: orders, subset: none } }]
      - match:
          - { uri: { regex: "(?=x)" }, method: { exact: PUT }, headers: { x-odd: { regex: "(?=x)" } } }
          - { uri: { prefix: /odd }, headers: { "": { exact: x } } }
        route: [{ destination: { host: stock, port: { number: 8080 } } }]
      - route: [{ destination: { host: orders } }]
