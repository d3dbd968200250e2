# version f1ac31ea695190bb
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: orders
  namespace: default
spec:
  hosts:
    - orders.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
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
# version 90e496dc4a9837e7
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: orders
  namespace: default
spec:
  hosts:
    - orders.default.svc.cluster.local
  http:
    - route:
        - destination:
            host: orders.default.svc.cluster.local
            subset: v1
          weight: 80
        - destination:
            host: orders.default.svc.cluster.local
            subset: v2
          weight: 20
  exportTo:
    - '*'
---
# version 386d11329c52a906
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: orders
  namespace: default
spec:
  host: orders.default.svc.cluster.local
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
# version 34e5d6dd5d6a202d
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: halves
  namespace: default
  labels:
    team: shop
  annotations:
    example.com/note: not carried over
spec:
  hosts:
    - halves.default.svc.cluster.local
  ports:
    - number: 443
      protocol: GRPC
      name: grpc-443
      targetPort: 8443
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 192.0.2.1
      ports:
        grpc-443: 8443
      labels:
        version: a
    - address: 192.0.2.2
      ports:
        grpc-443: 8443
      labels:
        version: b
    - address: 192.0.2.3
      ports:
        grpc-443: 8443
      labels:
        version: c
  exportTo:
    - '.'
---
# version b7bb5877a7a9f970
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: halves
  namespace: default
  labels:
    team: shop
spec:
  hosts:
    - halves.default.svc.cluster.local
  http:
    - route:
        - destination:
            host: halves.default.svc.cluster.local
            subset: a
          weight: 50
        - destination:
            host: halves.default.svc.cluster.local
            subset: b
          weight: 50
  exportTo:
    - '.'
---
# version 6f4080d341770170
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: halves
  namespace: default
  labels:
    team: shop
spec:
  host: halves.default.svc.cluster.local
  subsets:
    - name: a
      labels:
        version: a
    - name: b
      labels:
        version: b
    - name: c
      labels:
        version: c
  exportTo:
    - '.'
---
# version 231ad97a25f1b794
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: thirds
  namespace: default
spec:
  hosts:
    - thirds.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 192.0.2.1
      labels:
        version: a
    - address: 192.0.2.2
      labels:
        version: b
  exportTo:
    - '~'
---
# version ee029387dd7dd844
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: thirds
  namespace: default
spec:
  hosts:
    - thirds.default.svc.cluster.local
  http:
    - route:
        - destination:
            host: thirds.default.svc.cluster.local
            subset: a
          weight: 1
        - destination:
            host: thirds.default.svc.cluster.local
            subset: b
          weight: 2
  exportTo:
    - '.'
---
# version 27347d2c195bf664
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: thirds
  namespace: default
spec:
  host: thirds.default.svc.cluster.local
  subsets:
    - name: a
      labels:
        version: a
    - name: b
      labels:
        version: b
  exportTo:
    - '.'
