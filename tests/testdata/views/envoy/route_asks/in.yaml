# Route features of a VirtualService.
services:
  - name: orders
    ports: [80/HTTP]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }, { address: 192.0.2.2, labels: { version: v2 } }]
    subsets: { v1: { version: v1 }, v2: { version: v2 } }
  - name: stock
    ports: [8080/HTTP]
    endpoints: [192.0.2.3]
virtualServices:
  default/orders:
    hosts: [orders.default.svc.cluster.local]
    http:
      - match: [{ uri: { prefix: /fault } }]
        fault:
          delay: { fixedDelay: { seconds: 1, nanos: 500000000 }, percentage: { value: 12.5 } }
          abort: { httpStatus: 503, percentage: { value: 100 } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /grpc-fault } }]
        fault: { delay: { fixedDelay: { seconds: 1 }, percent: 10 }, abort: { grpcStatus: UNAVAILABLE, percentage: { value: 0.01 } } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /retry } }]
        retries:
          attempts: 3
          perTryTimeout: { seconds: 2 }
          retryOn: "gateway-error, 429,503"
          retryRemoteLocalities: { value: true }
          retryIgnorePreviousHosts: { value: false }
          backoff: { nanos: 25000000 }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /retry-usual } }]
        retries: { attempts: 2 }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /no-retry } }]
        retries: { attempts: 0 }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /mirror } }]
        mirror: { host: stock, port: { number: 8080 } }
        mirrorPercentage: { value: 50 }
        mirrors: [{ destination: { host: orders, subset: v2 } }, { destination: { host: orders }, percentage: { value: 0 } }]
        route: [{ destination: { host: orders, subset: v1 } }]
      - match: [{ uri: { prefix: /headers } }]
        headers:
          request: { set: { x-a: "1", host: other.example.com }, add: { x-b: "%REQ(x-c)%" }, remove: [x-d, ":path"] }
          response: { set: { x-e: "100%%" }, remove: [server] }
        route:
          - { destination: { host: orders, subset: v1 }, weight: 50, headers: { request: { set: { x-v: "1" } } } }
          - { destination: { host: orders, subset: v1 }, weight: 25, headers: { response: { add: { x-v: "2" } } } }
          - { destination: { host: orders, subset: v2 }, weight: 25, headers: { request: { set: { ":authority": v2.example.com }, remove: [x-w] } } }
      - match: [{ uri: { prefix: /one } }]
        headers: { request: { add: { x-a: "1" } } }
        route: [{ destination: { host: orders }, headers: { request: { add: { x-b: "2" } }, response: { remove: [x-c] } } }]
      - match: [{ uri: { prefix: /cors } }]
        corsPolicy:
          allowOrigins: [{ exact: "https://a.example.com" }, { prefix: "https://b" }, { regex: "https://[a-z]+\\.example\\.com" }]
          allowMethods: [GET, POST]
          allowHeaders: [x-a, x-b]
          exposeHeaders: [x-c]
          maxAge: { seconds: 3600 }
          allowCredentials: { value: true }
          unmatchedPreflights: IGNORE
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { prefix: /old } }]
        rewrite: { uri: /new, authority: new.example.com }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { regex: "/v[0-9]/(.*)" } }]
        rewrite: { uriRegexRewrite: { match: "^/v([0-9])/(.*)$", rewrite: "/\\2/\\1" } }
        route: [{ destination: { host: orders } }]
      - match: [{ uri: { exact: /moved } }]
        redirect: { uri: /there, authority: there.example.com, scheme: https, redirectCode: 308, derivePort: FROM_REQUEST_PORT }
      - match: [{ uri: { prefix: /moved-all } }]
        redirect: { prefixRewrite: /all, port: 8443 }
      - match: [{ uri: { exact: /teapot } }]
        directResponse: { status: 418, body: { string: short and stout } }
        headers: { response: { set: { content-type: text/plain } } }
      - match:
          - uri: { prefix: /Search }
            ignoreUriCase: true
            scheme: { exact: http }
            authority: { prefix: orders }
            queryParams: { q: { exact: shoes }, page: { regex: "[0-9]+" }, any: {} }
            withoutHeaders: { X-Debug: {}, x-user: { exact: anna }, x-star: { regex: "*" } }
            headers: { x-any: { regex: "*" } }
        route: [{ destination: { host: orders } }]
      - route: [{ destination: { host: orders } }]
