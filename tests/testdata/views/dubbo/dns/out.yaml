calls:
  by-name.default.svc.cluster.local:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  by-name:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  by-name.default:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  by-name.default.svc:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  one.example.com:
    - 192.0.2.3:50051
  host-itself:
    - 192.0.2.3:50051
  host-itself.default:
    - 192.0.2.3:50051
  host-itself.default.svc:
    - 192.0.2.3:50051
  two.example.com: []
EDS:
  outbound|50051||by-name.default.svc.cluster.local:
    clusterName: outbound|50051||by-name.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|50051||one.example.com:
    clusterName: outbound|50051||one.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|50051||two.example.com:
    clusterName: outbound|50051||two.example.com
LDS:
  dubbo:
    name: dubbo
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 0
    filterChains:
      - filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
              statPrefix: dubbo
              rds:
                configSource:
                  ads: {}
                  resourceApiVersion: V3
                routeConfigName: dubbo
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig:
                    '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
    bindToPort: false
RDS:
  dubbo:
    name: dubbo
    virtualHosts:
      - name: by-name.default.svc.cluster.local
        domains:
          - by-name.default.svc.cluster.local
          - by-name
          - by-name.default
          - by-name.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||by-name.default.svc.cluster.local
      - name: one.example.com
        domains:
          - one.example.com
          - host-itself
          - host-itself.default
          - host-itself.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||one.example.com
      - name: two.example.com
        domains:
          - two.example.com
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||two.example.com
lookUps:
  - a.example.com
  - b.example.com
  - one.example.com
  - two.example.com
findings:
  - key: default/passed-on
    rule: view/dubbo-wildcard-host
    message: a wildcard host cannot be resolved; add endpoints
