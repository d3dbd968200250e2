spec:
  hosts:
    - a.example.com
    - '*.example.com'
  http:
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - '*'
  http:
    - route:
        - destination:
            host: a
---
spec:
  gateways:
    - edge/main
  tls:
    - match:
        - sniHosts:
            - a.example.com
      route:
        - destination:
            host: a
  tcp:
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
---
spec:
  hosts:
    - a.example.com
  gateways:
    - gateway.istio-system.svc.cluster.local
  http:
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  gateways:
    - edge/
    - /main
    - a b
  http:
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - match:
        - headers:
            '@request.auth.claims[group]':
              exact: admin
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - match:
        - uri:
            prefix: /a
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - delegate:
        name: b
      redirect:
        uri: /b
      route:
        - destination:
            host: a
---
spec:
  http:
    - delegate:
        name: b
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - redirect:
        uri: /b
        prefixRewrite: /c
      fault:
        delay:
          fixedDelay: 1s
      rewrite:
        uri: /c
      directResponse:
        status: 200
---
spec:
  hosts:
    - a.example.com
  http:
    - directResponse:
        status: 99
      rewrite: {}
      fault: {}
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - route:
        - destination:
            host: '*'
          weight: -1
        - weight: 1
      mirror:
        host: b
      mirrors:
        - {}
        - destination:
            host: c
          percentage:
            value: 101
      mirrorPercent: 101
      mirrorPercentage:
        value: -1
---
spec:
  hosts:
    - a.example.com
  http:
    - route:
        - destination:
            host: a
      mirror:
        host: b
      mirrorPercent: 50
---
spec:
  hosts:
    - a.example.com
  http:
    - fault:
        abort:
          percentage:
            value: 10
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - fault:
        abort:
          http2Error: INTERNAL
          percentage:
            value: 0.00001
        delay:
          exponentialDelay: 1s
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - rewrite:
        authority: a
      headers:
        request:
          set:
            :authority: b
            :path: /a
            '': x
            x-a: 100%
            x-b: '%A('
          remove:
            - Host
        response:
          set:
            host: a
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - headers:
        request:
          set:
            a: '%A(["b", "c"])% %%'
            b: '%A(b)%'
            c: '%A(["b" x])%'
            d: '%A([b])%'
            e: '%A(b)x%'
            f: '%A(\'
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - headers:
        request:
          set:
            a: '%A([ "b" , "c)% %%'
            b: '%A( b)%'
            c: '%%%'
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - corsPolicy:
        allowOrigins:
          - {}
          - regex: (
        allowMethods:
          - get
        allowHeaders:
          - ''
        exposeHeaders:
          - a b
        maxAge: 1500ms
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - retries:
        attempts: 0
        perTryTimeout: 0.5ms
        retryOn: 5xx, reset,999
      timeout: 0s
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - rewrite:
        uri: /a
        uriRegexRewrite:
          match: a
          rewrite: b
      route:
        - destination:
            host: a
    - rewrite:
        uriRegexRewrite:
          match: (
          rewrite: b
      route:
        - destination:
            host: a
    - rewrite:
        uriRegexRewrite:
          match: a
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  http:
    - redirect: {}
    - redirect:
        uri: /a
        redirectCode: 200
        scheme: ftp
        port: 65536
    - match:
        - uri:
            exact: /a
      redirect:
        prefixRewrite: /b
---
spec:
  hosts:
    - a.example.com
  tls:
    - match:
        - sniHosts:
            - 10.0.0.1
            - b.example.com
            - a b
        - {}
    - route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  tls:
    - match:
        - sniHosts:
            - 10.0.0.1
            - a.example.com
      route:
        - destination:
            host: a
---
spec:
  hosts:
    - a.example.com
  tcp:
    - match:
        - destinationSubnets:
            - 10.0.0.0/99
          port: 70000
          sourceLabels:
            '': a
          gateways:
            - a b
---
spec:
  hosts:
    - a.example.com
  http:
    - match:
        - uri:
            regex: ''
          scheme:
            prefix: ''
          headers:
            a b:
              exact: a
            x:
              regex: (
          port: 70000
          sourceNamespace: a_b
          queryParams:
            q:
              prefix: ''
      route:
        - destination:
            host: a
            subset: a_b
            port:
              number: 0
---
spec:
  hosts:
    - a.example.com
  http:
    - route:
        - destination:
            host: a
    - match:
        - uri:
            prefix: /a
      route:
        - destination:
            host: b
    - route:
        - destination:
            host: c
---
spec:
  hosts:
    - a.example.com
  http:
    - match:
        - uri:
            prefix: /a
      route:
        - destination:
            host: a
          weight: 0
        - destination:
            host: b
---
spec:
  hosts:
    - a.example.com
  http:
    - directResponse:
        status: 200
        body:
          string: ${x*103424}
---
spec: { hosts: [a.example.com], gateways: [mesh, shop/Not_A_Name], http: [{ directResponse: { status: 200 } }] }
---
spec: { hosts: [a.example.com], gateways: [mesh, gate.shop.svc], http: [{ directResponse: { status: 200 } }] }
---
spec: { hosts: [a.example.com], gateways: [mesh], http: [{ directResponse: { status: 600 } }] }
