apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: stock, namespace: shop }
spec:
  hosts: [stock.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints:
    - { address: 192.0.2.41, ports: { http: 8080 }, locality: eu/fra/a, labels: { site: fra } }
    - { address: 192.0.2.42, ports: { http: 8080 }, locality: eu/ams/a, labels: { site: ams } }
    - { address: 192.0.2.43, ports: { http: 8080 }, locality: us/nyc/a, labels: { site: nyc } }
    - { address: 192.0.2.44, ports: { http: 8080 }, locality: ap/sin/a, labels: { site: sin } }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: stock, namespace: shop }
spec:
  host: stock.shop.example.com
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        enabled: true
        # Clients in region eu fail over to region us first, then to ap.
        failover: [{ from: eu, to: us }]
    # Istio requires outlier detection for locality failover.
    outlierDetection:
      consecutive5xxErrors: 3
      interval: 10s
      baseEjectionTime: 30s
      # The default of 10% ejects nothing among fewer than ten endpoints.
      maxEjectionPercent: 100
