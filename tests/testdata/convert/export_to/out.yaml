# version 18f5b27444cd4083
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: all
  namespace: default
spec:
  hosts:
    - all.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - '*'
---
# version 107447e9bd8893a9
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: own
  namespace: default
spec:
  hosts:
    - own.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - '.'
---
# version cf6489074711b4a5
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: nobody
  namespace: default
spec:
  hosts:
    - nobody.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - '~'
---
# version 58c520558cd6fef2
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: some
  namespace: default
spec:
  hosts:
    - some.default.svc.cluster.local
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - shop
    - edge
    - '.'
