# Route features that would make Envoy reject every route of the port.
services:
  - name: orders
    ports: [80/HTTP]
    endpoints: [192.0.2.1]
virtualServices:
  default/orders:
    hosts: [orders.default.svc.cluster.local]
    http:
      - match: [{ uri: { prefix: /fault } }]
        fault: { delay: { exponentialDelay: { seconds: 1 } }, abort: { httpStatus: 999, percentage: { value: 100 } } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /headers } }]
        headers: { request: { set: { "a b": "1", x-a: "100%", x-b: "%NOBODY_KNOWS%", x-c: "a\nb" }, remove: ["", "c d"] } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /cors } }]
        corsPolicy: { allowOrigins: [{ regex: "(?=a)" }, {}] }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /rewrite } }]
        rewrite: { uriRegexRewrite: { match: "/a(.*)", rewrite: "/\\2" } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /redirect } }]
        redirect: { redirectCode: 304 }
      - match: [{ uri: { prefix: /response } }]
        directResponse: { status: 100 }
      - match: [{ uri: { prefix: /delegate } }]
        delegate: { name: other }
      - match: [{ uri: { prefix: /lost } }]
        mirror: { host: nobody.example.com }
        route: [{ destination: { host: orders } }]
      - match: [{ queryParams: { "": { exact: a }, b: { regex: "(?=a)" } }, withoutHeaders: { "x y": { exact: a }, x-z: { regex: "(?=a)" } } }]
        route: [{ destination: { host: orders } }]
      - route: [{ destination: { host: orders } }]
