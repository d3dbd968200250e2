# version 1982a96568cb20b1
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: wide
  namespace: default
spec:
  hosts:
    - a.example.com
    - '*.example.com'
    - example.org
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
    - number: 81
      protocol: HTTP2
      name: http2-81
    - number: 82
      protocol: GRPC
      name: grpc-82
    - number: 443
      protocol: HTTPS
      name: https-443
    - number: 444
      protocol: TLS
      name: tls-444
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 192.0.2.1
      labels:
        version: v1
    - address: 192.0.2.2
      labels:
        color: blue
  exportTo:
    - '*'
---
# version cb1a5e5b65f68dcf
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: wide
  namespace: default
spec:
  hosts:
    - '*.example.com'
    - example.org
  http:
    - match:
        - port: 80
      route:
        - destination:
            host: a.example.com
            subset: blue
            port:
              number: 80
          weight: 40
        - destination:
            host: a.example.com
            subset: v1
            port:
              number: 80
          weight: 60
    - match:
        - port: 81
      route:
        - destination:
            host: a.example.com
            subset: blue
            port:
              number: 81
          weight: 40
        - destination:
            host: a.example.com
            subset: v1
            port:
              number: 81
          weight: 60
    - match:
        - port: 82
      route:
        - destination:
            host: a.example.com
            subset: blue
            port:
              number: 82
          weight: 40
        - destination:
            host: a.example.com
            subset: v1
            port:
              number: 82
          weight: 60
  tls:
    - match:
        - sniHosts:
            - '*.example.com'
            - example.org
          port: 443
      route:
        - destination:
            host: a.example.com
            subset: blue
            port:
              number: 443
          weight: 40
        - destination:
            host: a.example.com
            subset: v1
            port:
              number: 443
          weight: 60
    - match:
        - sniHosts:
            - '*.example.com'
            - example.org
          port: 444
      route:
        - destination:
            host: a.example.com
            subset: blue
            port:
              number: 444
          weight: 40
        - destination:
            host: a.example.com
            subset: v1
            port:
              number: 444
          weight: 60
  exportTo:
    - '*'
---
# version 1ff717e23a2802bf
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: wide
  namespace: default
spec:
  host: a.example.com
  subsets:
    - name: blue
      labels:
        color: blue
    - name: v1
      labels:
        version: v1
  exportTo:
    - '*'
---
# version f27872b4503e5d6a
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: wide-host-2
  namespace: default
spec:
  host: '*.example.com'
  subsets:
    - name: blue
      labels:
        color: blue
    - name: v1
      labels:
        version: v1
  exportTo:
    - '*'
---
# version 6954ac3713fec509
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: wide-host-3
  namespace: default
spec:
  host: example.org
  subsets:
    - name: blue
      labels:
        color: blue
    - name: v1
      labels:
        version: v1
  exportTo:
    - '*'
---
# version da8148d328de1893
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: streams
  namespace: default
  annotations:
    pinnace-listed-addresses: 'true'
spec:
  hosts:
    - streams.default.svc.cluster.local
  addresses:
    - 240.0.0.1
  ports:
    - number: 443
      protocol: TLS
      name: tls-443
    - number: 5432
      protocol: TCP
      name: tcp-5432
    - number: 6379
      protocol: REDIS
      name: redis-6379
    - number: 53
      protocol: UDP
      name: udp-53
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 192.0.2.1
      labels:
        version: v1
    - address: 192.0.2.2
      labels:
        version: v2
  exportTo:
    - '*'
---
# version f12610ae7ae3bd19
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: streams
  namespace: default
spec:
  hosts:
    - streams.default.svc.cluster.local
  tls:
    - match:
        - sniHosts:
            - streams.default.svc.cluster.local
          port: 443
      route:
        - destination:
            host: streams.default.svc.cluster.local
            subset: v1
            port:
              number: 443
          weight: 100
  tcp:
    - match:
        - port: 5432
      route:
        - destination:
            host: streams.default.svc.cluster.local
            subset: v1
            port:
              number: 5432
          weight: 100
    - match:
        - port: 6379
      route:
        - destination:
            host: streams.default.svc.cluster.local
            subset: v1
            port:
              number: 6379
          weight: 100
  exportTo:
    - '*'
---
# version 5cf663c252f24081
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: streams
  namespace: default
spec:
  host: streams.default.svc.cluster.local
  subsets:
    - name: v1
      labels:
        version: v1
    - name: v2
      labels:
        version: v2
  exportTo:
    - '*'
---
# version dbc2e53394d61c72
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: udp
  namespace: default
spec:
  hosts:
    - udp.default.svc.cluster.local
  addresses:
    - 240.0.0.2
  ports:
    - number: 53
      protocol: UDP
      name: udp-53
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 192.0.2.1
      labels:
        version: v1
  exportTo:
    - '*'
---
# version 11885af4ea8b467b
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: udp
  namespace: default
spec:
  host: udp.default.svc.cluster.local
  subsets:
    - name: v1
      labels:
        version: v1
  exportTo:
    - '*'
